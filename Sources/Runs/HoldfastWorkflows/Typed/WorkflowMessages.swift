/// The name of an event, with the type of its data. The workflow and its callers share this constant.
///
///     let deposit = WorkflowEvent<Int>("deposit")
public struct WorkflowEvent<Payload: Codable & Sendable>: Sendable, Hashable {
    public let name: String

    public init(_ name: String) { self.name = name }
}

/// The name of a request, with the types of its data and of its reply.
public struct WorkflowRequest<Payload: Codable & Sendable, Reply: Codable & Sendable>: Sendable, Hashable {
    public let name: String

    public init(_ name: String) { self.name = name }
}

/// The name of a value that a workflow publishes, with its type.
public struct PublishedValue<Value: Codable & Sendable>: Sendable, Hashable {
    public let name: String

    public init(_ name: String) { self.name = name }
}

/// A workflow says no to a request. Its handler throws this, and the sender gets it.
public struct RequestRefusal: Error, Sendable, Hashable, CustomStringConvertible {
    public let reason: String

    public init(_ reason: String) { self.reason = reason }

    public var description: String { "the request was refused: \(reason)" }
}

/// A wait for a run has reached its timeout. The run goes on, and may still act on a request.
public struct WorkflowTimeout: Error, Sendable, Hashable, CustomStringConvertible {
    public let run: String
    public let timeout: Duration
    let missing: String

    public var description: String { "the run \(run) has given no \(missing) within \(timeout), and goes on" }
}
