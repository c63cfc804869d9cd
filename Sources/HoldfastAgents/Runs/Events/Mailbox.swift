import HoldfastRuntime

/// The events that were sent to a workflow, and that no step has received. It follows from the journal.
struct Mailbox: Sendable {
    struct Event: Sendable {
        let data: JSONValue
        let arrival: WallTime
    }

    private var queues: [String: ArraySlice<Event>] = [:]

    func first(named name: String) -> Event? { queues[name]?.first }

    mutating func add(_ name: String, _ data: JSONValue, at time: WallTime) {
        queues[name, default: []].append(Event(data: data, arrival: time))
    }

    mutating func removeFirst(named name: String) {
        _ = queues[name]?.popFirst()
        if queues[name]?.isEmpty == true { queues[name] = nil }
    }

    /// The events in words, for the end of the run.
    var descriptions: [String] {
        queues.sorted { $0.key < $1.key }.flatMap { name, events in
            events.map { event in
                guard name == EventRules.message, let text = event.data.string else {
                    return "the event \(name.excerpt)"
                }
                return "the message \(text.excerpt)"
            }
        }
    }
}
