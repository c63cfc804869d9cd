import HoldfastCluster
import HoldfastHistory
import HoldfastLocks
import HoldfastRedis
import HoldfastRuntime
import Synchronization

/// The steps of an operator who follows the guide: one after the other, and each only when the doctor allows it.
extension Injector {
    /// How long to wait for something that takes a moment on an idle machine.
    private static let timeout: Duration = .seconds(15)

    /// - Parameter indices: The node that goes down. The other steps concern all nodes.
    func maintain(_ entry: FaultPlan.Entry, _ kind: FaultSpec.Kind, _ indices: [Int], span: Duration) async {
        guard let inventory = tools.inventory else { return skip(entry, "nodes", "the nodes are not the run's own") }
        guard !state.withLock({ $0.isHalted }) else { return skip(entry, "nodes", "an earlier step has failed") }
        guard await waitForLeaders() else { return skip(entry, "nodes", "there was no leader") }
        if let obstacle = await askDoctor(before: entry, inventory) {
            state.withLock { $0.isHalted = true }
            return skip(entry, "nodes", "the doctor objects: \(obstacle)")
        }
        switch kind {
        case .freeze:
            // No lease survives a stall that begins shortly before its end, as after another stall.
            guard await waitForLeaders(remaining: span + scenario.workload.lockTTL / 2) else {
                return skip(entry, "nodes", "the leader's lease was too short to survive it")
            }
            await pause(entry, tools.listed(ground.members), span: span, as: kind)
        case .rotatePassword: await rotatePassword(entry, inventory, overlap: span)
        case .move: await move(entry, inventory, straggling: span)
        default: await killNodes(entry, indices, span: span, kind == .replace ? .empty : .data, as: kind)
        }
    }

    /// - Returns: Why the doctor has not allowed the step in time; nil if it has.
    private func askDoctor(before entry: FaultPlan.Entry, _ inventory: NodeInventory) async -> String? {
        let began = runtime.now
        let obstacle: String?
        do throws(LockError) {
            let nodes = try NodeInventory.configuration(
                tools.listed(ground.nodeURLs), passwordFile: inventory.passwordFile)
            // An empty node votes only after the maximum TTL.
            let check = try await MaintenanceCheck.run(
                nodes, wait: scenario.workload.maximumTTL + Self.timeout, transport: NIOTransport(), runtime: runtime)
            obstacle = check.obstacle
        } catch { obstacle = error.sentence }
        let waited = began.duration(to: runtime.now).milliseconds
        history.note(.witness, HistoryFunction.doctor, [.text(entry.title), .number(waited)], error: obstacle)
        return obstacle
    }

    /// Waits until each election has a leader whose lease lasts for at least this long.
    @discardableResult
    private func waitForLeaders(remaining: Duration = .zero) async -> Bool {
        await wait {
            (1...scenario.workload.keys).allSatisfy { key in
                guard let end = holders.leaseEnd(ofLock: RegisterWork.counter(key)) else { return false }
                return runtime.now.duration(to: end) > remaining
            }
        }
    }

    /// - Returns: false if the condition did not hold in time.
    @discardableResult
    private func wait(until condition: () -> Bool) async -> Bool {
        let deadline = runtime.now.advanced(by: Self.timeout)
        while !condition() {
            guard runtime.now < deadline, (try? await runtime.sleep(for: .milliseconds(50))) != nil else {
                return false
            }
        }
        return true
    }

    // MARK: - Passwords

    /// - Parameter overlap: How long the old password stays valid after the clients' file has changed.
    private func rotatePassword(_ entry: FaultPlan.Entry, _ inventory: NodeInventory, overlap: Duration) async {
        let user = RedisArgument(NodeInventory.user)
        let password = runtime.randomHex(bytes: 16)
        let added = RedisArgument(">\(password)")
        let nodes = tools.listed(ground.members)
        let title = nodes.map(\.name).joined(separator: " ")
        note(entry, .rotatePassword, title, "the old password ends after \(overlap.milliseconds) ms")
        guard await tellAllNodes(RedisCommand("ACL", "SETUSER", user, added)), (try? inventory.save(password)) != nil
        else { return abandon(entry, title, "the new password could not be set") }
        try? await runtime.sleep(for: overlap)
        guard await tellAllNodes(RedisCommand("ACL", "SETUSER", user, "resetpass", added)) else {
            return abandon(entry, title, "the old password could not be removed")
        }
        var closed: Int64 = 0
        for node in nodes { closed += await ask(node, RedisCommand("CLIENT", "KILL", "USER", user))?.integer ?? 0 }
        heal(entry)
        if closed > 0 { confirm(entry, "the nodes take only the new password, and closed \(closed) connections") }
    }

    /// Includes the spare servers, which the clients must reach after a move.
    private func tellAllNodes(_ command: RedisCommand) async -> Bool {
        await ground.members.concurrentMap { await self.ask($0, command)?.text == "OK" }.allSatisfy(\.self)
    }

    // MARK: - The move

    /// - Parameter straggling: How long one worker keeps the old list after the move.
    private func move(_ entry: FaultPlan.Entry, _ inventory: NodeInventory, straggling: Duration) async {
        let title = ground.members.map(\.name).joined(separator: " ")
        var random = choice(for: entry)
        let workers = fleet.members.shuffled(using: &random)
        note(entry, .move, title, "from \(inventory.count) to \(ground.members.count) nodes")
        let failure = await moveLocks(inventory)
        history.note(.witness, HistoryFunction.moved, .list(workers.map { .text($0.name) }), error: failure)
        if let failure {
            state.withLock { $0.isHalted = true }
            return abandon(entry, title, failure)
        }
        inventory.listSpares()
        let earliestEnd = runtime.now.advanced(by: straggling)
        await fleet.restart(Array(workers.dropFirst()), grace: Self.timeout)
        // The old list must meet a holder on the new nodes.
        await waitForLeaders()
        try? await runtime.sleep(until: earliestEnd)
        await fleet.restart(Array(workers.prefix(1)), grace: Self.timeout)
        // A process that starts slowly must not use up the time for the recovery.
        let restarted = runtime.now
        await wait { (try? holders.areAllGranted(since: restarted, orRenewed: true)) ?? false }
        heal(entry)
        if let added = ground.members.last, await ask(added, RedisCommand("DBSIZE"))?.integer ?? 0 > 0 {
            confirm(entry, "the move has ended, and \(added.name) is no longer blank")
        }
    }

    /// Repeats a move that has failed, as the guide says: on a busy machine a node may answer too late.
    /// - Returns: Why the last of three tries has failed; nil if one has succeeded.
    private func moveLocks(_ inventory: NodeInventory) async -> String? {
        var failure: String?
        for _ in 0..<3 {
            do {
                let target = try NodeInventory.configuration(ground.nodeURLs, passwordFile: inventory.passwordFile)
                let move = LockMove(
                    of: nil, from: tools.listed(target.nodes), to: target, transport: NIOTransport(), runtime: runtime)
                _ = try await move.run()
                return nil
            } catch { failure = "\(error)" }
        }
        return failure
    }
}
