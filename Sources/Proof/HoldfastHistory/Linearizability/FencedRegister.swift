/// The sequential model of a fenced resource: a value with a fence, to which one operation at a time is applied.
/// Without tokens it is a plain register.
package struct FencedRegister: SequentialModel {
    /// What is known about the register at one moment.
    package struct State: Sendable, Hashable {
        /// The value; nil if it can be any.
        package var value: HistoryValue?
        /// The possible range of the fence; a single number if it is known.
        package var fence: ClosedRange<Int64>

        package init(value: HistoryValue = .null, fence: Int64 = 0) {
            self.value = value
            self.fence = fence...fence
        }

        private init() {
            value = nil
            fence = 0...Int64.max
        }

        /// The state when nothing is known, for a history without its beginning. Steps narrow it down.
        package static let any = State()

        /// Nil: what was read contradicts what is known.
        func reading(_ value: HistoryValue) -> State? {
            guard self.value == nil || self.value == value else { return nil }
            var state = self
            state.value = value
            return state
        }

        /// After a step with this token was let pass; nil where the fence is above it.
        func passing(_ token: Int64?) -> State? {
            guard let token else { return self }
            guard fence.lowerBound <= token else { return nil }
            var state = self
            state.fence = fence.lowerBound...min(fence.upperBound, token)
            return state
        }

        /// After a step with this token was refused; nil where the fence is not above it.
        func refusing(_ token: Int64) -> State? {
            guard token < fence.upperBound else { return nil }
            var state = self
            state.fence = max(fence.lowerBound, token + 1)...fence.upperBound
            return state
        }
    }

    package enum Step: Sendable, Hashable {
        /// A read that returned `value`.
        case read(HistoryValue, token: Int64?)
        /// A step that raised the fence and read `value`; nil if the value was not recorded.
        case raise(HistoryValue?, token: Int64)
        case write(HistoryValue, token: Int64?)
        /// A refused step. The refusal is correct only if the fence is above `token`.
        case refused(token: Int64)
    }

    package init() {}

    package func apply(_ step: Step, to state: State) -> State? {
        switch step {
        case .read(let value, let token): return state.passing(token)?.reading(value)
        case .raise(let value, let token):
            guard var after = state.passing(token) else { return nil }
            if let value {
                guard let read = after.reading(value) else { return nil }
                after = read
            }
            after.fence = token...token
            return after
        case .write(let value, let token):
            guard var after = state.passing(token) else { return nil }
            after.value = value
            if let token { after.fence = token...token }
            return after
        case .refused(let token): return state.refusing(token)
        }
    }

    /// A fence never falls.
    package func isObsolete(_ step: Step, in state: State) -> Bool {
        switch step {
        case .read(_, let token), .write(_, let token): state.passing(token) == nil
        case .raise(_, let token): state.passing(token) == nil
        case .refused: false
        }
    }

    /// The step of an operation of a history; nil when it had no effect and tells nothing.
    static func step(_ operation: HistoryOperation) -> Step? {
        let hasKey = operation.asked.list != nil
        switch (operation.f, operation.outcome) {
        case (HistoryFunction.read, .ok):
            return .read(hasKey ? operation.value[1] : operation.value, token: operation.token)
        case (HistoryFunction.raise, .ok): return operation.token.map { .raise(operation.value[1], token: $0) }
        case (HistoryFunction.raise, .info): return operation.token.map { .raise(nil, token: $0) }
        case (HistoryFunction.write, .ok), (HistoryFunction.write, .info):
            return .write(hasKey ? operation.asked[1] : operation.asked, token: operation.token)
        case (_, .fail):
            guard let token = operation.token, operation.error?.hasPrefix("stale") == true else { return nil }
            return .refused(token: token)
        default: return nil
        }
    }
}
