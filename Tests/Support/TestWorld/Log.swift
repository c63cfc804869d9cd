import Synchronization

/// The events of a test, in order. A test waits for it instead of sleeping.
public final class Log<Event: Sendable>: Sendable {
    private struct Waiter {
        var condition: @Sendable ([Event]) -> Bool
        var continuation: CheckedContinuation<Void, Never>
    }

    private struct State {
        var events: [Event] = []
        var waiters: [Int: Waiter] = [:]
        var next = 0
    }

    private let state = Mutex(State())

    public init() {}

    public var all: [Event] { state.withLock { $0.events } }

    @Sendable public func add(_ event: Event) {
        let ready = state.withLock { state in
            state.events.append(event)
            let ready = state.waiters.filter { $0.value.condition(state.events) }
            for id in ready.keys { state.waiters[id] = nil }
            return ready.values.map(\.continuation)
        }
        for continuation in ready { continuation.resume() }
    }

    /// Returns once `condition` holds for the events so far, or the task is cancelled: a test's time limit does no more
    /// than that, and a wait that did not listen would hold up all tests behind it.
    public func wait(until condition: @escaping @Sendable ([Event]) -> Bool) async {
        let id = state.withLock { state in
            state.next += 1
            return state.next
        }
        await withTaskCancellationHandler {
            await withCheckedContinuation { continuation in
                let isOver = state.withLock { state in
                    if condition(state.events) || Task.isCancelled { return true }
                    state.waiters[id] = Waiter(condition: condition, continuation: continuation)
                    return false
                }
                if isOver { continuation.resume() }
            }
        } onCancel: {
            state.withLock { $0.waiters.removeValue(forKey: id) }?.continuation.resume()
        }
    }

    public func wait(for event: @escaping @Sendable (Event) -> Bool, count: Int = 1) async {
        await wait { $0.count(where: event) >= count }
    }
}

extension Log where Event: Equatable {
    public func wait(for event: Event) async { await wait { $0.contains(event) } }
}

/// A gate that tasks wait at until a test opens it.
public struct Gate: Sendable {
    private let openings = Log<Void>()

    public init() {}

    public func open() { openings.add(()) }

    /// - Throws: `CancellationError` if the task is cancelled before the gate opens.
    public func pass() async throws {
        await openings.wait { !$0.isEmpty }
        if openings.all.isEmpty { throw CancellationError() }
    }
}
