import HoldfastAgents
import Hummingbird
import NIOCore

/// A request that may be done: its caller, and its checked values.
struct Call: Sendable {
    let request: Request
    let caller: Caller
    let channel: any Channel
    /// The variable parts of the path.
    let path: [String: String]
    /// The query and the header fields that the endpoint names.
    let parameters: [String: JSONValue]
    /// The body, if the endpoint takes JSON.
    let body: JSONValue
    /// The body, if the endpoint takes bytes.
    let bytes: [UInt8]

    /// A variable part of the path. Every route that a handler serves has the parts that it reads.
    subscript(part: String) -> String { path[part] ?? "" }

    func text(_ parameter: String) -> String? { parameters[parameter]?.string }

    func integer(_ parameter: String) -> Int? { parameters[parameter]?.integer.map { Int($0) } }

    func flag(_ parameter: String) -> Bool { parameters[parameter]?.bool ?? false }

    /// How long the client wants to wait for news.
    var wait: Duration? { integer("wait").flatMap { $0 > 0 ? .seconds($0) : nil } }

    /// Whether the request asks to wait for something.
    var mayWait: Bool { wait != nil || ![nil, 0].contains(body["waitSeconds"]) }
}
