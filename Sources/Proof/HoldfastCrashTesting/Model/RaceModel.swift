import HoldfastAgents
import HoldfastRaces
import HoldfastRuntime

/// The model of a race. It is competent: it computes each write from its newest reads, and reads again when a write is
/// refused. So the program is to blame for a lost update, and never the model.
struct RaceModel: Sendable {
    /// How many refusals the model takes in one task before it gives up.
    static let attempts: Int = 10

    private let race: Race
    private let settings: CrashFile.Model
    /// In a serial order every result of a write is a success, and teaches the model what successes look like.
    private let isSerial: Bool
    private var generator: SeededGenerator
    /// The task for which each call was ordered, by the call's id.
    private var owners: [String: Racer] = [:]
    private(set) var signs: FailureSigns

    /// - Parameter signs: What the serial orders have taught; nil in one of them.
    init(_ race: Race, settings: CrashFile.Model, signs: FailureSigns?, seed: UInt64) {
        self.race = race
        self.settings = settings
        isSerial = signs == nil
        self.signs = signs ?? FailureSigns(adding: FailureSigns.refusals + settings.refusals)
        generator = SeededGenerator(seed: seed)
    }

    /// The task that a conversation is about. It is not always that of the asking process, which may serve a queue.
    func racer(of conversation: Conversation, askedBy process: Racer) -> Racer {
        for prompt in conversation.prompts.reversed() {
            let named: [Racer] = Racer.allCases.filter { prompt.contains(race[$0].text) }
            if !named.isEmpty { return named.count == 1 ? named[0] : process }
        }
        return process
    }

    mutating func reply(to conversation: Conversation, for racer: Racer) throws(Conversation.Refusal) -> ModelReply {
        let id: String = String(generator.next() >> 24 | 1 << 39, radix: 16)
        if let reply = try settings.sideReply(to: conversation, needsTools: true, id: id) { return reply }
        var progress: TaskProgress = TaskProgress(race[racer].calls)
        // Tasks that share a thread see each other's calls.
        for call in conversation.calls where owners[call.id] != racer.other {
            guard let next = try progress.next(), next.call.tool == call.tool else { continue }
            if isSerial, next.call.isWrite { signs.learn(success: call) }
            progress.apply(result: call.result ?? "", looksFailed: signs.isFailure(call))
        }
        guard let next = try progress.next() else { return ModelReply(id: id, text: "Done.", isFinal: true) }
        guard progress.failures < Self.attempts else {
            return ModelReply(id: id, text: "I give up after \(Self.attempts) failed calls.", isFinal: true)
        }
        try conversation.requireOffer(of: next.call.tool)
        owners["call_\(id)"] = racer
        return ModelReply(
            id: id, calls: [.init(id: "call_\(id)", tool: next.call.tool, arguments: next.arguments.text)])
    }
}
