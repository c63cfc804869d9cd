import HoldfastAgents

/// A message of JSON-RPC 2.0.
enum RPCMessage: Sendable, Hashable {
    case request(id: JSONValue, method: String, parameters: JSONValue)
    case notification(method: String, parameters: JSONValue)
    case response(id: JSONValue, Result<JSONValue, RPCError>)

    /// - Throws: An error to answer with.
    init(_ json: JSONValue) throws(RPCError) {
        guard json["jsonrpc"]?.string == "2.0" else {
            throw RPCError(.invalidRequest, "this is no message of JSON-RPC 2.0: send one object with \"jsonrpc\"")
        }
        let id = json["id"]
        if let method = json["method"]?.string {
            let parameters = json["params"] ?? [:]
            switch id {
            case nil: self = .notification(method: method, parameters: parameters)
            case .string, .integer: self = .request(id: id ?? .null, method: method, parameters: parameters)
            default: throw RPCError(.invalidRequest, "the id of a request is a string or an integer")
            }
        } else if let error = json["error"], error != .null {
            let code = RPCError.Code(rawValue: error["code"]?.integer ?? RPCError.Code.internalError.rawValue)
            let message = error["message"]?.string ?? "an error without a message"
            self = .response(id: id ?? .null, .failure(RPCError(code, message, data: error["data"])))
        } else if let result = json["result"] {
            self = .response(id: id ?? .null, .success(result))
        } else {
            throw RPCError(.invalidRequest, "the message has no method, no result and no error")
        }
    }

    var json: JSONValue {
        switch self {
        case .request(let id, let method, let parameters):
            ["jsonrpc": "2.0", "id": id, "method": .string(method), "params": parameters]
        case .notification(let method, let parameters):
            ["jsonrpc": "2.0", "method": .string(method), "params": parameters]
        case .response(let id, .success(let result)): ["jsonrpc": "2.0", "id": id, "result": result]
        case .response(let id, .failure(let error)): ["jsonrpc": "2.0", "id": id, "error": error.json]
        }
    }

    /// The message as one line.
    var line: [UInt8] { json.bytes + [UInt8(ascii: "\n")] }
}

/// The error of a JSON-RPC response.
struct RPCError: Error, Sendable, Hashable {
    struct Code: RawRepresentable, Sendable, Hashable {
        let rawValue: Int64

        static let notJSON = Code(rawValue: -32700)
        static let invalidRequest = Code(rawValue: -32600)
        static let unknownMethod = Code(rawValue: -32601)
        static let invalidParameters = Code(rawValue: -32602)
        static let internalError = Code(rawValue: -32603)
        static let headerMismatch = Code(rawValue: -32020)
        static let missingCapability = Code(rawValue: -32021)
        static let unsupportedRevision = Code(rawValue: -32022)

        /// Whether the work has certainly not begun. Any other code can come in its middle: proxies pass on -32000 for
        /// a lost connection, and -32001 for a time-out.
        var isBeforeWork: Bool {
            isStateless || [.notJSON, .invalidRequest, .unknownMethod, .invalidParameters].contains(self)
        }

        /// Whether only servers of the stateless protocol use it.
        var isStateless: Bool { [.headerMismatch, .missingCapability, .unsupportedRevision].contains(self) }
    }

    var code: Code
    var message: String
    var data: JSONValue?

    init(_ code: Code, _ message: String, data: JSONValue? = nil) {
        self.code = code
        self.message = message
        self.data = data
    }

    var json: JSONValue {
        var members: [String: JSONValue] = ["code": .integer(code.rawValue), "message": .string(message)]
        members["data"] = data
        return .object(members)
    }
}
