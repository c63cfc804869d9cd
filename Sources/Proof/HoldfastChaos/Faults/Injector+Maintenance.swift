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
        case .supersede: await supersede(entry, inventory, place: indices[0], straggling: span)
        default:
            await killNodes(
                entry, indices.map { inventory.places[$0] }, span: span, kind == .replace ? .empty : .data, as: kind)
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
        } catch { obstacle = error.description }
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

    // MARK: - Two servers for one place

    /// - Parameter straggling: How long the other workers keep the old address after the new server has begun to vote.
    private func supersede(_ entry: FaultPlan.Entry, _ inventory: NodeInventory, place: Int, straggling: Duration) async
    {
        var random = choice(for: entry)
        let workers = fleet.members.shuffled(using: &random)
        var places = inventory.places
        let old = ground.members[places[place]]
        places[place] = inventory.takeSpares(1)[0]
        let new = ground.members[places[place]]
        note(entry, .supersede, old.name, "\(new.name) gets its place, and it runs on")
        inventory.list(places)
        if let nodes = try? NodeInventory.configuration(
            tools.listed(ground.nodeURLs), passwordFile: inventory.passwordFile)
        {
            // This begins the new server's wait, and the workers admit it afterwards.
            _ = try? await LockCluster.admit(place, of: nodes, floor: .fromOtherNodes, runtime: runtime)
        }
        await fleet.restart(Array(workers.prefix(1)), grace: Self.timeout)
        let deadline = runtime.now.advanced(by: scenario.workload.maximumTTL + Self.timeout)
        var isAdmitted = false
        while !isAdmitted, runtime.now < deadline, (try? await runtime.sleep(for: .milliseconds(100))) != nil {
            isAdmitted = await votes(new) == true
        }
        try? await runtime.sleep(for: straggling)
        await restartAndWait(Array(workers.dropFirst()))
        heal(entry)
        if isAdmitted, await votes(old) == true { confirm(entry, "the records of both servers let them vote") }
    }

    /// A process that starts slowly must not use up the time for the recovery.
    private func restartAndWait(_ workers: [Fleet.Member]) async {
        await fleet.restart(workers, grace: Self.timeout)
        let restarted = runtime.now
        await wait { (try? holders.areAllGranted(since: restarted, orRenewed: true)) ?? false }
    }

    // MARK: - The move

    /// - Parameter straggling: How long one worker keeps the old list after the move.
    private func move(_ entry: FaultPlan.Entry, _ inventory: NodeInventory, straggling: Duration) async {
        let former = inventory.places
        let places = former + inventory.takeSpares(NodeInventory.addedByMove)
        let title = places.map { ground.members[$0].name }.joined(separator: " ")
        var random = choice(for: entry)
        let workers = fleet.members.shuffled(using: &random)
        note(entry, .move, title, "from \(former.count) to \(places.count) nodes")
        var failure = await moveLocks(inventory, to: places, twiceAtOnce: Bool.random(using: &random))
        if failure == nil, await tryMove(inventory, to: inventory.takeSpares(1)) == nil {
            failure = "a second move with the outdated list has started another cluster"
        }
        history.note(.witness, HistoryFunction.moved, .list(workers.map { .text($0.name) }), error: failure)
        if let failure {
            state.withLock { $0.isHalted = true }
            return abandon(entry, title, failure)
        }
        inventory.list(places)
        let earliestEnd = runtime.now.advanced(by: straggling)
        await fleet.restart(Array(workers.dropFirst()), grace: Self.timeout)
        // The old list must meet a holder on the new nodes.
        await waitForLeaders()
        try? await runtime.sleep(until: earliestEnd)
        await restartAndWait(Array(workers.prefix(1)))
        heal(entry)
        if let added = tools.listed(ground.members).last, await votes(added) == true {
            confirm(entry, "the move has ended, and \(added.name) votes")
        }
    }

    /// Repeats a move that has failed, as the guide says: on a busy machine a node may answer too late.
    /// - Returns: Why the last of three tries has failed; nil if one has succeeded.
    private func moveLocks(_ inventory: NodeInventory, to places: [Int], twiceAtOnce: Bool) async -> String? {
        if twiceAtOnce { _ = await [places, places].concurrentMap { await self.tryMove(inventory, to: $0) } }
        var failure: String?
        for _ in 0..<3 {
            failure = await tryMove(inventory, to: places)
            if failure == nil { break }
        }
        return failure
    }

    /// Moves the locks away from the listed nodes.
    /// - Returns: Why that has failed; nil if it has succeeded.
    private func tryMove(_ inventory: NodeInventory, to places: [Int]) async -> String? {
        do {
            let (old, new) = (tools.listed(ground.nodeURLs), places.map { ground.nodeURLs[$0] })
            let move = LockMove(
                of: nil, from: try NodeInventory.configuration(old, passwordFile: inventory.passwordFile).nodes,
                to: try NodeInventory.configuration(new, passwordFile: inventory.passwordFile),
                transport: NIOTransport(), runtime: runtime)
            _ = try await move.run()
            return nil
        } catch { return "\(error)" }
    }
}
