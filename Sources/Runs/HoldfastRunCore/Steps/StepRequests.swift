/// The open requests of a workflow's code. Each is either held, placed, or a follower.
struct StepRequests: Sendable {
    /// The new steps, which have no place in the journal yet.
    var held: [StepRequest] = []
    /// The steps that the journal has, by their places.
    private(set) var placed: [CallPlace: StepRequest] = [:]
    /// A key has one step. For the key of each open step, these later requests wait for its result.
    var followers: [RecordedSteps.Identity: [StepRequest]] = [:]
    /// The requests during which the code can take no other reply.
    var blockers: Set<Int64> = []
    /// The placed steps that the code has cancelled, until the journal is told.
    var withdrawals: [CallPlace] = []
    /// The places of the placed requests, by their ids.
    private var places: [Int64: CallPlace] = [:]

    var ids: [Int64] { (Array(placed.values) + held + followers.values.joined()).map(\.id) }

    /// Whether the code, or another request with the same key, waits for a placed step.
    var isAnyAwaited: Bool { placed.values.contains { !$0.isAbandoned || hasFollowers($0) } }

    func hasFollowers(_ request: StepRequest) -> Bool { followers[request.identity]?.isEmpty == false }

    mutating func put(_ request: StepRequest, at place: CallPlace) {
        assert(placed[place] == nil, "a place has one request")
        placed[place] = request
        places[request.id] = place
    }

    mutating func remove(at place: CallPlace) -> StepRequest? {
        guard let request = placed.removeValue(forKey: place) else { return nil }
        places[request.id] = nil
        return request
    }

    /// - Returns: whether the request was a follower, which has no step of its own and so ends at once.
    mutating func withdraw(_ id: Int64) -> Bool {
        blockers.remove(id)
        if let place = places[id], let request = placed[place] {
            placed[place]?.isWithdrawn = true
            if !request.isWithdrawn, !hasFollowers(request) { withdrawals.append(place) }
        } else if let index = held.lastIndex(where: { $0.id == id }) {
            held[index].isWithdrawn = true
        } else if let (identity, waiting) = followers.first(where: { $0.value.contains { $0.id == id } }) {
            followers[identity] = waiting.filter { $0.id != id }
            return true
        }
        return false
    }
}
