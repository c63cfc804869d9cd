public import ArgumentParser
import Foundation
public import HoldfastGateway

/// `holdfast serve token`
struct ServeToken: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "token", abstract: "Create a token for the server's clients, and print it.",
        discussion: """
            The file gets the token's name, its scopes and its digest. The token itself is printed once and not \
            stored. Delete the line to revoke the token: servers that use the file notice it within a second, and end \
            the streams of its holder.

            Scopes: read sees everything; run starts runs and jobs, takes locks and writes values; approve answers the \
            questions of runs; operate cancels, stops and requeues jobs.

            Examples:
              holdfast serve token dashboard --file tokens --scope read --scope approve
            """)

    @Argument(help: "Who uses the token, for the record: letters, digits and _ . @ -")
    var name: String

    @Option(
        help: ArgumentHelp("The token file. It is created if it does not exist.", valueName: "file"),
        completion: .file())
    var file: String

    @Option(
        help: ArgumentHelp(
            "What the token allows: \(AccessScope.allCases.map(\.rawValue).joined(separator: ", ")). May be repeated.",
            valueName: "scope"))
    var scope: [AccessScope] = [.read]

    func run() async throws {
        let (secret, token) = try AccessToken.create(name, Set(scope))
        // Everybody may read the file: nobody can guess 256 random bits from their digest.
        let descriptor = open(file, O_RDWR | O_APPEND | O_CREAT | O_CLOEXEC, 0o644)
        guard descriptor >= 0 else {
            throw CommandFailure("the token file \(file) cannot be written: \(String(cString: strerror(errno)))")
        }
        defer { close(descriptor) }
        var start: [UInt8] = [1, 1]
        _ = pread(descriptor, &start, start.count, 0)
        if start.contains(0) || start.contains(0xFF) {
            throw CommandFailure("the token file \(file) is in UTF-16: save it as UTF-8 first", code: .usage)
        }
        // An editor may have left the last line without its end.
        var last: UInt8 = 0x0A
        let length = lseek(descriptor, 0, SEEK_END)
        if length > 0 { _ = pread(descriptor, &last, 1, length - 1) }
        // One write, so that two commands at the same time do not mix their lines.
        let line = Array("\(last == 0x0A ? "" : "\n")\(token.line)\n".utf8)
        let written = line.withUnsafeBytes { write(descriptor, $0.baseAddress, $0.count) }
        guard written == line.count else {
            let reason = String(cString: strerror(written < 0 ? errno : ENOSPC))
            // Half a line would make the whole file unreadable for servers.
            if written > 0 { _ = ftruncate(descriptor, length) }
            throw CommandFailure("the token file \(file) cannot be written: \(reason)")
        }
        try Output.standard.line(secret)
    }
}

extension AccessScope: ExpressibleByArgument {}

extension GatewayError: ExplainedFailure {
    var exitCode: ExitCode { .usage }
}
