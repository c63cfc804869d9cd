package import HoldfastAgents
import HoldfastValues

/// The fields that start a run.
extension Fields {
    package func runRequest() throws(BridgeError) -> RunRequest {
        var request: RunRequest = RunRequest(
            agent: try text("name"), input: try text("input"), thread: try optionalText("thread"))
        request.context = RunContext(try textsByName("context"), secrets: try textsByName("secrets"))
        request.labels = try textsByName("labels")
        do { try RunLabels.check(request.labels) } catch { throw BridgeError(error) }
        request.limits = try Fields(self["limits"] ?? [:]).limits()
        request.delay = try span("delay")
        request.isUnnamed = flag("unnamed")
        request.startedIn = StartingCall(self["started_in"])
        request.budget = RunBudget(tokens: try budget("tokens"), cost: try budget("cost"))
        request.kind = try self["kind"].map { kind throws(BridgeError) in
            try Fields(kind).kind(keepsCheckpoints: flag("checkpoints"))
        }
        if self["trace"] != nil { request.trace = TraceCarrier(headers: try textsByName("trace")) }
        if let settings = try optionalText("settings") { request.settings = ["client": .string(settings)] }
        return request
    }

    /// Reads the object `kind`. A client that sends none has the revision 0.
    package func kind(keepsCheckpoints: Bool) throws(BridgeError) -> RunKind {
        var kind: RunKind = RunKind(
            keepsCheckpoints ? .checkpointed : .replayed, framework: try optionalText("framework"),
            module: try optionalText("module"), revision: Int(try optionalInteger("revision") ?? 0))
        kind.cleansUp = flag("cleanup")
        kind.isOfPage = self["page"]?.bool
        if self["parameters"] != nil { kind.parameters = try texts("parameters") }
        return kind
    }

    package func limits() throws(BridgeError) -> RunLimits {
        var limits: RunLimits = RunLimits(deadline: try span("deadline"))
        limits.concurrency.runs = try optionalInteger("runs").map { Int($0) }
        let perContext: Fields = Fields(self["per_context"] ?? [:])
        for (name, _) in perContext.json.object ?? [:] {
            limits.concurrency.perContext[name] = Int(try perContext.integer(name))
        }
        if let rate = self["rate"].map(Fields.init) {
            limits.rate = RunLimits.Rate(runs: Int(try rate.integer("runs")), per: try rate.span("per") ?? .seconds(60))
        }
        do { try limits.check() } catch { throw BridgeError(error) }
        return limits
    }

    private func budget(_ limit: String) throws(BridgeError) -> Double? {
        guard let given = Fields(self["budget"] ?? [:])[limit] else { return nil }
        guard let amount = given.double, amount > 0 else {
            throw BridgeError(.invalid, "\(limit) of a budget must be a number above 0, not \(given.text)")
        }
        return amount
    }

    package func threadPolicy() throws(BridgeError) -> AgentRuns.ThreadPolicy {
        guard let policy = AgentRuns.ThreadPolicy(rawValue: try optionalText("on_busy") ?? "reject") else {
            throw BridgeError(.invalid, "on_busy must be reject, queue, interrupt or replace")
        }
        return policy
    }
}
