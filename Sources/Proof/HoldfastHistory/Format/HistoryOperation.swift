/// One operation of a client, from its beginning to its end, if the end was recorded.
package struct HistoryOperation: Sendable, Hashable {
    /// The index of its `invoke` event.
    package var index: Int
    package var process: HistoryProcess
    package var client: String?
    package var f: String
    /// The value of the request.
    package var asked: HistoryValue
    package var invoked: Int64
    /// The time of the end. Nil if no end was recorded: the operation may take effect at any later time, or never.
    package var completed: Int64?
    /// The result of the operation; `info` when it is unknown.
    package var outcome: HistoryEvent.Kind = .info
    /// The value of the response, or that of the request as long as there is no response.
    package var value: HistoryValue
    package var error: String?
    package var token: Int64?
    package var until: Int64?

    init(_ invocation: HistoryEvent) {
        index = invocation.index
        process = invocation.process
        client = invocation.client
        f = invocation.f
        asked = invocation.value
        invoked = invocation.time
        value = invocation.value
        token = invocation.token
        until = invocation.until
    }

    mutating func end(_ event: HistoryEvent) {
        outcome = event.type
        value = event.value
        error = event.error
        token = event.token ?? token
        until = event.until ?? until
        // An end that says nothing bounds nothing: the request may still be on its way.
        completed = event.type == .info ? nil : event.time
    }

    /// The subject of the operation: the first part of its value.
    package var key: String { asked[0].text ?? asked.text ?? "" }

    /// Of a lock's operation: whether its holder is a reader.
    var isReaders: Bool { value[2].text != nil }
}

extension HistoryOperation: CustomStringConvertible {
    package var description: String {
        let who = client.map { "\($0) " } ?? ""
        let shown = token.map { " with token \($0)" } ?? ""
        let why = error.map { " (\($0))" } ?? ""
        return "\(who)\(f) \(value) \(outcome.rawValue)\(shown)\(why)"
    }
}

/// A fault that was injected.
package struct HistoryFault: Sendable, Hashable {
    package var number: Int
    package var kind: String
    package var target: String
    package var detail: String
    package var began: Int64
    /// The time of the end. Nil if the fault happened in one moment, or never ended.
    package var ended: Int64?
    /// The outside observation that confirms the fault; nil if there was none.
    package var confirmation: String?
}

extension HistoryFault: CustomStringConvertible {
    package var description: String { "\(kind) \(target)" + (detail.isEmpty ? "" : " (\(detail))") }
}
