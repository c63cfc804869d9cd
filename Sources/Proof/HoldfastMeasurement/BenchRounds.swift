package import HoldfastRedis

/// The course of every benchmark: it measures each load in each round, and keeps the median round.
package struct BenchRounds {
    /// The server whose plain writes the ratios refer to, and the key that is written.
    package struct Reference {
        let server: RedisConfiguration
        let transport: NIOTransport
        let key: String

        package init(
            server: RedisConfiguration, transport: NIOTransport = NIOTransport(),
            key: String = "holdfast-bench:reference"
        ) {
            (self.server, self.transport, self.key) = (server, transport, key)
        }
    }

    private let rounds: Int
    private let loads: [String]
    private let baseline: BenchBaseline?
    private let machine: MachineFacts
    private let view: BenchView

    /// - Parameter loads: A description of each load, with every setting that changes its figures.
    package init(_ rounds: Int, loads: [String], baseline: BenchBaseline?, machine: MachineFacts, showsProgress: Bool) {
        (self.rounds, self.loads, self.baseline, self.machine) = (rounds, loads, baseline, machine)
        view = BenchView(isShown: showsProgress)
    }

    /// - Parameter asksVersion: Whether the report names the server's version.
    /// - Parameter measure: Measures the load with this index once.
    package func run<Run: BenchRun>(
        beside reference: Reference, asksVersion: Bool, _ measure: (Int) async throws -> Run
    ) async throws -> BenchReport<Run> {
        let client: RedisClient = RedisClient(reference.server, transport: reference.transport)
        let result: Result<BenchReport<Run>, any Error>
        do { result = .success(try await report(client, reference.key, asksVersion, measure)) } catch {
            result = .failure(error)
        }
        await client.close()
        try view.clear()
        return try result.get()
    }

    private func report<Run: BenchRun>(
        _ client: RedisClient, _ key: String, _ asksVersion: Bool, _ measure: (Int) async throws -> Run
    ) async throws -> BenchReport<Run> {
        var runs: [[Run]] = loads.map { _ in [] }
        var ratios: [Ratio] = []
        for round in 1...rounds {
            for (index, load) in loads.enumerated() {
                let steps: Int = rounds * loads.count
                let step: String = steps > 1 ? "\((round - 1) * loads.count + index + 1) of \(steps): " : ""
                let run: Run = try await view.showing(step + load) { try await measure(index) }
                runs[index].append(run)
                guard rounds > 1 else { continue }
                let write: Duration = try await ReferenceWrite.time(to: key, on: client)
                for (name, better, value) in run.ratios(write: write.inMicroseconds) {
                    if let place = ratios.firstIndex(where: { $0.load == load && $0.name == name }) {
                        ratios[place].rounds.append(value)
                    } else {
                        ratios.append(Ratio(load: load, name: name, better: better, rounds: [value]))
                    }
                }
            }
        }
        var machine: MachineFacts = machine
        if asksVersion { machine.server = await Self.version(of: client) }
        return BenchReport(
            runs: runs.map { $0.sorted { $0.summary.perSecond < $1.summary.perSecond }[rounds / 2] }, machine: machine,
            ratios: ratios, comparisons: baseline?.compare(ratios) ?? [])
    }

    private static func version(of client: RedisClient) async -> String? {
        guard let info = try? await client.send(RedisCommand("INFO", "server").idempotent).text else { return nil }
        let fields: [String: String] = ServerInfo.fields(of: info)
        return fields["valkey_version"].map { "Valkey \($0)" } ?? fields["redis_version"].map { "Redis \($0)" }
    }
}
