import HoldfastHistory
import HoldfastRedis
import HoldfastRuntime

enum Fault: String, CaseIterable {
    /// A machine dies, or stands still, right after one of its pieces of work.
    case kill, pause
    /// A machine's connections lose what is on its way, or its packets are slow, or wait for the end of a partition.
    case reset, delay, cut
    /// Each machine is cut off from another minority of the servers.
    case ring
    /// A server restarts with its data, or empty. One that does not sync each write may lose the end of its log.
    case restart, wipe
    /// A server's clock runs up to 0.4% fast or slow, which locks must bear. A jump of seconds is beyond that.
    case drift, jump
}

/// Injects faults. The seed chooses which of the allowed kinds occur, because one kind can keep another from biting.
final class Nemesis: @unchecked Sendable {
    let kinds: [Fault]
    private let fleet: Fleet
    private let hosts: () -> [String]
    /// The lease of the machines. Faults last up to a few times as long.
    private let lease: Int
    private let history: HistoryWriter
    private var remaining: Int
    private var nextStep: Int = 0
    private var count: Int64 = 0
    private var troubleUntil: Int64 = 0

    /// - Parameter gap: The most pieces of work between two faults. Time would let most faults meet an idle system.
    init(
        _ allowed: [Fault], most: Int, gap: Int, lease: Duration, on fleet: Fleet, from main: Machine,
        hosts: @escaping () -> [String]
    ) {
        kinds = allowed.filter { _ in world.oneIn(2) }
        self.fleet = fleet
        self.hosts = hosts
        self.lease = Int(lease.milliseconds)
        history = main.history
        remaining = kinds.isEmpty ? 0 : most
        nextStep = world.steps + world.draw(1...gap)
        world.tell("faults: \(kinds.map(\.rawValue).joined(separator: ", "))")
        world.afterStep = { [self] machine in
            guard remaining > 0, world.steps >= nextStep, fleet.members.contains(where: { $0 === machine }) else {
                return
            }
            remaining -= 1
            nextStep = world.steps + world.draw(1...gap)
            inject(world.pick(kinds), into: machine)
        }
    }

    /// Whether the last fault is so long over that nothing of it is on its way.
    var isCalm: Bool { world.now > troubleUntil + 500_000_000 }

    func stop() {
        remaining = 0
        world.afterRequest = { _, _ in }
    }

    /// Lets a server die right after it has executed a call of this script, so that the reply is lost.
    func restartServer(after script: RedisScript) {
        var callsLeft = world.draw(1...3)
        world.afterRequest = { [self] server, bytes in
            guard callsLeft > 0, let digest = script.digest, RESP.contains(digest, in: bytes) else { return }
            callsLeft -= 1
            guard callsLeft == 0 else { return }
            let down = world.milliseconds(1...lease / 2)
            note("restart", server.name, for: down, "after \(script.name)")
            world.reach("restart after \(script.name)")
            for connection in server.connections { connection.reset() }
            server.restart(after: down, keeping: .all)
        }
    }

    /// Writes a fault into the story and the history. It returns the time of its end.
    @discardableResult
    func note(_ kind: String, _ target: String, for span: Duration = .zero, _ detail: String = "") -> Int64 {
        count += 1
        let number = count
        world.reach(kind)
        world.tell("\(kind): \(target) \(detail)\(span == .zero ? "" : " for \(span.milliseconds) ms")")
        history.note(.nemesis, HistoryFunction.fault, [.number(number), .text(kind), .text(target), .text(detail)])
        let end = world.after(span) { [history] in history.note(.nemesis, HistoryFunction.heal, [.number(number)]) }
            .time
        troubleUntil = max(troubleUntil, end)
        return end
    }

    private func inject(_ fault: Fault, into machine: Machine) {
        let span = world.milliseconds(world.oneIn(2) ? 1...lease : lease...3 * lease)
        let hosts = hosts()
        let host = world.pick(hosts)
        let name = machine.hostName
        switch fault {
        case .kill:
            note("kill", name)
            machine.kill()
        case .pause: machine.frozenUntil = note("pause", name, for: span)
        case .reset:
            note("reset", "the links of \(name)")
            for connection in machine.connections where !world.oneIn(3) { connection.reset() }
        case .delay: machine.slowUntil[host] = note("delay", "\(name) to \(host)", for: span)
        case .cut:
            let cut = world.oneIn(2) ? hosts : [host]
            let end = note("cut", "\(name) from \(cut.joined(separator: " "))", for: span)
            for host in cut { machine.cutUntil[host] = end }
        case .ring:
            let end = note("ring", "all", for: span)
            for (place, member) in fleet.members.enumerated() {
                for step in 0..<(hosts.count - 1) / 2 { member.cutUntil[hosts[(place + step) % hosts.count]] = end }
            }
        case .restart, .wipe:
            let down = world.milliseconds(1...lease / 2)
            note(fault.rawValue, host, for: down)
            guard let server = world.hosts[host] else { return }
            let losesEnd = !server.syncsEveryWrite && world.oneIn(2)
            let kept: Server.Data = losesEnd ? .upTo(world.draw(0...server.logLength)) : .all
            server.restart(after: down, keeping: fault == .wipe ? .nothing : kept)
        case .drift:
            note("drift", host)
            world.hosts[host]?.setClock(partsPerMillion: world.draw(-4000...4000))
        case .jump:
            let jump = world.milliseconds(-3 * lease...3 * lease)
            note("jump", host, for: span, "by \(jump.milliseconds) ms")
            guard let server = world.hosts[host] else { return }
            server.moveClock(by: jump)
            world.after(span) { server.moveClock(by: .zero - jump) }
        }
    }
}
