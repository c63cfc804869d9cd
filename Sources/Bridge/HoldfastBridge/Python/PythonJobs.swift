import FoundationEssentials
import HoldfastAgents
package import HoldfastJobs
import HoldfastRuntime
import HoldfastValues
import HoldfastWorkflows

/// Runs RQ's jobs in warm Python processes. The worker keeps the lease and records the outcome, as for any job.
package struct PythonJobs: Sendable {
    private let pool: WarmPool
    private let modules: [String]
    private let allowsPickle: Bool

    /// - Parameter modules: Jobs may call the functions of these modules, and of those below them.
    package init(_ pool: WarmPool, modules: [String], allowsPickle: Bool) {
        (self.pool, self.modules, self.allowsPickle) = (pool, modules, allowsPickle)
    }

    /// Starts the first process, so that an application which cannot be imported fails no job.
    /// - Throws: ``WarmPool/NotStarted``
    package func register(in handlers: inout HandlerRegistry) async throws {
        guard try await pool.greeting().flag("jobs") else {
            throw WarmPool.NotStarted(description: "Python lacks the package rq: 'pip install holdfast-agents[rq]'")
        }
        handlers.interpreter = Interpreter(modules: modules, allowsPickle: allowsPickle, body: run)
    }

    private func event(_ payload: JobPayload, _ context: JobContext) -> JSONValue {
        [
            "event": "job", "job": .string(context.jobID.text), "data": .base64(payload.json),
            "callback": .bool(context.queue.isForCallbacks), "pickle": .bool(allowsPickle),
            "key": .string(context.idempotencyKey(step: "run")), "attempt": .integer(Int64(context.attempt)),
            "token": .integer(context.token), "measure": .bool(pool.limits.memory != nil),
            "timeout": context.deadline.map { .number(context.runtime.now.duration(to: $0).seconds) } ?? .null,
        ]
    }

    @Sendable private func run(_ payload: JobPayload, _ context: JobContext) async throws -> [UInt8]? {
        let answer: Fields
        do { answer = try await pool.call(event(payload, context)) { try await Self.serve($0, context) } } catch let
            error
            as WarmPool.NotStarted
        {
            throw RetryLater(after: .seconds(5), error.description)
        } catch let error as WarmPool.Crash {
            throw ForeignFailure(error.description)
        }
        guard let error = answer["error"].map(Fields.init) else { return try Self.result(answer) }
        let message: String = try error.text("message")
        switch try error.text("code") {
        case "later":
            throw RetryLater(
                after: try error.span("after") ?? .zero, maximum: Int(try error.integer("maximum")), message)
        case "permanent": throw PermanentFailure(message)
        case "refused" where error.flag("unsuited"): throw UnsuitedWorker(message)
        case "refused": throw ForeignFailure(message, isRefusal: true)
        default: throw ForeignFailure(message)
        }
    }

    private static func result(_ answer: Fields) throws -> [UInt8]? {
        guard answer["ok"] != nil else { return nil }
        return try answer.bytes("ok")
    }

    /// Keeps the rules of a tool that a job is about to call, or refuses that call.
    private static func admit(_ tool: Fields, _ context: JobContext) async throws {
        let isOfRun = RunNames.isOfRun(id: context.jobID.text)
        let wanted = ToolGuard.allCases.filter { tool.flag($0.rawValue) }
        let lacked = isOfRun && !wanted.isEmpty ? try await context.lackedGuards() : ToolGuard.allCases
        if let skipped = wanted.first(where: lacked.contains) {
            throw BridgeError(
                .invalid,
                "\(try tool.text("name")) was not called, because this job would skip its \(skipped): make the "
                    + "tool a step of a workflow")
        }
        // A run decides for itself whether its call is repeated.
        guard !isOfRun, tool.flag("at_most_once"), try await !context.limitToOnce() else { return }
        throw BridgeError(.leaseLost, "this worker has lost the job \(context.jobID), so its tool was not called")
    }

    private static func serve(_ request: Fields, _ context: JobContext) async throws -> JSONValue {
        switch try request.text("op") {
        case "job.read":
            let job: JobID = try JobID(existing: try request.text("job"))
            return .array(try await context.storedFields(of: job).map(JSONValue.base64))
        case "job.meta":
            if try await context.replaceMeta(try request.bytes("meta")) { return .null }
            throw BridgeError(.leaseLost, "this worker has lost the job \(context.jobID), and its meta was not saved")
        case "job.tool":
            try await admit(request, context)
            return .null
        case let other: throw BridgeError(.version, "holdfast does not know the request \(other)")
        }
    }
}

extension JSONValue {
    fileprivate static func base64(_ bytes: [UInt8]) -> JSONValue { .string(Data(bytes).base64EncodedString()) }
}

extension Fields {
    fileprivate func bytes(_ name: String) throws(BridgeError) -> [UInt8] {
        guard let data = Data(base64Encoded: try text(name)) else {
            throw BridgeError(.invalid, "\(name) is no base64")
        }
        return Array(data)
    }
}
