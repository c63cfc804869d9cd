/// An operation of the client A, and the state of the lock in which A begins it. B is A's rival.
struct Situation: Sendable, Hashable {
    enum Operation: String, Sendable, CaseIterable {
        case acquire
        /// The library's own blocking acquisition.
        case wait
        case release
        case extend
        /// A write to a register, under the lock.
        case write
    }

    enum Start: Sendable {
        case free
        /// B holds the lock.
        case held
        /// C took the lock, and stands still.
        case abandoned
        /// A holds the lock.
        case own
        /// A is a reader, and so is C, which stands still.
        case accompanied
        /// A's lease has ended, and B holds the lock.
        case overtaken
        /// A's lease has ended, and B has held and released the lock.
        case superseded
    }

    enum Mode: Sendable {
        case exclusive
        case shared
        /// One of the ``permits`` of a semaphore.
        case permit
    }

    /// The size of the semaphores. Three clients can then be one too many.
    static let permits: Int = 2

    let operation: Operation
    let start: Start
    let mode: Mode
    let rivalMode: Mode
    /// Whether the rival is a second owner in A's process.
    private(set) var hasLocalRival: Bool = false

    init(_ operation: Operation, _ start: Start, as mode: Mode = .exclusive, against rivalMode: Mode? = nil) {
        self.operation = operation
        self.start = start
        self.mode = mode
        self.rivalMode = rivalMode ?? mode
    }

    /// If a lock fails in one of these, all other scenes would only repeat that.
    static let basic: [Situation] = [Start.free, .held, .abandoned].map { Situation(.acquire, $0) }

    /// - Parameter writes: Whether a holder's write is tested.
    static func all(of library: LockLibrary, writes: Bool) -> [Situation] {
        func usual(_ mode: Mode, against rival: Mode) -> [Situation] {
            [Start.free, .held, .abandoned].map { Situation(.acquire, $0, as: mode, against: rival) }
                + [Start.own, .overtaken].map { Situation(.release, $0, as: mode, against: rival) }
        }
        var all: [Situation] = usual(.exclusive, against: .exclusive)
        if writes { all.append(Situation(.write, .overtaken)) }
        if library.extends { all += [Start.own, .overtaken, .superseded].map { Situation(.extend, $0) } }
        if library.waits { all += [Start.held, .abandoned].map { Situation(.wait, $0) } }
        if library.hasSharedLocks {
            all += usual(.shared, against: .shared)
            all += usual(.shared, against: .exclusive).filter { $0.start != .abandoned && $0.start != .own }
            all += usual(.exclusive, against: .shared).filter { $0.operation == .acquire }
        }
        if library.hasSemaphores { all += usual(.permit, against: .permit) }
        if library.extends, library.hasSharedLocks {
            all += [Start.own, .overtaken].map { Situation(.extend, $0, as: .shared, against: .exclusive) }
            all.append(Situation(.extend, .accompanied, as: .shared))
        }
        if library.extends, library.hasSemaphores {
            all += [Start.own, .overtaken].map { Situation(.extend, $0, as: .permit) }
        }
        if library.hasLocalRivals {
            var local: [Situation] = [Situation(.acquire, .held)]
            if !library.isSession { local.append(Situation(.release, .overtaken)) }
            for place in local.indices { local[place].hasLocalRival = true }
            all += local
        }
        return all
    }

    /// Whether nothing keeps A from getting the lock.
    var mustGrant: Bool {
        operation == .acquire && (start != .held || mode == .shared && rivalMode == .shared)
    }

    /// Whether its commands are disturbed one by one. Those of a write go to the store, and the other situations send
    /// the same as a simpler one.
    var hasPoints: Bool {
        operation != .write && start != .superseded && start != .accompanied && self != Situation(.wait, .abandoned)
            && !hasLocalRival
    }

    /// The words for reports.
    var title: String {
        let thing: String = mode == .permit ? "semaphore" : "lock"
        let object: String =
            switch start {
            case .free: "a free \(thing)"
            case .held: mode == .permit ? "a full semaphore" : "a held lock"
            case .abandoned: "an abandoned \(thing)"
            case .own: mode == .permit ? "a permit" : "a lock"
            case .overtaken: mode == .permit ? "a lapsed permit" : "a lapsed lock"
            case .accompanied: "a lock beside a dead holder"
            case .superseded: "a lapsed lock that is free again"
            }
        let verb: String = operation == .wait ? "wait for" : operation == .write ? "write under" : operation.rawValue
        return switch (mode, rivalMode) {
        case (.shared, .shared): "\(verb) \(object), among readers"
        case (.shared, _): "\(verb) \(object), reader against writer"
        case (_, .shared): "\(verb) \(object), writer against reader"
        default: "\(verb) \(object)\(hasLocalRival ? ", within one process" : "")"
        }
    }
}
