import HoldfastChaos
import HoldfastLocks
import HoldfastRedis
import HoldfastTerminal

/// Checks the servers before the test clients start. Servers that are not lock nodes, or that are not safe, are not
/// tested.
struct NodeExamination {
    let nodes: [RedisConfiguration]
    let transport: any ByteTransport
    /// Continues in spite of doubts.
    let force: Bool

    private var majority: Int { nodes.count / 2 + 1 }

    /// For our own locks.
    /// - Returns: A short summary, and whether all nodes work.
    func asLockCluster() async throws -> (summary: String, isWhole: Bool) {
        let diagnosis = try await LockCluster.diagnose(
            LockClusterConfiguration(nodes: nodes), transport: transport)
        let errors: [String] = diagnosis.findings.filter { $0.severity == .error }.map {
            $0.node == nil ? $0.what : diagnosis.sentence($0)
        }
        try require(diagnosis.reachable, missing: errors.first)
        // After a restart no node votes until the next client admits it. The diagnosis only warns of that.
        guard diagnosis.findings.contains(where: { $0.check == .quorum && $0.severity < .error }) else {
            let descriptor: Diagnosis.Finding? = diagnosis.findings.first { $0.check == .descriptor && $0.node == nil }
            let cause: String? = diagnosis.cluster == nil ? descriptor?.what : errors.first
            let advice: String =
                descriptor?.command != nil
                ? "set them up with 'holdfast cluster init', or check them with" : cause.map { "\($0). See" } ?? "see"
            throw CommandFailure(
                "fewer than a majority of these servers are lock nodes that can vote: \(advice) "
                    + "'holdfast cluster doctor'"
            )
        }
        if let first = errors.first, !force {
            throw CommandFailure(
                "the check found \(errors.count.counted("error")), such as: \(first). "
                    + "See 'holdfast cluster doctor', or continue anyway with --force")
        }
        let report = await ServerSuspicion.examine(nodes, transport: transport)
        // The diagnosis has already covered servers that do not answer or belong to other clusters.
        try refuse(report.suspicions.filter { $0.kind == .foreignData })
        return ("\(nodes.count.counted("lock node")), \(diagnosis.voting) voting", diagnosis.voting == nodes.count)
    }

    /// For other libraries, whose nodes are any servers.
    /// - Returns: A short summary, and whether all nodes work.
    func asServers() async throws -> (summary: String, isWhole: Bool) {
        let report = await ServerSuspicion.examine(nodes, transport: transport)
        try require(report.reachable, missing: report.suspicions.first?.description)
        try refuse(report.suspicions)
        return ("\(nodes.count.counted("server")), \(report.reachable) answering", report.reachable == nodes.count)
    }

    /// - Returns: A short summary.
    func ofStore(_ store: RedisConfiguration) async throws -> String {
        let examination = await StoreExamination.of(store, transport: transport)
        if let silence = examination.silence {
            throw CommandFailure("the store \(store) does not answer: \(silence)", code: .unavailable)
        }
        if let first = examination.doubts.first, !force {
            throw CommandFailure("the store \(store): \(first). Nothing was written; --force continues anyway")
        }
        if examination.version.isEmpty { return "; values on a store that forbids INFO, so it was not checked" }
        return "; values on a store of version \(examination.version)"
    }

    /// - Parameter reason: The reason why the first server does not answer.
    private func require(_ reachable: Int, missing reason: String?) throws(CommandFailure) {
        if reachable < majority {
            throw CommandFailure(
                "\(reachable) of \(nodes.count) lock nodes answer; a majority (\(majority)) is needed"
                    + (reason.map { ": \($0)" } ?? ""), code: .unavailable)
        }
    }

    private func refuse(_ suspicions: [ServerSuspicion]) throws {
        guard let first = suspicions.first, !force else { return }
        let more = suspicions.count == 1 ? "" : " (and \(suspicions.count - 1) more)"
        throw CommandFailure(
            "\(first)\(more). Nothing was written; --force continues anyway")
    }
}
