import HoldfastValues

/// What the nodes have told one waiter since its last request, as a value.
struct TurnReports: Sendable {
    /// A majority has granted the waiter's standing request with the same token.
    struct HandOver: Sendable, Equatable {
        let token: FencingToken
        let storing: NodeSet
    }

    private let quorum: Quorum
    private let owner: String?
    private var reported: NodeSet = []
    private var granted: [FencingToken: NodeSet] = [:]
    private(set) var handOver: HandOver?

    /// - Parameter owner: The owner value of the waiter's standing request, if it has one.
    init(_ quorum: Quorum, owner: String? = nil) {
        self.quorum = quorum
        self.owner = owner
    }

    var count: Int { reported.count }

    /// Whether a majority has reported the waiter's turn.
    var isCalled: Bool { count >= quorum.majority }

    mutating func add(_ grant: NodeGrant?, from node: Int) {
        // A grant for an earlier request has been withdrawn.
        guard grant == nil || grant?.owner == owner else { return }
        reported.insert(node)
        guard let token = grant?.token else { return }
        let storing: NodeSet = granted[token, default: []].union([node])
        granted[token] = storing
        if storing.count >= quorum.majority { handOver = HandOver(token: token, storing: storing) }
    }
}
