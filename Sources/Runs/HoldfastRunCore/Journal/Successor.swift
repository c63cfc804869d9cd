import HoldfastRuntime

/// The run as which a workflow continues. The script that ends its predecessor creates it.
package struct Successor: Sendable {
    /// The place of a run in its ``RunChain``.
    package struct Link: Sendable, Hashable {
        package let first: String
        /// The first run has the number 1.
        let number: Int
    }

    package struct Order: Sendable, Hashable {
        package var input: String
        /// That of the code that asks, which may have moved to another module since the chain began.
        package var kind: RunKind?
    }

    package let id: String
    private let request: RunRequest
    private let events: [Mailbox.Event]

    /// - Parameter created: That of the predecessor. If the store loses the successor, it gets the same id again, and
    ///   so its steps get the same keys.
    init(of run: String, created: WallTime, _ earlier: RunRequest, _ order: Order, _ state: StepState) {
        let link: Link = Link(first: earlier.link?.first ?? run, number: (earlier.link?.number ?? 1) + 1)
        var request: RunRequest = earlier
        (request.input, request.kind, request.link) = (order.input, order.kind, link)
        (request.delay, request.published) = (nil, state.publications.values)
        request.format = RunRequest.currentFormat
        (request.steps, request.history, request.originals, request.originalThread) = (nil, nil, [], nil)
        // The input may rest on what the predecessor has read.
        request.reads = ReadSet(state.calls.reads.detached)
        id = "\(RunNames.stem(of: link.first, salt: "\(run)@\(created.microseconds)"))-\(link.number)"
        (self.request, events) = (request, state.mailbox.events)
    }

    /// The form that ``RunChain/startLua`` reads.
    package var json: JSONValue {
        let entries: [RunEvent] =
            [.created(request)] + events.map { RunEvent(sending: $0.name, $0.data, request: $0.request, by: $0.by) }
        return [
            "id": .string(id), "stem": .string(RunNames.stem(of: id)),
            "digest": .string(RunNames.digest(request.identity.text)),
            "entries": .array(entries.map { .texts([$0.kind, $0.json.text]) }),
        ]
    }
}

extension RunEnd {
    /// The end with which a workflow's code asks for a new run.
    package init(continuingWith input: String) {
        self.init(.completed, reason: "continued")
        next = Successor.Order(input: input)
    }
}
