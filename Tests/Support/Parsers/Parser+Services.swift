@testable import HoldfastAgents
@testable import HoldfastCelery
@testable import HoldfastGateway
@testable import HoldfastMCP
import HoldfastHTTP
@testable import HoldfastMCP
import HoldfastProcess

extension Parser {
    /// Messages of other programs.
    static let services = [
        Parser(
            "mcp",
            [
                #"{"jsonrpc":"2.0","id":1,"method":"tools/call","params":{"name":"f","arguments":{"a":1}}}"# + "\n",
                #"{"jsonrpc":"2.0","id":"a","result":{"tools":[{"name":"f","inputSchema":{"type":"object","#
                    + #""properties":{"a":{"type":"string","x-mcp-header":"A"}}}}]}}"# + "\r\n",
                #"{"jsonrpc":"2.0","id":1,"result":{"content":[{"type":"text","text":"a"},{"type":"image","#
                    + #""data":"A="}],"isError":false,"structuredContent":{"a":1}}}"# + "\n",
                #"{"jsonrpc":"2.0","id":1,"error":{"code":-32022,"message":"no","data":{"supported":["2025-06-18"]}}}"#
                    + "\n",
            ], messages),
        Parser(
            "socket-command", [#"{"command":"deny","id":1,"approval":"a","reason":"no"}"#, #"{"command":"cancel"}"#]
        ) { bytes in
            _ = try SocketCommand.read(String(decoding: bytes, as: UTF8.self))
            return nil
        },
        Parser(
            "celery",
            [
                #"{"status":"FAILURE","result":{"exc_type":"ValueError","exc_message":["no"]},"task_id":"a"}"#,
                #"{"status":"SUCCESS","result":[1,{"a":null}]}"#, #"{"sent":5,"digest":"ab","state":"x"}"#,
            ]
        ) { bytes in
            _ = CeleryState(bytes: bytes)
            if let json = try? JSONValue(bytes: bytes) { _ = FieldTable.encode(json.object ?? [:]) }
            guard let note = try? CeleryNote(text: String(decoding: bytes, as: UTF8.self)) else { return nil }
            return changes(note, try? CeleryNote(text: note.text))
        },
        Parser("rabbitmq-url", ["amqps://user:p%40ss@[::1]:5671/%2Fhost", "amqp://localhost//"]) { bytes in
            _ = try RabbitAddress(url: String(decoding: bytes, as: UTF8.self))
            return nil
        },
    ]

    private static func messages(_ bytes: [UInt8]) -> String? {
        func lines(_ pieces: [ArraySlice<UInt8>]) -> [[UInt8]]? {
            var splitter = HoldfastProcess.LineSplitter(limit: 4000)
            return try? pieces.flatMap { try splitter.feed(Array($0)) }
        }
        for line in lines([bytes[...]]) ?? [] {
            guard let json = try? JSONValue(bytes: line), let message = try? RPCMessage(json) else { continue }
            if let change = changes(message, try? RPCMessage(message.json)) { return change }
            guard case .response(_, .success(let result)) = message else { continue }
            _ = try? ToolAnswer.read(result, limit: 20)
            var handshake = Handshake()
            try? handshake.receive(.success(result))
            for tool in (result["tools"]?.array ?? []).compactMap({ try? ToolDefinition($0) }) {
                let fields = ParameterHeaders(schema: tool.parameters)?.fields(for: ["a": .string(tool.description)])
                for field in fields ?? [] where ParameterHeaders.decoded(field.value) != tool.description {
                    return "the header \(field) does not say \(tool.description)"
                }
            }
        }
        return differs(bytes, lines)
    }
}
