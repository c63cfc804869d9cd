import HoldfastAgents
import HoldfastHistory
import HoldfastJobs
import HoldfastLocks
import HoldfastRuntime

/// Durable runs of agents that read and write shared records. Nothing but their ``SharedNames`` keeps them from
/// overwriting each other.
struct RaceWork: Sendable {
    /// Under this name the workers know the agent.
    static let agent: String = "editor"
    static let reader: String = "read"
    static let lister: String = "list"
    /// A worker repeats this write by itself if its outcome is unknown.
    static let keyedWriter: String = "put"
    /// A person decides if the outcome of this write is unknown.
    static let unprotectedWriter: String = "post"

    private let seat: WorkerSeat
    private let file: RecordFile

    init(_ seat: WorkerSeat) throws(ChaosError) {
        self.seat = seat
        file = try RecordFile(in: seat.directory)
    }

    func run() async throws {
        var runs: AgentRuns = AgentRuns(seat.store)
        runs.locks = try seat.lockCluster()
        runs.witness = EffectWitness(locks: seat.locks)
        let tools: ToolSet = try ToolSet([
            read, list, write(Self.keyedWriter, .idempotent),
            write(Self.unprotectedWriter, .unprotected(onUnknown: .askHuman)),
        ])
        var handlers: HandlerRegistry = HandlerRegistry()
        runs.serve(in: &handlers) { [runtime = seat.runtime] request in
            guard request.agent == Self.agent else { return nil }
            let model: RaceModel = RaceModel(order: try request.settings.decoded(), runtime: runtime)
            var agent: Agent = Agent(model: model, tools: tools, runtime: runtime)
            // Under faults a run may lose its turn often, and the model counts on its whole conversation.
            (agent.limits.turns, agent.limits.toolCalls, agent.memory.tokens) = (200, 600, .max)
            return agent
        }
        try await JobWork.work(on: runs.queue.text, handlers, seat)
    }

    private var read: AnyTool {
        var tool: AnyTool = AnyTool(
            name: Self.reader, description: "Reads a record.", parameters: .object([.required("record", .string())]),
            effect: .pure
        ) { [file] arguments, _ in
            let record: String = try arguments.word("record")
            return .object([record: .string(try file.content().versions[record] ?? RecordChange.initial)])
        }
        tool.sharedNames = SharedNames(reads: ["record/{record}"])
        return tool
    }

    private var list: AnyTool {
        var tool: AnyTool = AnyTool(name: Self.lister, description: "Lists the written records.", effect: .pure) {
            [file] _, _ in [Self.lister: .object(try file.content().versions.mapValues(JSONValue.string))]
        }
        tool.sharedNames = SharedNames(reads: ["record/*"])
        return tool
    }

    private func write(_ name: String, _ effect: ToolEffect) -> AnyTool {
        let parameters: JSONSchema = .object([
            .required("write", .string()), .required("also", .string()), .required("keep", .string()),
            .required("seen", .array(of: .string())),
        ])
        var tool: AnyTool = AnyTool(name: name, description: "Writes records.", parameters: parameters, effect: effect)
        { [file, runtime = seat.runtime] json, context in
            let given: RaceModel.Arguments = try json.decoded()
            let change: RecordChange = RecordChange(
                id: context.idempotencyKey,
                reads: Dictionary(zip([given.write, given.also, given.keep], given.seen)) { $1 },
                writes: [given.write, given.also])
            let call: OutsideEffects.Effect = OutsideEffects.Effect(
                tool: name, run: context.runID, place: "\(context.step):\(context.index)")
            try await file.announcingWrite(of: context.runID) {
                // A person may have answered already if the worker was paused just before its announcement.
                try context.lease?.checkValid()
                await runtime.reach(Points.sending)
                try file.append(RecordFile.Line(time: runtime.now, effect: call, change: change))
            }
            await runtime.reach(Points.stored)
            return .string(CarefulPerson.result)
        }
        tool.sharedNames = SharedNames(
            reads: seat.settings.mutant == .readsOff ? [] : ["record/{keep}"],
            writes: ["record/{write}", "record/{also}"])
        return tool
    }
}
