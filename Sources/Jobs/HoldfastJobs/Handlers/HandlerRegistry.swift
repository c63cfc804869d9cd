import Foundation
public import HoldfastLocks
import HoldfastRuntime

/// The functions that a worker can run, by their names in RQ.
///
/// Arguments are bound as in a Python call. A structure takes positional arguments in the order of its properties, and
/// the others by name; optional properties may be missing. An array takes all positional arguments. Any other single
/// value takes the only argument. Use ``NoArguments`` for a function without parameters.
public struct HandlerRegistry: Sendable {
    typealias Body = @Sendable (JobPayload, JobContext) async throws -> [UInt8]?

    private var bodies: [String: Body] = [:]
    /// Whether workers with these handlers serve the queue of webhooks.
    var deliversWebhooks = false
    /// Queues of callbacks at which workers wait for jobs. They look at the others once a second.
    package var urgent: Set<QueueName> = []
    /// Workers of their parent queue serve these too.
    package var subqueues: (any Subqueues)?
    /// Runs the jobs of whole modules, whose functions have no handlers of their own.
    package var interpreter: Interpreter?
    /// The lock nodes for ``JobContext/withLock(_:ttl:wait:_:)``. The worker does not close the cluster.
    public var locks: LockCluster?
    /// Gives the witness of jobs its lock nodes if there are no ``locks``. It returns nil if none are known.
    package var connectLocks: (@Sendable () async throws -> LockCluster?)?
    /// Whether these handlers execute runs whose witness has no lock nodes but ``locks``.
    package var needsWitness: Bool = false
    /// Set by a tool that measures or tests somebody's store, where it must not choose the lock nodes.
    package var isGuest: Bool = false

    /// - Parameter locks: See ``locks``.
    public init(locks: LockCluster? = nil) { self.locks = locks }

    /// The names of the functions, sorted.
    public var functions: [String] { bodies.keys.sorted() }

    /// - Precondition: The name has no handler yet.
    public mutating func register<Work: Job>(_ type: Work.Type) where Work.Output: Encodable & SendableMetatype {
        register(Work.name) { (work: Work, context) in
            do {
                return try await work.perform(context)
            } catch {
                throw Self.judged(error, Work.verdict(on: error))
            }
        }
    }

    /// Registers a job that returns nothing.
    public mutating func register<Work: Job>(_ type: Work.Type) where Work.Output == Void {
        register(Work.name) { (work: Work, context) in
            do {
                try await work.perform(context)
            } catch {
                throw Self.judged(error, Work.verdict(on: error))
            }
        }
    }

    /// Registers a closure for a type of job. It can capture what the work needs.
    public mutating func register<Call: JobCall, Output: Encodable & SendableMetatype>(
        _ type: Call.Type, _ body: @escaping @Sendable (Call, JobContext) async throws -> Output
    ) {
        register(Call.name, body)
    }

    /// Registers a closure that returns nothing for a type of job.
    public mutating func register<Call: JobCall>(
        _ type: Call.Type, _ body: @escaping @Sendable (Call, JobContext) async throws -> Void
    ) {
        register(Call.name, body)
    }

    // The type of the thrown error takes precedence over the verdict.
    private static func judged(_ error: any Error, _ verdict: FailureVerdict) -> any Error {
        if error is PermanentFailure || error is RetryLater { return error }
        return switch verdict {
        case .retryAsConfigured: error
        case .retry(let pause, let maximum): RetryLater(after: pause, maximum: maximum, String(describing: error))
        case .never: PermanentFailure("\(type(of: error)): \(error)", isRefusal: JobResult.isRefusal(error))
        }
    }

    /// - Precondition: `function` has no handler yet.
    public mutating func register<Arguments: Decodable & SendableMetatype, Output: Encodable & SendableMetatype>(
        _ function: String, _ body: @escaping @Sendable (Arguments, JobContext) async throws -> Output
    ) {
        precondition(bodies[function] == nil, "the function \(function) has a handler already")
        bodies[function] = { payload, context in
            let arguments: Arguments = try Self.bind(payload, function)
            let keys: AttemptKeys = AttemptKeys(stem: context.idempotencyKey(step: ""))
            let output: Output = try await AttemptKeys.$current.withValue(keys) { try await body(arguments, context) }
            // A handler that leaves its loop at a cancellation returns with a part of its work.
            try Task.checkCancellation()
            return try Self.encode(output, function)
        }
    }

    /// Registers a function that returns nothing.
    public mutating func register<Arguments: Decodable & SendableMetatype>(
        _ function: String, _ body: @escaping @Sendable (Arguments, JobContext) async throws -> Void
    ) {
        register(function) { (arguments: Arguments, context) in
            try await body(arguments, context)
            return NoResult()
        }
    }

    /// Registers a function that decodes its arguments and encodes its result itself, without Swift's coders.
    ///
    /// - Parameter body: Returns the result as JSON, or nil for none.
    /// - Precondition: `function` has no handler yet.
    public mutating func registerForeign(
        _ function: String, _ body: @escaping @Sendable (JobPayload, JobContext) async throws -> [UInt8]?
    ) {
        precondition(bodies[function] == nil, "the function \(function) has a handler already")
        bodies[function] = body
    }

    /// - Throws: ``UnsuitedWorker`` if there is none.
    func body(for function: String) throws(UnsuitedWorker) -> Body {
        if let body = bodies[function] { return body }
        if let interpreter, interpreter.serves(function) { return interpreter.body }
        let known = (functions + (interpreter?.modules ?? []).map { $0 + ".*" }).prefix(20).joined(separator: ", ")
        throw UnsuitedWorker(
            "this worker has no handler for the function \(function.prefix(200)). It has handlers for: "
                + "\(known.isEmpty ? "none" : known)")
    }

    private static func bind<Arguments: Decodable>(
        _ payload: JobPayload, _ function: String
    ) throws(UnsuitedWorker) -> Arguments {
        if let arguments = try? PlainCall(payload.json)?.bind(to: Arguments.self) { return arguments }
        do {
            return try JSONDecoder.rq.decode(BoundCall<Arguments>.self, from: Data(payload.json)).arguments
        } catch {
            throw UnsuitedWorker("the arguments do not fit \(function): \(JobPayload.reason(error))")
        }
    }

    // Like Python, leaves null out of the result. Readers treat a missing value as null.
    private static func encode(_ output: some Encodable, _ function: String) throws(PermanentFailure) -> [UInt8]? {
        if output is NoResult { return nil }
        let json: [UInt8]
        do {
            json = try JobPayload.encode(output, as: "the result of \(function)")
        } catch {
            throw PermanentFailure(error.message)
        }
        guard json.count <= JobPayload.maximumBytes else {
            throw PermanentFailure(
                "the result of \(function) has \(json.count) bytes, the maximum is \(JobPayload.maximumBytes)")
        }
        return json == Array("null".utf8) ? nil : json
    }
}
