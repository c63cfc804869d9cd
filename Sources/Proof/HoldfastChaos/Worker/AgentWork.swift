import HoldfastAgents
import HoldfastJobs
import HoldfastResources
import HoldfastRuntime

/// Durable runs of agents. Each has a call of every kind of effect: it looks at an account, places an order, moves
/// credits, and sends a notice.
struct AgentWork: Sendable {
    /// Under this name the workers know the agent.
    static let agent = "clerk"
    /// How many of a run's calls have an effect that ``OutsideEffects`` sees.
    static let outsideEffects: Int64 = 2

    private let seat: WorkerSeat
    private let ledger: Ledger
    private let outside: OutsideEffects

    init(_ seat: WorkerSeat) {
        self.seat = seat
        ledger = Ledger("main", on: seat.store, unfenced: seat.settings.mutant == .fenceOff)
        outside = OutsideEffects(in: seat.directory)
    }

    func run() async throws {
        var runs = AgentRuns(seat.store)
        runs.witness = seat.settings.mutant == .witnessOff ? nil : EffectWitness(locks: seat.locks)
        let tools = try ToolSet(
            LedgerTools(ledger, locks: try seat.lockCluster(), who: seat.name, ttl: seat.lockTTL).all + [order, notice])
        let seat = seat
        var handlers = HandlerRegistry()
        runs.serve(in: &handlers) { [runs] request in
            guard request.agent == Self.agent else { return nil }
            let order = try Order(request.settings)
            if seat.settings.mutant == .answerOff { try await LostAnswer(runs).strike(order.run) }
            return Agent(
                model: Self.model(order.transfer, ordersFirst: seat.runtime.randomBits() % 2 == 0), tools: tools,
                runtime: seat.runtime)
        }
        try await JobWork.work(on: runs.queue.text, handlers, seat)
    }

    /// What a run is asked to do, as its settings tell the workers.
    struct Order: Sendable {
        var run: String
        var transfer: Transfer

        init(run: String, transfer: Transfer) {
            self.run = run
            self.transfer = transfer
        }

        /// - Throws: ``ChaosError`` for settings of another kind.
        init(_ settings: JSONValue) throws(ChaosError) {
            guard let run = settings["run"]?.string, let from = settings["from"]?.string,
                let to = settings["to"]?.string, let amount = settings["amount"]?.integer
            else { throw ChaosError("a run has invalid settings: \(settings.text)") }
            self.init(run: run, transfer: Transfer(from: from, to: to, amount: amount))
        }

        var settings: JSONValue {
            [
                "run": .string(run), "from": .string(transfer.from), "to": .string(transfer.to),
                "amount": .integer(transfer.amount),
            ]
        }

        /// The key under which the run commits its transfer: the first call of its second turn.
        var transferKey: String { ToolContext(runID: run, step: 2, index: 0).idempotencyKey }
    }

    /// The model's part is scripted, so that everybody can run it; the runs, the tools and their effects are real.
    /// Every answer says which turn it belongs to.
    /// - Parameter ordersFirst: Like a real model, this one may answer differently when it is asked again. The order
    ///   then has another place, and another key.
    private static func model(_ transfer: Transfer, ordersFirst: Bool) -> ScriptedModel {
        let first: [ScriptedModel.Turn.Call] = [.init("balance", ["account": .string(transfer.from)]), .init("order")]
        return ScriptedModel(turns: [
            .init(
                say: "Turn 1: I look, and order a receipt.",
                calls: ordersFirst ? first.reversed() : first),
            .init(
                say: "Turn 2: I move the credits.",
                calls: [
                    .init(
                        "transfer",
                        [
                            "from": .string(transfer.from), "to": .string(transfer.to),
                            "amount": .integer(transfer.amount),
                        ])
                ]),
            .init(say: "Turn 3: I tell the owner.", calls: [.init("notify")]),
            .init(say: "Turn 4: Moved \(transfer.amount) credits from \(transfer.from) to \(transfer.to)."),
        ])
    }

    /// The shop knows keys: a repeated order is the first one.
    private var order: AnyTool {
        let isKeyed = seat.settings.mutant != .keyOff
        return AnyTool(name: "order", description: "Orders a receipt.", effect: .idempotent) {
            [outside, runtime = seat.runtime] _, context in
            let key = isKeyed ? context.idempotencyKey : "\(context.idempotencyKey):\(context.attempt)"
            try outside.happen("order", context, key: key)
            await runtime.reach(Points.ordered)
            return "ordered"
        }
    }

    /// Nobody recognises a repeated notice, so a person decides when it is not known whether one was sent.
    private var notice: AnyTool {
        AnyTool(
            name: OutsideEffects.notice, description: "Tells the owner of the account.",
            effect: .unprotected(onUnknown: .askHuman)
        ) { [outside, runtime = seat.runtime] _, context in
            try outside.happen(OutsideEffects.notice, context, key: runtime.randomHex(bytes: 8))
            return "sent"
        }
    }
}
