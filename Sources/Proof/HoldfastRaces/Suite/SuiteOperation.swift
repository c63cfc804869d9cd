/// A request, a task or a command that a test has called, as the test's process has recorded it.
struct SuiteOperation: Sendable, Decodable {
    enum Kind: String, Sendable, Decodable {
        case request
        /// A queue such as RQ or Celery may deliver it again after a crash.
        case queuedTask
        /// A management command, or a function that a scheduler calls.
        case task
        /// The example call of `holdfast verify job`.
        case job
    }

    /// An earlier call of the same endpoint in the same test.
    struct Earlier: Sendable, Codable {
        let number: Int
        let answer: String?
    }

    /// Such as `POST /orders/{id}/pay`. All calls of one endpoint or task have the same name.
    let name: String
    let kind: Kind
    let test: String
    /// Its place among the operations of its test, from 1.
    let number: Int
    /// The command line that runs only its test or its job.
    let command: String
    /// The status that a request has got in its test.
    let answer: String?
    let statements: [String]
    /// The names of its commands to Redis.
    let redisCommands: [String]
    /// Why it cannot be raced, and what to change.
    let obstacle: String?
    /// Two calls with the same value are one request. Nil if that is unknown.
    var input: String?
    /// Caller A makes this call in the race. Nil if both callers make the same one.
    var earlier: Earlier?

    /// Whether a queue delivers it again after a crash.
    var isRedelivered: Bool { earlier == nil && (kind == .queuedTask || kind == .job) }

    var isRefused: Bool { Self.isRefusal(answer) }

    /// Such as `2`, or `1+2` for two different calls.
    var numbers: String { (earlier.map { "\($0.number)+" } ?? "") + String(number) }

    /// The sentence that tells how to leave a table, a column or an effect out of the comparison.
    func acceptance(of name: String) -> String {
        "If that does no harm, give \(kind == .job ? "--ignore" : "--races-ignore") '\(name)'"
    }

    static func isRefusal(_ answer: String?) -> Bool { answer.flatMap { Int($0) } ?? 0 >= 400 }

    /// The kinds of its writes, such as "update orders".
    var writes: Set<String> {
        var writes = Set(redisCommands.filter(RedisKeys.mayWrite))
        for statement in statements {
            let names = SQLNames(statement)
            let verb = statement.drop { !$0.isLetter }.prefix(while: \.isLetter).lowercased()
            writes.formUnion(names.targets.map { "\(verb) \($0)" })
            if names.isOpaque { writes.insert("function") }
        }
        return writes
    }

    /// What it has sent, without values. Two calls with the same path have most likely run the same code.
    var path: Set<String> { Set(statements.map(WireText.signature) + redisCommands) }
}

/// A line of the application.
struct CodeSite: Sendable, Hashable, Codable {
    /// The path from the project's root.
    let file: String
    let line: Int
    let function: String
    let code: String
    /// The ``name`` of the application's innermost function, by which the baselines of 0.7.0 know a finding.
    var innermost: String?

    /// It stays the same when lines are added to the file.
    var name: String { "\(file):\(function)" }
}

/// Something that an operation has done besides its writes: a request, a mail, a job, a signal or the call of a mock.
struct SideEffect: Sendable, Hashable, Codable {
    let name: String
    let site: CodeSite?
    /// The idempotency key or the Message-ID, by which its receiver knows a repetition.
    var key: String?
    /// Its receiver and its arguments.
    var content: String?
    /// Whether even a time in its content must stay the same. A service refuses a known key with another body.
    var isExact: Bool?
    /// The path of a request.
    var path: String?
    /// Why Holdfast cannot tell whether its repetition does harm; nil if it does.
    var doubt: String?

    var title: String { name + (path ?? "") }

    var repair: String {
        let advice = "that stays the same, with the same content, and note that it is done only after it."
        if name.hasPrefix("enqueue ") || ["PUBLISH", "NOTIFY"].contains(name) {
            return "Send it before you note that it is done. If its receiver may get it twice, ignore it by name."
        }
        return "Give the effect \(name == "mail" ? "a Message-ID" : "an idempotency key") \(advice)"
    }
}

/// A version of a file that has come or gone.
struct FileChange: Sendable, Hashable, Codable {
    static let prefix: String = "files "

    /// Its `path`, `size` and `content`.
    let fields: [String: String]
    let count: Int

    /// The files with one extension form a table, because their names and folders are often random.
    var row: Outcome.Row {
        let name = fields["path"]?.split(separator: "/").last ?? ""
        let suffix = name.firstMatch(of: /.(\.[A-Za-z][A-Za-z0-9]{0,6})$/)?.1 ?? ""
        return Outcome.Row(table: "\(Self.prefix)*\(suffix)", fields: fields, count: count)
    }
}
