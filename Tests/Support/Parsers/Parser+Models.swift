@testable import HoldfastAgents
@testable import HoldfastModels
import HoldfastHTTP

extension Parser {
    /// Answers of models, whole and as events, and what the journal keeps of them.
    static let models = [
        Parser(
            "openai",
            [
                #"{"choices":[{"message":{"content":"hi","tool_calls":[{"id":"1","function":{"name":"f","#
                    + #""arguments":"{}"}}]},"finish_reason":"tool_calls"}],"usage":{"prompt_tokens":3}}"#,
                #"data: {"choices":[{"delta":{"tool_calls":[{"index":0,"id":"1","function":{"name":"f","#
                    + #""arguments":"{\"a\""}}]}}]}"# + "\n\n"
                    + #"data: {"choices":[{"delta":{"tool_calls":[{"index":0,"function":{"arguments":":1}"}}]},"#
                    + #""finish_reason":"stop"}],"usage":null}"# + "\n\ndata: [DONE]\n\n",
            ]
        ) { try answer($0, OpenAIStreamAssembler()) },
        Parser(
            "openai-responses",
            [
                #"{"output":[{"type":"reasoning","encrypted_content":"x"},{"type":"message","content":[{"text":"a"}]},"#
                    + #"{"type":"function_call","call_id":"1","name":"f","arguments":"{}"}],"status":"completed","#
                    + #""usage":{"input_tokens":3,"output_tokens":2}}"#,
                #"data: {"type":"response.output_text.delta","delta":"a"}"# + "\n\n"
                    + #"data: {"type":"response.output_item.done","output_index":0,"item":{"type":"message","#
                    + #""content":[{"text":"a"}]}}"# + "\n\n"
                    + #"data: {"type":"response.completed","response":{"output":[],"status":"completed"}}"# + "\n\n",
            ]
        ) { try answer($0, ResponsesAnswer(model: "m")) },
        Parser(
            "anthropic",
            [
                #"{"content":[{"type":"text","text":"a"},{"type":"tool_use","id":"1","name":"f","input":{"a":1}}],"#
                    + #""stop_reason":"tool_use","usage":{"input_tokens":3,"cache_read_input_tokens":2}}"#,
                #"data: {"type":"message_start","message":{"usage":{"input_tokens":3}}}"# + "\n\n"
                    + #"data: {"type":"content_block_start","index":0,"content_block":{"type":"text","text":""}}"#
                    + "\n\n"
                    + #"data: {"type":"content_block_delta","index":0,"delta":{"type":"text_delta","text":"a"}}"#
                    + "\n\n" + #"data: {"type":"message_delta","delta":{"stop_reason":"end_turn"},"usage":{}}"#
                    + "\n\n" + #"data: {"type":"message_stop"}"# + "\n\n",
            ]
        ) { try answer($0, AnthropicAnswer(model: "m")) },
        Parser(
            "run-journal",
            [
                #"answered {"finish":"tool_calls","heard":1,"input":3,"output":2,"calls":[{"id":"1","tool":"f","#
                    + #""arguments":"{}"}]}"#,
                #"created {"agent":"a","input":"hi","thread":"t","opening":[{"role":"user","text":"x"}],"tokens":9}"#,
                #"asked {"call":"1:0","tool":"f","arguments":{},"expires":5}"#,
                #"deferred {"call":"1:0","attempt":1,"wait":{"until":5}}"#,
                #"decided {"call":"1:0","by":"ann","verdict":"deny","reason":"no"}"#,
                #"finished {"status":"completed","reason":"","text":"done"}"#,
            ], entry),
    ]

    private static func answer(_ bytes: [UInt8], _ fresh: some AnswerAssembler) throws -> String? {
        let answer: ModelResponse
        if bytes.first == UInt8(ascii: "{") {
            answer = try fresh.response(bytes)
        } else {
            var (decoder, assembler) = (ServerSentEventDecoder(), fresh)
            for event in try decoder.feed(bytes) {
                let isLast = try assembler.feed(event)
                _ = assembler.takeText()
                if isLast { break }
            }
            answer = try assembler.response()
        }
        // What comes back to the servers with the next request.
        let request = ModelRequest(messages: [.assistant(text: answer.text, calls: answer.calls)])
        _ = OpenAIWire.body(request, model: "m", streams: true, OpenAIDialect(baseURL: "http://a.example"))
        _ = ResponsesWire(model: "m", streams: true).body(request)
        _ = AnthropicWire(model: "m", streams: true, outputLimit: 9, dialect: AnthropicDialect(baseURL: "")).body(
            request)
        let event = RunEvent.answered(answer, heard: 0)
        return changes(event, try RunEvent(kind: event.kind, json: event.json))
    }

    /// The kind and the JSON of an entry, with a space between them.
    private static func entry(_ bytes: [UInt8]) throws -> String? {
        let halves = bytes.split(separator: 32, maxSplits: 1)
        guard halves.count == 2 else { return nil }
        let json = try JSONValue(bytes: Array(halves[1]))
        let event = try RunEvent(kind: String(decoding: halves[0], as: UTF8.self), json: json)
        return changes(event, try? RunEvent(kind: event.kind, json: event.json))
    }
}
