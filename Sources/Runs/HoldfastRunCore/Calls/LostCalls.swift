package import HoldfastRuntime
import HoldfastValues

/// The calls that have a mark but are missing from the journal, and the questions that they raise, as a value.
///
/// The first call with an effect after a loss needs a person, whatever its tool. After that, a call needs one as long
/// as a lost call of its tool is open. A lost call is closed by a question about a call with the same arguments, or by
/// that call's look-up.
///
/// A question records the activations that it is about. So the journal shows what was asked, and a store that forgets
/// an answer causes the question again.
package struct LostCalls: Sendable {
    private struct Attempt: Hashable {
        let activation: WallTime
        let place: CallPlace
        let attempt: Int
    }

    private struct Question {
        let place: CallPlace
        let tool: String
        let arguments: String
        let activations: [WallTime]
        var isAnswered: Bool = false
    }

    package struct Loss: Sendable, Equatable {
        package var message: String
        package let activations: [WallTime]
    }

    /// A lost call whose effect a look-up has found.
    package struct Found: Sendable, Hashable {
        let place: CallPlace
        let activations: [WallTime]
    }

    private static let opening: String = "the store has lost a part of this run, or its id was used before"
    private static let longestList: Int = 10

    private var recorded: Set<Attempt> = []
    private var questions: [Question] = []
    /// The places of the journal's calls with an effect.
    private var kept: Set<CallPlace> = []
    private var closed: [Found] = []
    private var lost: [WallTime: Set<CallMark>] = [:]

    /// - Parameter entries: The journal when the worker took the run.
    package init(_ entries: [RunEntry]) {
        var activation: WallTime?
        for entry in entries {
            switch entry.event {
            case .begun: activation = entry.at
            case .called(let place, let attempt):
                if let activation { recorded.insert(Attempt(activation: activation, place: place, attempt: attempt)) }
            case .asked(let place, let question) where !question.lostActivations.isEmpty:
                questions.append(
                    Question(
                        place: place, tool: question.tool, arguments: CallMark.digest(question.arguments),
                        activations: question.lostActivations))
            case .decided(let place, _): answered(place)
            case .lookUp(_, let event): if case .found(let found?) = event.kind { close(found) }
            default: break
            }
        }
    }

    /// Takes note of a mark of another worker.
    package mutating func add(_ mark: CallMark) {
        guard !recorded.contains(Attempt(activation: mark.activation, place: mark.place, attempt: mark.attempt)) else {
            return addKept(mark)
        }
        lost[mark.activation, default: []].insert(mark)
    }

    /// Takes note of a mark whose call the journal has.
    package mutating func addKept(_ mark: CallMark) { kept.insert(mark.place) }

    /// The last attempt of an open lost call with the tool and the arguments of this one. Nil also if another call
    /// had the same key, or if a person has decided about this one.
    package func twin(of call: CallMark) -> (mark: CallMark, found: Found)? {
        func isEqual(_ mark: CallMark) -> Bool { mark.tool == call.tool && mark.arguments == call.arguments }
        guard !lost.isEmpty, !questions.contains(where: { $0.place == call.place }) else { return nil }
        let equal: [CallMark] = lost.keys.flatMap { activation in
            open(of: activation, after: questions.filter { $0.activations.contains(activation) }).filter(isEqual)
        }
        guard let place = equal.map(\.place).min(), place == call.place || !kept.contains(place),
            lost.values.joined().allSatisfy({ $0.place != place || isEqual($0) })
        else { return nil }
        let attempts: [CallMark] = equal.filter { $0.place == place }
        let found: Found = Found(place: place, activations: Set(attempts.map(\.activation)).sorted())
        return attempts.max { $0.attempt < $1.attempt }.map { ($0, found) }
    }

    package mutating func close(_ found: Found) { closed.append(found) }

    /// The question for a person before this call is made; nil if it may begin. The caller must record the question.
    package mutating func question(before call: CallMark) -> Loss? {
        // A call comes here again only after a person has allowed it.
        answered(call.place)
        let lists: [(activation: WallTime, text: String)] = lost.keys.sorted().compactMap { activation in
            let asked: [Question] = questions.filter { $0.activations.contains(activation) }
            let open: [CallMark] = open(of: activation, after: asked)
            guard !open.isEmpty, !asked.contains(where: { $0.place == call.place }),
                open.contains(where: { $0.tool == call.tool }) || !asked.contains(where: \.isAnswered)
            else { return nil }
            let names: [String] = open.prefix(Self.longestList).map { "\($0.tool) (call \($0.place))" }
            let rest: String = open.count > names.count ? " and \(open.count - names.count) more" : ""
            let time: String = RQTime.format(activation)
            return (activation, "a worker that took it at \(time) had begun \(names.joined(separator: ", "))\(rest)")
        }
        guard !lists.isEmpty else { return nil }
        let (all, activations): (String, [WallTime]) = (lists.map(\.text).joined(separator: "; "), lists.map(\.0))
        questions.append(
            Question(place: call.place, tool: call.tool, arguments: call.arguments, activations: activations))
        return Loss(message: "\(Self.opening): \(all). This call may repeat one of them", activations: activations)
    }

    private func open(of activation: WallTime, after asked: [Question]) -> [CallMark] {
        var open: [CallMark] = (lost[activation] ?? []).sorted { ($0.place, $0.attempt) < ($1.place, $1.attempt) }
        for found in closed where found.activations.contains(activation) { open.removeAll { $0.place == found.place } }
        for question in asked where question.isAnswered {
            let same: CallMark? = open.first { $0.tool == question.tool && $0.arguments == question.arguments }
            // All attempts of a call are one intention.
            open.removeAll { $0.place == same?.place }
        }
        return open
    }

    private mutating func answered(_ place: CallPlace) {
        for index in questions.indices where questions[index].place == place { questions[index].isAnswered = true }
    }
}
