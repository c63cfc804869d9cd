import ArgumentParser
import Foundation
import HoldfastChaos

/// Offers the proxy of `--delay` to the scripts in Benchmarks, so that all contestants get the same network. It prints
/// its ports as one line of JSON, and runs until its input ends.
struct BenchProxyCommand: AsyncParsableCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "proxy", abstract: "Delay the traffic to ports of this machine.", shouldDisplay: false)

    @Option(help: ArgumentHelp("Add this time to each round trip.", valueName: "time"))
    var delay: SpanArgument

    @Argument(help: "The ports of the servers.")
    var ports: [UInt16]

    func validate() throws { try BenchOptions.validate(delay: delay) }

    func run() async throws {
        // The proxy passes bytes on without reading them, so the servers may speak any protocol.
        let servers = ports.map { "redis://127.0.0.1:\($0)" }
        try await Proxies.with(servers, delays: ports.map { _ in delay.duration }) { proxies in
            try Output.standard.jsonLine(proxies.urls.map { URLComponents(string: $0)?.port })
            while try Interruption.reading({ readLine() }) != nil {}
        }
    }
}
