import Synchronization

/// The output of one attempt, or of a workflow's code. Any thread may emit, and nothing waits for the store.
package final class StreamPart: Sendable {
    /// What is passed to the writer together: first the text, then the events.
    package struct Output: Sendable {
        package var text: String = ""
        package var events: [(name: String, data: JSONValue)] = []
        /// The number of calls that have emitted it.
        package var count: Int = 0
        package var bytes: Int = 0
    }

    private struct State {
        var masks: [SecretMask]
        /// How many more calls repeat what an earlier execution has emitted.
        var replayed: Int
        /// Output waits here while its text ends with the beginning of a secret.
        var held: Output = Output()
        var isOpen: Bool = false
        var isClosed: Bool = false
    }

    /// The part of the step that the task executes.
    @TaskLocal package static var ofStep: StreamPart?

    /// The most bytes of an event's data. Longer text is split.
    package static let largestEntry: Int = 64 << 10

    /// Nil for a workflow's code, whose ``EmitLedger`` names the parts.
    private let name: String?
    package let writer: any StreamSink
    private let state: Mutex<State>

    package init(_ name: String?, _ writer: any StreamSink, replayed: Int = 0) {
        (self.name, self.writer) = (name, writer)
        state = Mutex(State(masks: writer.mask.forms.isEmpty ? [] : [writer.mask], replayed: replayed))
    }

    package func emit(text: String) { if !text.isEmpty { add(text.utf8.count) { $0.text += text } } }

    /// - Throws: `RunError.invalid` for a wrong name, or too much data.
    package func emit(_ name: String, _ data: JSONValue) throws(RunError) {
        add(try EventRules.check(name, data, limit: Self.largestEntry)) { $0.events.append((name, data)) }
    }

    /// Tells readers that an event is missing.
    package func emitGap() { writer.writeGap() }

    /// Takes back all output of this part and of those below it, also that of earlier executions.
    package func void() {
        state.withLock { state in
            guard !state.isClosed, let name else { return }
            (state.held, state.isOpen) = (Output(), false)
            writer.void(name)
        }
    }

    /// Passes on the output that was held back.
    package func release() { state.withLock { release(&$0) } }

    /// Ignores later output, such as that of a function which has outlived its attempt.
    /// - Parameter isComplete: False if the text may have been cut off within a secret.
    package func close(isComplete: Bool = true) {
        state.withLock { state in
            if isComplete { release(&state) }
            (state.held, state.isClosed) = (Output(), true)
        }
    }

    /// Masks further secrets.
    func protect(with mask: SecretMask) {
        state.withLock { state in
            if !state.masks.contains(where: { $0.forms.elementsEqual(mask.forms, by: ==) }) { state.masks.append(mask) }
        }
    }

    private func add(_ bytes: Int, _ change: (inout Output) -> Void) {
        state.withLock { state in
            if state.isClosed { return }
            guard state.replayed == 0 else { return state.replayed -= 1 }
            change(&state.held)
            state.held.count += 1
            state.held.bytes += bytes
            let mustWait: Bool = state.masks.contains { $0.mayContinue(state.held.text) }
            if !mustWait || state.held.bytes > writer.limit { return release(&state) }
            // A replay counts the calls of a workflow's code, so these cannot be split.
            if name != nil { releaseBeginning(&state) }
        }
    }

    /// Holds back only the end of the text, which may be the beginning of a secret.
    private func releaseBeginning(_ state: inout State) {
        var (beginning, end): (String, [Unicode.Scalar]) = (state.held.text, [])
        while state.masks.contains(where: { $0.mayContinue(beginning) }), let last = beginning.unicodeScalars.popLast()
        {
            end.append(last)
        }
        guard !beginning.isEmpty || !state.held.events.isEmpty else { return }
        state.held.text = beginning
        release(&state)
        let rest: String = String(String.UnicodeScalarView(end.reversed()))
        state.held = Output(text: rest, count: 1, bytes: rest.utf8.count)
    }

    private func release(_ state: inout State) {
        guard state.held.count > 0 else { return }
        var output: Output = exchange(&state.held, with: Output())
        for mask in state.masks {
            output.text = mask.masked(output.text)
            output.events = output.events.map { (mask.masked($0.name), mask.masked($0.data)) }
        }
        writer.write(output, to: name, opens: !state.isOpen)
        state.isOpen = true
    }
}

/// Writes the parts of a run's stream.
package protocol StreamSink: AnyObject, Sendable {
    var mask: SecretMask { get }
    /// The most bytes that the stream keeps.
    var limit: Int { get }

    func write(_ output: StreamPart.Output, to part: String?, opens: Bool)
    func writeGap()
    func void(_ part: String)
}

extension CallPlace {
    package var streamPart: String { "step:\(self)" }
}

extension SecretMask {
    /// Whether the text ends with the beginning of a secret.
    fileprivate func mayContinue(_ text: String) -> Bool {
        let tail: [UInt8] = Array(text.utf8.suffix(forms.first?.text.utf8.count ?? 0))
        return forms.contains { secret, _ in
            tail.indices.suffix(secret.utf8.count - 1).contains { secret.utf8.starts(with: tail[$0...]) }
        }
    }
}
