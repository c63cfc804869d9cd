import Synchronization

/// Carries the layout of a tool's result past the wrappers of the tool, so that the journal can keep it.
package final class ResultSource: Sendable {
    @TaskLocal fileprivate static var current: ResultSource?
    /// A larger layout would crowd the result out of its entry.
    private static let largestLayout: Int = 64 << 10

    private let source: Mutex<JSONSource?> = Mutex(nil)
    private let orders: MemberOrders = MemberOrders()

    /// A tool calls this with the text that it has parsed. It does nothing unless a model has asked for the call.
    package static func note(_ text: @autoclosure () -> JSONSource?) {
        guard let current else { return }
        let text = text()
        current.source.withLock { $0 = text }
    }

    /// Parses the output of a tool, and notes it. Anything but JSON stays a text.
    package static func result(_ text: String) -> JSONValue {
        guard let value = try? JSONValue(exactly: text) else { return .string(text) }
        note(JSONSource(text))
        return value
    }

    /// Takes note of how `body` writes JSON.
    package func observing<Value, Failure>(_ body: () async throws(Failure) -> Value) async throws(Failure) -> Value {
        let result = await Self.$current.withValue(self) {
            await MemberOrders.$current.withValue(orders) { () async -> Result<Value, Failure> in
                do throws(Failure) { return .success(try await body()) } catch { return .failure(error) }
            }
        }
        return try result.get()
    }

    package func layout(of result: JSONValue) -> JSONLayout? {
        guard result.string == nil else { return nil }
        let written = source.withLock { $0 }.map { JSONLayout($0) } ?? JSONLayout(orders: orders.all)
        guard let layout = JSONWriter(written).layout(of: result) else { return nil }
        let texts = Array(layout.orders.joined()) + layout.numbers.flatMap { [$0.key] + $0.value }
        return texts.reduce(0) { $0 + $1.utf8.count } <= Self.largestLayout ? layout : nil
    }
}

extension AnyTool {
    /// The tool for one call that a model has asked for.
    package func notingResultSource() -> AnyTool {
        let source = ResultSource()
        var tool = wrappingBody { body, arguments, context in
            try await source.observing { try await body(arguments, context) }
        }
        tool.resultSource = source
        return tool
    }
}
