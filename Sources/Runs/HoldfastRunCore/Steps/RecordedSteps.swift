/// The recorded steps that the code has not asked for yet in this execution. It finds the one that a request means.
package struct RecordedSteps: Sendable {
    /// The values that make two steps the same.
    package enum Identity: Hashable {
        case key(name: String, String)
        case identity(name: String, String)
        case arguments(name: String, String)
        case name(String)

        package init(_ call: ToolCall) {
            if call.id == StepOrder.anyArguments {
                self = .name(call.tool)
            } else if !call.id.isEmpty {
                self = .key(name: call.tool, call.id)
            } else {
                self =
                    call.identity.map { .identity(name: call.tool, $0) } ?? .arguments(name: call.tool, call.arguments)
            }
        }

        package var isKey: Bool { if case .key = self { true } else { false } }
    }

    package struct Step: Sendable {
        let place: CallPlace
        let call: CallTable.Call
    }

    /// Equal steps in the order in which they were asked for.
    private var steps: [Identity: ArraySlice<Step>] = [:]
    /// The identities of the waits without a key, in their order. A replay does not know their ends.
    private var waits: [Identity: ArraySlice<Identity>] = [:]
    package private(set) var count: Int = 0

    /// The step with the lowest place.
    var first: Step? { steps.values.compactMap(\.first).min { $0.place < $1.place } }

    mutating func add(_ call: CallTable.Call, at place: CallPlace) {
        steps[Identity(call.wanted), default: []].append(Step(place: place, call: call))
        if call.wanted.id.isEmpty, call.wanted.isWait {
            waits[call.wanted.ignoringArguments, default: []].append(Identity(call.wanted))
        }
        count += 1
    }

    /// Forgets the steps of the first positions.
    mutating func remove(positions: Int) {
        steps = steps.mapValues { $0.drop { $0.place.step <= positions } }
        count = steps.values.reduce(0) { $0 + $1.count }
    }

    /// Takes the first wait that has this name and no key, whenever it ends.
    mutating func take(wait wanted: ToolCall) -> Step? {
        while let identity = waits[wanted.ignoringArguments]?.popFirst() {
            guard let step = steps[identity]?.popFirst() else { continue }
            count -= 1
            return step
        }
        return nil
    }

    /// Takes a kept step of a fork. Its identity is a digest that covers the original's id, so the arguments decide.
    mutating func take(copyOf wanted: ToolCall) -> Step? {
        let isSame: (Step) -> Bool = { step in
            let recorded: ToolCall = step.call.wanted
            return recorded.tool == wanted.tool && recorded.id == wanted.id
                && (Identity(wanted).isKey || recorded.arguments == wanted.arguments)
        }
        guard let step = steps.values.compactMap(\.first).filter(isSame).min(by: { $0.place < $1.place }) else {
            return nil
        }
        count -= 1
        return steps[Identity(step.call.wanted)]?.popFirst()
    }

    /// Takes the first step that has one of the two forms.
    mutating func take(_ wanted: ToolCall, or earlier: ToolCall?) -> Step? {
        guard let earlier, let old = firstPlace(of: earlier) else { return take(wanted) }
        return take(firstPlace(of: wanted).map { $0 < old } == true ? wanted : earlier)
    }

    private func firstPlace(of call: ToolCall) -> CallPlace? {
        [Identity(call), .arguments(name: call.tool, call.arguments)].compactMap { steps[$0]?.first?.place }.min()
    }

    mutating func take(_ wanted: ToolCall) -> Step? {
        var identity: Identity = Identity(wanted)
        if case .identity = identity {
            // An earlier release has recorded only the arguments.
            let earlier: Identity = .arguments(name: wanted.tool, wanted.arguments)
            if let old = steps[earlier]?.first, steps[identity]?.first.map({ old.place < $0.place }) ?? true {
                identity = earlier
            }
        }
        guard let first = steps[identity]?.first else { return nil }
        count -= 1
        // Branches that began together may ask in another order now. Their pauses differ only in their lengths.
        // A step that only records a value names its branch, which may also have begun at another time.
        if case .name = identity, first.call.wanted.identity != wanted.identity,
            let index = steps[identity]?.prefix(while: { wanted.recordsValue || $0.isOfSameBatch(as: first) })
                .firstIndex(where: { $0.call.wanted.identity == wanted.identity })
        {
            return steps[identity]?.remove(at: index)
        }
        return steps[identity]?.popFirst()
    }
}

extension RecordedSteps.Step {
    fileprivate func isOfSameBatch(as other: Self) -> Bool {
        place.step == other.place.step && call.batch == other.call.batch
    }
}

extension ToolCall {
    fileprivate var isWait: Bool { arguments.hasPrefix(#"{"until":"#) || !awaitedEvents.isEmpty }

    fileprivate var ignoringArguments: RecordedSteps.Identity { .identity(name: tool, identity ?? "") }

    /// Holds among the steps that are known by their names. A pause has its end as an argument.
    fileprivate var recordsValue: Bool { arguments == "{}" && awaitedEvents.isEmpty }
}
