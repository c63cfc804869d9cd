import HoldfastRedis
import HoldfastRuntime
import HoldfastValues

/// Reads the versions of names, and opens and closes claims on them; see ``NameVersion``.
extension LockCluster {
    /// How long a round that is decided waits for further nodes. A version with all nodes outlives the loss of one.
    private static let straggling: Duration = .milliseconds(25)

    /// How long the nodes keep the version of a name at least, after its last use.
    package var versionLifetime: Duration {
        .seconds((configuration.nodes.compactMap(\.versionDays).max() ?? 2) * 86_400)
    }

    private var versionTTL: RedisArgument { RedisArgument((versionLifetime + LockScripts.renewalStep).milliseconds) }

    /// Never waits for a writer. Without a majority of nodes the versions are lost.
    package func versions(of names: [LockName]) async -> NameStates { await read(names, advancingClock: false).states }

    /// Reads versions for a read that is about to begin. It waits some seconds for a majority, because lost versions
    /// would match no later ones, although nobody has written.
    /// - Parameter advancingClock: Whether the read needs a ``ReadClock``.
    package func awaitVersions(of names: [LockName], advancingClock: Bool) async throws(LockError) -> NameStates {
        let (subject, began): (String, Instant) = ("the versions of names", runtime.now)
        try await awaitStore(for: subject, ttl: .zero, wait: .upTo(Self.outagePatience), isDurable: true)
        while true {
            let round: VersionRound = await read(names, advancingClock: advancingClock)
            if round.answers >= quorum.majority { return round.states }
            guard began.duration(to: runtime.now) < Self.outagePatience, !isClosed else {
                noteOutage()
                throw .unavailable(name: subject, nodes: round.outcomes)
            }
            do { try await runtime.sleep(for: .milliseconds(50)) } catch { throw .cancelled(name: subject) }
        }
    }

    private func read(_ names: [LockName], advancingClock: Bool) async -> VersionRound {
        await ask(LockScripts.readVersions, about: names, [advancingClock ? "1" : "0"], claim: nil) {
            $0.versions.values.allSatisfy { !$0.isLost }
        }
    }

    /// Opens a claim. The caller must close it, also after an error.
    /// - Parameter isExpected: Whether the states are those that the caller hopes for. Until they are, the round waits
    ///   for more nodes.
    /// - Throws: ``LockError/unavailable(name:nodes:)`` if no majority has stored the claim.
    package func open(_ claim: WriteClaim, isExpected: (NameStates) -> Bool) async throws(LockError) -> NameStates {
        let names: [LockName] = claim.names.keys.sorted()
        let modes: String = names.map { claim.names[$0] == true ? "w" : "r" }.joined()
        let arguments = LockScripts.Claim.arguments {
            switch $0 {
            case .id: RedisArgument(claim.id)
            case .holder: RedisArgument(claim.holder)
            case .modes: RedisArgument(modes)
            }
        }
        let round: VersionRound = await ask(
            LockScripts.claim, about: names, arguments, claim: claim, isEnough: isExpected)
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
        let outcome = LockScripts.CloseClaims.arguments {
            switch $0 {
            case .writer: RedisArgument(writer ?? "")
            case .ttl: versionTTL
            }
        }
        let arguments = outcome + ids.map { RedisArgument($0) }
        let call: ScriptCall = ScriptCall(
            script: LockScripts.closeClaims,
            keys: names.flatMap { [keys.version($0), keys.claims($0)] } + [keys.epoch],
            arguments: arguments)
        let replies: NodeReplies = NodeReplies(servers: nodes.map(\.client.server))
        for node in nodes { replies.send(call, to: node, onlyTo: nil) }
        sweepIfDue()
    }

    /// - Parameter isEnough: Whether the answers of a majority so far make it needless to wait long for the others.
    private func ask(
        _ script: RedisScript, about names: [LockName], _ more: [RedisArgument], claim: WriteClaim?,
        isEnough: (NameStates) -> Bool
    ) async -> VersionRound {
        let shared = LockScripts.VersionCall.arguments {
            switch $0 {
            case .stamp: RedisArgument(runtime.randomHex(bytes: 8))
            case .ttl: versionTTL
            }
        }
        let arguments = shared + more
        let named: [RedisArgument] =
            names.flatMap { [keys.owner($0), keys.counter($0), keys.version($0), keys.claims($0)] } + [keys.node]
        let replies: NodeReplies = sendToVoters { _, runAndView in
            ScriptCall(script: script, keys: named, arguments: arguments + [RedisArgument(runAndView)])
        }
        var round: VersionRound = VersionRound(names, claim: claim, nodes: nodes.count)
        var limit: OwnedTask = end(replies, after: configuration.nodeTimeout)
        var isDecided: Bool = false
        for await (node, result) in replies.stream {
            round.receive(result, from: node)
            if round.outcomes[node] == .notAdmitted {
                let refusal = (try? result.get())?.array?.compactMap(\.integer) ?? []
                let isOfView = refusal.count == 2 && refusal[0] == LockReply.superseded.rawValue
                if isOfView { rounds.leaveOut(refusal[1]) } else { nodes[node].requestCheck() }
            }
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
