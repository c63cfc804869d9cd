/// Finds the earlier equal call of a tool that guards against repetitions, see ``RepeatPolicy``.
package struct RepeatGuard: Sendable {
    package enum Twin: Sendable, Hashable {
        /// The equal call has not ended yet.
        case open
        case done(CallPlace, JSONValue)
        case uncertain(CallPlace)

        /// Nil for a call that had no effect.
        fileprivate init?(_ call: CallTable.Call, at place: CallPlace) {
            switch call.outcome {
            case nil: self = .open
            case .succeeded(let result)?: self = .done(place, result)
            case .failed?, .unknown?:
                guard call.mayHaveTakenEffect else { return nil }
                self = .uncertain(place)
            }
        }
    }

    /// The calls of one tool in the positions that have ended, by their arguments.
    private struct Index {
        var positions: Int = 0
        var twins: [JSONValue: Twin] = [:]
    }

    private var indexes: [String: Index] = [:]

    package init() {}

    package mutating func twin(of index: Int, _ order: CallOrder, in table: CallTable) -> Twin? {
        let tool: AnyTool = order.tool
        guard tool.onRepeat != .allow, table[index].stage == .ready else { return nil }
        var known: Index = indexes.removeValue(forKey: tool.name) ?? Index()
        while known.positions < table.steps.count - 1 {
            known.positions += 1
            let ended = Self.calls(of: tool, table.steps[known.positions - 1][...], step: known.positions)
            // An open call of an earlier position was dropped before it began.
            known.twins.merge(ended.filter { $0.1 != .open }) { first, _ in first }
        }
        indexes[tool.name] = known
        return known.twins[order.arguments]
            ?? Self.calls(of: tool, table.current[..<index], step: table.steps.count).first { $0.0 == order.arguments }?
            .1
    }

    /// Defaults are filled in, so that two ways of writing the same arguments are equal.
    private static func calls(of tool: AnyTool, _ calls: ArraySlice<CallTable.Call>, step: Int) -> [(JSONValue, Twin)] {
        calls.enumerated().flatMap { index, call -> [(JSONValue, Twin)] in
            guard call.wanted.tool == tool.name, let twin = Twin(call, at: CallPlace(step: step, index: index)),
                let given = call.approval.edited ?? (try? JSONValue(text: call.wanted.givenArguments))
            else { return [] }
            return [((try? tool.parameters.checked(given)) ?? given, twin)]
        }
    }
}
