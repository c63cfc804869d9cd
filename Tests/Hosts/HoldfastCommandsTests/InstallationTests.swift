import Checkout
import Foundation
import HoldfastProcess
import TestTags
import TestWorld
import Testing

/// What scripts/install.sh lays out, for `make install` and for the packages.
@Suite("An installation", .lane(.slow)) struct InstallationTests {
    private static let sources = Checkout.root

    @Test func isCompleteAndNamesItsCommit() async throws {
        let directory = try TemporaryDirectory()
        defer { directory.remove() }
        var command = Command(
            Self.sources.appending(path: "scripts/install.sh").path, [CommandLineTests.path, "/opt/it", directory.path])
        command.environment = .inheritAnd(["HOLDFAST_COMMIT": "0123456789abcdef0123456789abcdef01234567"])
        #expect(await (try ChildProcess.start(command)).wait() == .exited(0))

        let prefix = directory.path + "/opt/it/"
        func text(_ path: String) throws -> String { try String(contentsOfFile: prefix + path, encoding: .utf8) }
        let version = try await Invocation.run(["--version"], program: prefix + "bin/holdfast")
        #expect(version.output.wholeMatch(of: /\d+\.\d+\.\d+ \(commit 0123456789ab\)\n/) != nil, "\(version)")
        #expect(try text("share/man/man1/holdfast.1").contains(".SS holdfast cluster up\n"))
        for path in [
            "share/bash-completion/completions/holdfast", "share/zsh/site-functions/_holdfast",
            "share/fish/vendor_completions.d/holdfast.fish",
        ] { #expect(try text(path).contains("doctor"), "\(path)") }
        let licences = try text("share/doc/holdfast/third-party-licences")
        #expect(licences.contains("swift-nio/LICENSE") && licences.contains("Swift package: swift-nio 2."))

        for (service, arguments, help) in [
            ("holdfast-worker@", ["worker"], [["worker"]]), ("holdfast-cron", ["cron", "run"], [["cron", "run"]]),
            ("holdfast-gateway", ["serve"], [["serve", "start"], ["serve", "token"]]),
        ] {
            let unit = try text("lib/systemd/system/\(service).service")
            #expect(unit.contains("ExecStart=/opt/it/bin/holdfast \(arguments.joined(separator: " "))"), "\(unit)")
            var options = ""
            for command in help { options += try await Invocation.run(command + ["--help"]).output }
            for option in unit.matches(of: /--[a-z][a-z-]+/) {
                #expect(options.contains(option.output), "\(service) names \(option.output)")
            }
        }
    }
}
