/// What a race does to an application, from the worst to the least.
enum Harm: String, Sendable, Codable, CaseIterable {
    case laterCallsFail = "later-calls-fail"
    case doubledData = "doubled-data"
    case wrongData = "wrong-data"
    case repeatedEffect = "repeated-effect"
    case lostEffect = "lost-effect"
    case extraSuccess = "extra-success"
    case brokenLock = "broken-lock"
    case error

    var concernsData: Bool { [.laterCallsFail, .doubledData, .wrongData].contains(self) }

    var title: String {
        switch self {
        case .laterCallsFail: "Later calls fail"
        case .doubledData: "Data is doubled"
        case .wrongData: "Data is lost or wrong"
        case .repeatedEffect: "An effect is repeated"
        case .lostEffect: "An effect is lost"
        case .extraSuccess: "Two calls succeed where only one may"
        case .brokenLock: "A lock is broken"
        case .error: "A call fails"
        }
    }
}

/// What goes wrong in a finding.
struct Cause: Sendable, Equatable {
    enum Fault: String, Sendable, Codable {
        case expiry, crash
        case lostReply = "lost-reply"

        var condition: String {
            switch self {
            case .expiry: " after a lease has expired"
            case .crash: " after a crash"
            case .lostReply: " after a lost reply"
            }
        }
    }

    var harm: Harm
    /// The table, the pattern of a Redis key, the effect, or the class of the error.
    let subject: String
    /// The file and the function that make the write or the effect, or that fail.
    let function: String
    /// Nil if the order of the commands is enough.
    var fault: Fault?
    /// All that is wrong after the run, in terms that no refactoring changes: `accounts.cents`, `rows of payments`, or
    /// an effect or an error with the tables that the call writes.
    var damage: Set<String> = []

    /// It is the same across operations, runs and edits of the code.
    var identity: [String] { [fault?.rawValue ?? ""] + damage.sorted() }

    var title: String { "\(harm.title)\(fault?.condition ?? ""): \(subject)" }

    /// A race that needs no fault happens far more often than one that does.
    func isWorse(than other: Cause) -> Bool {
        func rank(_ cause: Cause) -> (Int, Int, String, String, String) {
            let harm = Harm.allCases.firstIndex(of: cause.harm) ?? 0
            return (cause.fault == nil ? 0 : 1, harm, cause.subject, cause.function, cause.identity.joined())
        }
        return rank(self) < rank(other)
    }
}

/// One way in which an operation goes wrong in a race, or when it is repeated.
struct SuiteFinding: Sendable {
    var cause: Cause
    /// Sentences that compare the run with the serial ones.
    var detail: String
    let site: CodeSite?
    let repair: String
    let story: [RaceFinding.Line]
    let interleaving: Interleaving
    let operation: SuiteOperation

    var replay: String {
        let option = operation.kind == .job ? "--only " : "--races-replay \(operation.numbers):"
        return "\(operation.command) \(option)\(interleaving.name)"
    }
}
