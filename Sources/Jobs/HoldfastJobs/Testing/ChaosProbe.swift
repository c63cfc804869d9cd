import Foundation
import HoldfastRuntime
import Synchronization

/// Records the jobs and steps that a worker executes in a chaos run, and stops the worker at a place where the run
/// aims a fault. `AimOrders` describes the files, and `HistoryFunction` the records.
package struct ChaosProbe: Sendable {
    /// Nil unless a chaos run has started this process as a worker.
    package static let current: ChaosProbe? = ChaosProbe()

    /// Further effects of one kind are taken for a loop, and share the last place.
    private static let mostAlike: Int = 3

    private let run: String
    private let worker: String

    private init?() {
        guard getenv("HOLDFAST_CHAOS_PROBE") != nil, let run = getenv("HOLDFAST_CHAOS_RUN"),
            let worker = getenv("HOLDFAST_CHAOS_PROCESS")
        else { return nil }
        self.run = String(cString: run)
        self.worker = String(cString: worker)
    }

    func serve(lease: Duration) { record("serving", ["holdfast", lease.nanoseconds / 1_000_000]) }

    /// Nil for jobs that are recorded elsewhere: runs by their steps, and Python's jobs by Python, which can read
    /// their pickles.
    func following(_ function: String, of handlers: HandlerRegistry) -> ChaosProbe? {
        let isInternal = function.hasPrefix("holdfast.agent.") || function.hasPrefix(WebhookDelivery.function)
        return isInternal || !handlers.functions.contains(function) ? nil : self
    }

    func beginJob(_ id: String, function: String, payload: JobPayload) {
        let lists = (try? payload.call()).map { [$0.arguments, $0.keywords] } ?? []
        let texts = lists.map { String(decoding: $0.dropFirst().dropLast(), as: UTF8.self) }.filter { !$0.isEmpty }
        record("working", [id, Self.general(function), "job", String(texts.joined(separator: ", ").prefix(200))])
    }

    package func beginStep(_ id: String, function: String, run: String, isRepeatable: Bool) {
        record("working", [id, Self.general(function), "step", run] + (isRepeatable ? [] : ["it is unprotected"]))
    }

    /// Executes a job's function with a place after each effect that `EffectTrace` tells of.
    func tracing<Value>(_ id: String, function: String, _ body: () async throws -> Value) async rethrows -> Value {
        let passed: Mutex<[String: Int]> = Mutex([:])
        @Sendable func place(_ effect: String, _ count: Int) -> String {
            "the place after \(effect)\(count > 1 ? " (number \(count))" : "") in \(Self.general(function))"
        }
        defer {
            let places: [String] = passed.withLock { $0.flatMap { effect, all in (1...all).map { place(effect, $0) } } }
            if !places.isEmpty { record("passed", [id, places.sorted(), Int(getpid())]) }
        }
        let observer: @Sendable (String) -> Void = { effect in
            let count: Int = passed.withLock { counts in
                counts[effect] = min(counts[effect, default: 0] + 1, Self.mostAlike)
                return counts[effect, default: 0]
            }
            obey(id, at: place(effect, count))
        }
        return try await EffectTrace.$observer.withValue(observer) { try await body() }
    }

    /// The work is done, and its outcome is not recorded yet.
    package func end(_ id: String, function: String) {
        obey(id, at: "the end of \(Self.general(function))")
        record("worked", [id])
    }

    private func obey(_ id: String, at place: String) {
        let orders = (try? FileManager.default.contentsOfDirectory(atPath: "\(run)/orders/aims")) ?? []
        for order in orders where entries(of: "aims/\(order)").contains(place) && !entries(of: "spared").contains(id) {
            guard unlink("\(run)/orders/aims/\(order)") == 0 else { continue }
            record("reached", [order, id, place, place, Int(getpid())])
            raise(SIGSTOP)
            break
        }
    }

    /// A loop may name its steps `page-1`, `page-2` and so on, or by ids. They count as one function, `page-N`.
    private static func general(_ function: String) -> String {
        function.replacing(/[0-9a-fA-F]{8}(?:-[0-9a-fA-F]{4}){3}-[0-9a-fA-F]{12}/, with: "N")
            .replacing(/[0-9A-Za-z]+/) { match -> Substring in
                let word = match.output
                let isID = word.count >= 8 && word.allSatisfy(\.isHexDigit)
                return isID || word.allSatisfy(\.isNumber) ? "N" : word
            }
    }

    private func entries(of file: String) -> [String] {
        let bytes = FileManager.default.contents(atPath: "\(run)/orders/\(file)") ?? Data()
        return bytes.split(separator: 0).map { String(decoding: $0, as: UTF8.self) }
    }

    /// One write, so that a killed process leaves no half of a line.
    private func record(_ function: String, _ value: [Any]) {
        let event: [String: Any] = [
            "time": LiveRuntime().now.nanoseconds, "process": "witness", "type": "info", "f": function, "value": value,
            "client": worker,
        ]
        guard let json = try? JSONSerialization.data(withJSONObject: event) else { return }
        let line = Array(json) + [UInt8(ascii: "\n")]
        let file = open("\(run)/history/\(worker).jsonl", O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0o600)
        guard file >= 0 else { return }
        defer { close(file) }
        _ = write(file, line, line.count)
    }
}
