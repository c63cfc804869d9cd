import HoldfastLocks
import HoldfastWorkflows

/// The lock that a client asks for.
struct LockOrder: Sendable {
    enum Kind: Sendable, Equatable {
        case exclusive
        case shared
        case slot(among: Int)
        /// Nil for the label of this process.
        case leader(candidate: String?)
    }

    /// Sorted, and never empty. Only an exclusive lock has several.
    let names: [LockName]
    let kind: Kind
    let ttl: Duration
    let wait: LockWait
    let holdAtMost: Duration?

    init(_ fields: Fields) throws {
        names = try Set(fields.texts("names")).sorted().map { try LockName($0) }
        kind = try Self.kind(fields)
        ttl = try fields.span("ttl") ?? .seconds(10)
        let given: LockWait = try fields.span("wait").map { $0 == .zero ? LockWait.none : .upTo($0) } ?? .forever
        wait = fields.flag("in_workflow") ? given.inWorkflow : given
        holdAtMost = try fields.span("hold_at_most")
        guard !names.isEmpty else { throw BridgeError(.invalid, "a lock needs a name") }
        guard names.count == 1 || kind == .exclusive else {
            throw BridgeError(.invalid, "only an exclusive lock can have several names: ask for one at a time")
        }
        if case .leader = kind, holdAtMost != nil {
            throw BridgeError(.invalid, "a leader has no hold_at_most: send stop to resign")
        }
    }

    /// Why a workflow's code must not ask for this lock; nil if it may.
    var refusalInWorkflow: WorkflowRefusal? {
        switch kind {
        case .slot: return .slot
        case .leader: return .election
        case .exclusive, .shared: return holdAtMost == nil ? nil : WorkflowRefusal.holdingLimit
        }
    }

    private static func kind(_ fields: Fields) throws -> Kind {
        switch try fields.optionalText("kind") ?? "exclusive" {
        case "exclusive": return .exclusive
        case "shared": return .shared
        case "slot": return .slot(among: Int(try fields.integer("slots")))
        case "leader": return .leader(candidate: try fields.optionalText("candidate"))
        default: throw BridgeError(.invalid, "kind must be exclusive, shared, slot or leader")
        }
    }
}
