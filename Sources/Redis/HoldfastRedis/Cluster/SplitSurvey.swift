/// Decides from the answers of a cluster's nodes which partitions are split, as a value. A partition is split while
/// a shard other than its owner's has keys of its slot.
///
/// The owner cannot tell. It knows of a move only by its mark `MIGRATING`, which `redis-cli --cluster fix` removes
/// before it moves the keys, and which a replica of Redis does not get. So the other shards are asked.
struct SplitSurvey {
    /// The cluster's last report.
    struct Topology: Sendable, Hashable {
        var nodes: [ClusterNode] = []
        /// By slot, for the partitions that have one.
        var owners: [Int: ClusterNode] = [:]
    }

    /// Which of these slots a shard has keys of.
    struct Question: Sendable {
        let primary: ClusterNode
        /// They are asked if the primary does not answer.
        let replicas: [ClusterNode]
        let slots: [Int]
    }

    private struct Answer {
        let slots: Set<Int>
        let hadSlots: Bool
    }

    /// By the id of the shard's primary.
    private var answers: [String: Answer] = [:]

    static func questions(_ topology: Topology) -> [Question] {
        topology.nodes.filter { $0.primary == nil }.compactMap { primary in
            let replicas: [ClusterNode] = topology.nodes.filter { $0.primary == primary.id }
            // A report that has missed a failover still lists the owner as a replica.
            let members: [String] = [primary.id] + replicas.map(\.id)
            let slots: [Int] = topology.owners.filter { !members.contains($0.value.id) }.keys.sorted()
            return slots.isEmpty ? nil : Question(primary: primary, replicas: replicas, slots: slots)
        }
    }

    /// - Parameter results: For each question the slots with keys, or nil if no node of the shard has answered. Then
    ///   its last answer stands, unless a replica has taken its slots and its keys over.
    /// - Returns: For the slot of each split partition, another shard that has keys of it.
    mutating func record(_ results: [(question: Question, slots: Set<Int>?)]) -> [Int: RedisAddress] {
        let former: [String: Answer] = exchange(&answers, with: [:])
        var holders: [Int: RedisAddress] = [:]
        for (question, slots) in results {
            let primary: ClusterNode = question.primary
            let last: Answer? = former[primary.id].flatMap { $0.hadSlots && !primary.hasSlots ? nil : $0 }
            guard let answer = slots.map({ Answer(slots: $0, hadSlots: primary.hasSlots) }) ?? last else { continue }
            let held: Set<Int> = answer.slots.intersection(question.slots)
            answers[primary.id] = Answer(slots: held, hadSlots: answer.hadSlots)
            for slot in held { holders[slot] = primary.address }
        }
        return holders
    }
}
