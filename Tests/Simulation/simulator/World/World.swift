import HoldfastRedis
import HoldfastRuntime

/// The simulation that is running. The process has only one thread, so nothing here needs a lock.
nonisolated(unsafe) var world: World = .init(seed: 0, mutant: nil, directory: "")

/// Owns the only thread, the clock and the seed. It runs one piece of work at a time, in the order that the seed gives.
final class World {
    /// The wall clock at the start, in nanoseconds.
    static let epoch: Int64 = 1_800_000_000_000_000_000

    let seed: UInt64
    let mutant: Mutant?
    /// For the servers' files.
    let directory: String
    /// In nanoseconds.
    private(set) var now: Int64 = 0
    /// The number of the pieces of work so far.
    private(set) var steps: Int = 0
    var random: SeededGenerator
    var record: Record = .init()
    var livenessLocks: [String: (holder: Machine, owner: String)] = [:]
    var machines: [Machine] = []
    /// The servers by the host names that lead to them.
    var hosts: [String: Server] = [:]
    var servers: [Server] = []
    /// Whose code runs. Machines share nothing but servers, so whatever that code starts or resumes is this machine's.
    var current: Machine?
    /// Is called after each piece of work, with its machine.
    var afterStep: (Machine) -> Void = { _ in }
    /// Is called when a server has executed these bytes, and before its replies arrive.
    var afterRequest: (Server, [UInt8]) -> Void = { _, _ in }
    /// The latest first.
    private var alarms: [Alarm] = []

    init(seed: UInt64, mutant: Mutant?, directory: String) {
        self.seed = seed
        self.mutant = mutant
        self.directory = directory
        random = SeededGenerator(seed: seed)
    }

    func draw(_ range: ClosedRange<Int>) -> Int { range.lowerBound + Int(random.next() % UInt64(range.count)) }

    func oneIn(_ count: Int) -> Bool { draw(1...count) == 1 }

    func pick<Value>(_ values: [Value]) -> Value { values[draw(0...values.count - 1)] }

    func milliseconds(_ range: ClosedRange<Int>) -> Duration {
        .microseconds(draw(range.lowerBound * 1000...range.upperBound * 1000))
    }

    /// Alarms with the same time ring in the order in which they were set.
    @discardableResult
    func at(_ time: Int64, _ action: @escaping () -> Void) -> Alarm {
        var low = 0
        var high = alarms.count
        while low < high {
            let middle = (low + high) / 2
            if alarms[middle].time > time { low = middle + 1 } else { high = middle }
        }
        let alarm = Alarm(time: time, action)
        alarms.insert(alarm, at: low)
        return alarm
    }

    @discardableResult
    func after(_ delay: Duration, _ action: @escaping () -> Void) -> Alarm {
        at(Instant(nanoseconds: now).advanced(by: delay).nanoseconds, action)
    }

    /// Runs until `main` has ended, or until the first violation. The clock jumps whenever no machine has work.
    func run(until main: Machine, limit: Duration) {
        let end = limit.nanoseconds
        while !main.isDead, record.violations.isEmpty {
            guard now < end else { return violate(.progress, "the scenario has not ended within \(limit)") }
            if let alarm = alarms.last, alarm.time <= now {
                alarms.removeLast().action?()
            } else if let machine = chooseMachine() {
                current = machine
                machine.runOne()
                steps += 1
                now += Int64(random.next() % 20_000) + 1000
                afterStep(machine)
            } else {
                now = alarms.last?.time ?? end
            }
        }
    }

    private func chooseMachine() -> Machine? {
        var chosen: Machine?
        var count: UInt64 = 0
        var place = 0
        while place < machines.count {
            if machines[place].isReady {
                count += 1
                if count == 1 || random.next() % count == 0 { chosen = machines[place] }
            }
            place += 1
        }
        return chosen
    }
}

final class Alarm: StrandTimer, @unchecked Sendable {
    let time: Int64
    private(set) var action: (() -> Void)?

    init(time: Int64, _ action: @escaping () -> Void) {
        self.time = time
        self.action = action
    }

    func cancel() { action = nil }
}
