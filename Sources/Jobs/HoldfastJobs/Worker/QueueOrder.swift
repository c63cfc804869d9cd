import Foundation
import HoldfastRuntime

/// Which of its queues a worker looks at first.
public enum QueueOrder: Sendable, Hashable {
    /// The first queue's jobs come before the second's, and so on. A busy queue can starve the queues after it.
    case strict
    /// Each take starts with the queue after the one that the previous take started with.
    case roundRobin
    /// Each take uses a new random order.
    case random
    /// Each take uses a random order in which a queue of weight 3 comes first three times as often as one of weight 1.
    /// Takes one weight (1 to 1000) for each queue.
    case weighted([Int])
}

/// The order of the queues for each take.
struct QueueRotation: Sendable {
    private let queues: [QueueName]
    private let order: QueueOrder
    private var turn = 0

    init(_ queues: [QueueName], _ order: QueueOrder) {
        self.queues = queues
        self.order = order
    }

    mutating func next(_ runtime: any Runtime) -> [QueueName] {
        if queues.count == 1 { return queues }
        switch order {
        case .strict: return queues
        case .roundRobin:
            defer { turn = (turn + 1) % queues.count }
            return Array(queues[turn...] + queues[..<turn])
        case .random: return Self.drawn(queues, Array(repeating: 1, count: queues.count), runtime)
        case .weighted(let weights): return Self.drawn(queues, weights, runtime)
        }
    }

    /// P. Efraimidis, P. Spirakis, *Weighted random sampling with a reservoir* (2006), in the form of exponential
    /// clocks: the queue whose clock of rate `weight` rings first comes first.
    private static func drawn(_ queues: [QueueName], _ weights: [Int], _ runtime: any Runtime) -> [QueueName] {
        let clocks = weights.map { -log(1 - runtime.randomUnit()) / Double($0) }
        return queues.indices.sorted { clocks[$0] < clocks[$1] }.map { queues[$0] }
    }
}
