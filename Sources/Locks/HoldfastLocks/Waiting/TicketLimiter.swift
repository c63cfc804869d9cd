import DequeModule
import HoldfastRedis
import HoldfastRuntime
import Synchronization

/// Limits the tickets that this process keeps in the line of one name. Tasks that each want that name and another one
/// share no ``LocalLockQueue``. If all of them renewed tickets, the nodes' work would grow with their number squared.
///
/// A task that waits here is in no line, so it only delays itself. Two tickets stay at the nodes, because a waiter
/// learns that it blocks a free name only if somebody is behind it.
final class TicketLimiter: Sendable {
    /// One task's request for a ticket.
    final class Entry: Sendable {
        fileprivate let names: [LockName]
        fileprivate let wakeUp = WakeUp()

        init(names: [LockName]) { self.names = names }
    }

    private struct State {
        var admitted = IdentityMap<Entry>()
        var tickets: [LockName: Int] = [:]
        /// A name has entries here only while it has tickets.
        var waiting: [LockName: Deque<Entry>] = [:]

        mutating func admit(_ entry: Entry) {
            admitted[ObjectIdentifier(entry)] = entry
            for name in entry.names { tickets[name, default: 0] += 1 }
        }

        mutating func admitNext(of name: LockName) -> Entry? {
            guard let entry = waiting[name]?.popFirst() else { return nil }
            if waiting[name]?.isEmpty == true { waiting[name] = nil }
            admit(entry)
            return entry
        }
    }

    private static let ticketsPerName: Int = 2
    private let state = Mutex(State())

    /// Waits until the task may store its ticket, its time is over or it is cancelled. ``leave(_:)`` must follow.
    func enter(_ entry: Entry, atMost limit: Duration?, _ strand: any Strand) async {
        let isAdmitted = state.withLock { state in
            guard let full = entry.names.first(where: { state.tickets[$0, default: 0] >= Self.ticketsPerName }) else {
                state.admit(entry)
                return true
            }
            state.waiting[full, default: []].append(entry)
            return false
        }
        if !isAdmitted { _ = await entry.wakeUp.wait(atMost: limit, strand) }
    }

    func leave(_ entry: Entry) {
        let next = state.withLock { state -> [Entry] in
            guard state.admitted[ObjectIdentifier(entry)].take() != nil else {
                for name in entry.names {
                    guard let place = state.waiting[name]?.firstIndex(where: { $0 === entry }) else { continue }
                    state.waiting[name]?.remove(at: place)
                    if state.waiting[name]?.isEmpty == true { state.waiting[name] = nil }
                }
                return []
            }
            for name in entry.names { state.tickets[name] = state.tickets[name].flatMap { $0 > 1 ? $0 - 1 : nil } }
            return entry.names.compactMap { state.admitNext(of: $0) }
        }
        for entry in next { entry.wakeUp.signal() }
    }

    /// Admits all tasks that wait for one of the entry's names. They may hold the very lock that its task waits for.
    func admitAll(behind entry: Entry) {
        let next = state.withLock { state -> [Entry] in
            var next: [Entry] = []
            for name in entry.names {
                while let entry = state.admitNext(of: name) { next.append(entry) }
            }
            return next
        }
        for entry in next { entry.wakeUp.signal() }
    }
}
