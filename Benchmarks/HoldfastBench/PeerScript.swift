import HoldfastMeasurement
import HoldfastProcess

/// A script that runs other libraries and prints their figures: Benchmarks/peers/run.sh or jobs.sh.
struct PeerScript {
    struct Peer {
        var name: String
        /// For locks, the number of clients. For jobs, roughly how many it runs in a second.
        var size: Int
        var arguments: [String]
    }

    struct Failed: Error, CustomStringConvertible {
        var description: String
    }

    let path: String

    /// The peers that are installed. The script prints the three fields of each, separated by tabs.
    func list() async throws -> [Peer] {
        try await String(decoding: output(["list"]), as: UTF8.self).split(separator: "\n").map { line in
            let fields: [String] = line.split(separator: "\t").map(String.init)
            guard fields.count == 3, let size = Int(fields[1]) else {
                throw Failed(description: "\(path) list: not a peer: \(line)")
            }
            return Peer(name: fields[0], size: size, arguments: fields[2].split(separator: " ").map(String.init))
        }
    }

    func run(_ peer: Peer, _ options: String...) async throws -> FigureSet {
        try FigureSet(json: try await output(["run"] + peer.arguments + options))
    }

    private func output(_ arguments: [String]) async throws -> [UInt8] {
        var command = Command(path, arguments)
        command.output = .pipe
        let child = try await ChildProcess.start(command)
        let bytes = try await child.output?.readAll() ?? []
        let status = await child.wait()
        guard status == .exited(0) else {
            throw Failed(description: "\(path) \(arguments.joined(separator: " ")): \(status)")
        }
        return bytes
    }
}
