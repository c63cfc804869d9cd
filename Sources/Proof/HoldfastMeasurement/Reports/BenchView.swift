import HoldfastRuntime
import HoldfastTerminal

/// A running benchmark: one line, redrawn on a terminal.
final class BenchView: Sendable {
    private let view: LiveView?
    private let runtime: any Runtime = LiveRuntime()

    init(isShown: Bool) { view = isShown ? LiveView() : nil }

    /// Shows what runs, and on a terminal for how long. A closed pipe is noticed when the result is written.
    func showing<Value>(_ title: String, _ body: () async throws -> Value) async throws -> Value {
        try? view?.show([title], plain: "measuring \(title)")
        let clock: OwnedTask = runtime.own { [self] in
            for second in 1... {
                guard (try? await runtime.sleep(for: .seconds(1))) != nil else { return }
                try? view?.show(["\(second) s, \(title)"])
            }
        }
        let result: Result<Value, any Error>
        do { result = .success(try await body()) } catch { result = .failure(error) }
        await clock.end()
        return try result.get()
    }

    func clear() throws { try view?.clear() }
}
