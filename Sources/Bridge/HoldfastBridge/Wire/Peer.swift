import HoldfastAgents
import HoldfastLocks
import HoldfastRuntime
import HoldfastWorkflows
import Synchronization

/// The client of a session. Sending never waits, so a client that is paused holds up no clean-up.
final class Peer: Sendable {
    /// An attempt whose function the client executes.
    struct Call: Sendable {
        let context: ToolContext
        let arguments: JSONValue
        let effect: ToolEffect
    }

    private struct Calls {
        var last: Int64 = 0
        var open: [Int64: (call: Call, answer: OneShot<Fields?>)] = [:]
        /// The newest calls that were aborted. Their functions may still return.
        var aborted: [Int64: Call] = [:]
        /// The locks of the calls whose functions may be running.
        var kept: [Int64: KeptLease] = [:]
    }

    private static let mostAborted: Int = 1000

    let observe: @Sendable (BridgeActivity) -> Void
    /// Whether an attempt keeps its locks until the client says that its function has ended.
    let keepsLocks: Atomic<Bool> = Atomic(false)
    /// Whether the client answers the events `ping` and `stalled`.
    let isInspected: Atomic<Bool> = Atomic(false)
    private let outbox: Mutex<[UInt8]> = Mutex([])
    private let hasOutput: WakeUp = WakeUp()
    private let calls: Mutex<Calls> = Mutex(Calls())

    init(observe: @escaping @Sendable (BridgeActivity) -> Void = { _ in }) { self.observe = observe }

    /// Writes what is sent, until the task is cancelled.
    func run(_ write: ([UInt8]) -> Void) async {
        while !Task.isCancelled {
            await hasOutput.wait()
            let bytes: [UInt8] = outbox.withLock { exchange(&$0, with: []) }
            if !bytes.isEmpty { write(bytes) }
        }
    }

    func reply(to request: Int64, _ value: JSONValue) { send(["id": .integer(request), "ok": value]) }

    func fail(_ request: Int64, _ error: BridgeError) { send(["id": .integer(request), "error": error.json]) }

    func tell(_ event: String, to request: Int64, _ fields: [String: JSONValue] = [:]) {
        var fields: [String: JSONValue] = fields
        (fields["id"], fields["event"]) = (.integer(request), .string(event))
        send(.object(fields))
    }

    /// Has the client execute a function, and returns its result.
    /// - Throws: `ToolError`; `CancellationError`, after the client was told to abort the call.
    func attempt(for request: Int64, _ fields: consuming [String: JSONValue], _ call: Call) async throws -> JSONValue {
        try Task.checkCancellation()
        let answer: OneShot<Fields?> = OneShot()
        let lease: KeptLease? = keepsLocks.load(ordering: .relaxed) ? call.context.keptLease : nil
        let isKept: Bool = lease?.keep() == true
        let number: Int64 = calls.withLock { calls in
            calls.last += 1
            if isKept { calls.kept[calls.last] = lease }
            calls.open[calls.last] = (call, answer)
            return calls.last
        }
        defer { calls.withLock { $0.open[number] = nil } }
        if case .unprotected = call.effect { observe(.unprotectedCall(call.context)) }
        fields["call"] = .integer(number)
        tell("attempt", to: request, fields)
        if let given = await answer.value(onCancel: { answer.resolve(nil) }) {
            call.context.resultType?.value = given["type"]
            let hasEnded: Bool = given["error"]?["may_run_on"] != true
            call.context.resultType?.hasFunctionEnded = hasEnded
            if isKept, hasEnded { await letGo(of: number) }
            // Only the client knows which of its errors say something about the data.
            if let compared = given.json["compared"] {
                call.context.access?.report(compared: compared)
            } else if given["error"] != nil {
                call.context.access?.reportOutage()
            }
            return try given.result(for: call.context, isPure: call.effect == .pure)
        }
        calls.withLock { calls in
            calls.aborted[number] = call
            if calls.aborted.count > Self.mostAborted, let oldest = calls.aborted.keys.min() {
                calls.aborted[oldest] = nil
            }
        }
        tell("abort", to: request, ["call": .integer(number)])
        throw CancellationError()
    }

    /// Passes an answer to its call. One that comes too late is dropped.
    func answered(_ answer: Fields) {
        guard let number = answer["call"]?.integer else { return }
        calls.withLock { $0.open[number] }?.answer.resolve(answer)
    }

    /// A call that waits for its answer.
    func openCall(_ number: Int64) -> Call? { calls.withLock { $0.open[number]?.call } }

    func letGo(of number: Int64) async { await calls.withLock { $0.kept.removeValue(forKey: number) }?.letGo() }

    func letGoOfAll() async { for number in calls.withLock({ $0.kept.keys }) { await letGo(of: number) } }

    func takeAbortedCall(_ number: Int64) -> Call? { calls.withLock { $0.aborted.removeValue(forKey: number) } }

    /// - Returns: the message's size in bytes.
    @discardableResult
    func send(_ message: JSONValue) -> Int {
        let line: [UInt8] = message.line
        outbox.withLock { $0 += line }
        hasOutput.signal()
        return line.count
    }
}
