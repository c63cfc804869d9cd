import HoldfastRuntime
import HoldfastTerminal

/// A running benchmark: one line, redrawn on a terminal.
final class BenchView: Sendable {
    private let view: LiveView?
    private let runtime: any Runtime = LiveRuntime()

    init(isShown: Bool) { view = isShown ? LiveView() : nil }

    /// Shows what runs, and on a terminal for how long. A closed pipe is noticed when the result is written.
    /// - Parameter isNoted: Whether a ``note(_:)`` follows, which is enough in a log.
    func showing<Value>(_ title: String, isNoted: Bool = false, _ body: () async throws -> Value) async throws -> Value
    {
        try? view?.show([title], plain: isNoted ? nil : "measuring \(title)")
        let clock: OwnedTask = runtime.own { [self] in
            for second in 1... {
                guard (try? await runtime.sleep(for: .seconds(1))) != nil else { return }
                try? view?.show(["\(second) s, \(title)"])
            }
        }
        return try await withCleanUp(clock.end, after: body)
    }

    /// Keeps a line on the screen.
    func note(_ text: String) { try? view?.note(text) }

    func clear() throws { try view?.clear() }
}
