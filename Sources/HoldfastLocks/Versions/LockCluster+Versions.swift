import HoldfastRedis
import HoldfastRuntime

/// Reads the versions of names, and opens and closes claims on them; see ``NameVersion``.
extension LockCluster {
    /// A version that nobody has asked for expires after half of this at the earliest. A write that rests on it is then
    /// refused.
    private static let versionLifetime: Duration = .seconds(60 * 86_400)
    /// How long a round that is decided waits for further nodes. A version with all nodes outlives the loss of one.
    private static let straggling: Duration = .milliseconds(25)

    /// Never waits for a writer. Without a majority of nodes the versions are lost.
    package func versions(of names: [LockName]) async -> NameStates {
        await ask(LockScripts.readVersions, about: names, [], claim: nil) {
            $0.versions.values.allSatisfy { !$0.isLost }
        }
        .states
    }

    /// Opens a claim. The caller must close it, also after an error.
    /// - Parameter expected: The versions that the caller hopes for. The round waits for more nodes while they could
    ///   still match.
    /// - Throws: ``LockError/unavailable(name:nodes:)`` if no majority has stored the claim.
    package func open(_ claim: WriteClaim, expecting expected: [LockName: NameVersion]) async throws(LockError)
        -> NameStates
    {
        let names: [LockName] = claim.names.keys.sorted()
        let modes: String = names.map { claim.names[$0] == true ? "w" : "r" }.joined()
        let round: VersionRound = await ask(
            LockScripts.claim, about: names, [claim.id, claim.holder, modes], claim: claim
        ) { states in expected.allSatisfy { states.versions[$0.key]?.matches($0.value) == true } }
        guard round.answers >= quorum.majority else {
            noteOutage()
            throw .unavailable(name: names.map(\.text).joined(separator: ", "), nodes: round.outcomes)
        }
        return round.states
    }

    /// Closes the claims of one call, and does not wait. If a node misses this, the next writer closes them there.
    /// - Parameters:
    ///   - ids: Oldest first.
    ///   - writer: Who has written, or may have. Nil only with proof that the call had no effect.
    package func close(claims ids: [String], on names: [LockName], writer: String?) {
        let arguments: [RedisArgument] =
            [RedisArgument(writer ?? ""), RedisArgument(Self.versionLifetime.milliseconds)]
            + ids.map { RedisArgument($0) }
        let call: ScriptCall = ScriptCall(
            script: LockScripts.closeClaims, keys: names.flatMap { [keys.version($0), keys.claims($0)] },
            arguments: arguments)
        let replies: NodeReplies = NodeReplies(servers: nodes.map(\.client.server))
        for node in nodes { replies.send(call, to: node, onlyTo: nil) }
    }

    /// - Parameter isEnough: Whether the answers of a majority so far make it needless to wait long for the others.
    private func ask(
        _ script: RedisScript, about names: [LockName], _ more: [String], claim: WriteClaim?,
        isEnough: (NameStates) -> Bool
    ) async -> VersionRound {
        let arguments: [RedisArgument] =
            [RedisArgument(runtime.randomHex(bytes: 8)), RedisArgument(Self.versionLifetime.milliseconds)]
            + more.map { RedisArgument($0) }
        let named: [RedisArgument] =
            names.flatMap { [keys.owner($0), keys.version($0), keys.claims($0)] } + [keys.node]
        var runIDs: [String] = Array(repeating: "", count: nodes.count)
        let replies: NodeReplies = sendToVoters { node, runID in
            runIDs[node] = runID
            return ScriptCall(script: script, keys: named, arguments: arguments + [RedisArgument(runID)])
        }
        var round: VersionRound = VersionRound(names, claim: claim, runIDs: runIDs)
        var limit: OwnedTask = end(replies, after: configuration.nodeTimeout)
        var isDecided: Bool = false
        for await (node, result) in replies.stream {
            round.receive(result, from: node)
            if round.outcomes[node] == .notAdmitted { nodes[node].requestCheck() }
            if round.silent.isEmpty { break }
            guard round.answers >= quorum.majority, isDecided || isEnough(round.states) else { continue }
            if !round.silent.contains(where: { nodes[$0].isPrompt(at: runtime.now) }) { return round }
            if !isDecided { (isDecided, limit) = (true, end(replies, after: Self.straggling)) }
        }
        limit.cancel()
        if !Task.isCancelled { for node in round.silent { nodes[node].markSlow(at: runtime.now) } }
        return round
    }

    private func end(_ replies: NodeReplies, after span: Duration) -> OwnedTask {
        runtime.own { [runtime] in if (try? await runtime.sleep(for: span)) != nil { replies.finish() } }
    }
}
