import HoldfastRuntime
public import HoldfastAgents
public import HoldfastWorkflows
import Synchronization

/// Declares steps and tools that are transactions in your PostgreSQL database.
///
/// A write commits once, and only if every read of its author would still give the same result. Those reads are also
/// checked before each other effect of that author, such as a mail.
///
///     let shop = try Database(url: url, runs: holdfast.runs)
///     let stock = shop.read("stock") { (db, item: Item) in
///         try await db.first("SELECT count FROM stock WHERE item = \(item.name)", as: Int.self) ?? 0
///     }
public final class Database: Sendable {
    /// Runs at the beginning of each transaction of a step, to set a tenant or a role with `set_config(…, true)`.
    public typealias Setup = @Sendable (Transaction) async throws -> Void
    typealias Function = @Sendable (Transaction, JSONValue) async throws -> JSONValue

    /// The SQL that creates or updates the schema `holdfast`, for your migrations. Python uses the same.
    public static let schema = String(decoding: PackageResources.holdfast_sql, as: UTF8.self)

    let connections: Connections
    let reads: StrictReads
    private let committedRuns: CommittedRuns
    private let knownStoreID = Mutex<String?>(nil)

    /// - Parameter runs: The runs of the store with which this database works. While the database exists, their
    ///   `cancel`, `send` and handles also find a run that is committed and not yet relayed.
    public init(driver: some SQLDriver, runs: AgentRuns, setup: Setup? = nil) {
        connections = Connections(driver: driver, runs: runs, setup: setup)
        reads = StrictReads(connections)
        committedRuns = CommittedRuns(connections)
        AgentRuns.register(committedRuns)
    }

    /// Uses libpq, and connects when the database is first needed.
    public convenience init(url: String, runs: AgentRuns, setup: Setup? = nil) throws(SQLError) {
        self.init(driver: try LibPQDriver(url: url), runs: runs, setup: setup)
    }

    /// Loads ``schema``. Doing that again, or on several servers at once, changes nothing.
    public func install() async throws {
        try await connections.open(.writing(.readCommitted)) { _ = try await $0.run(SQL(unescaped: Self.schema)) }
    }

    /// Makes a plain transaction, such as that of a request's handler which starts a run. It has no idempotency key, is
    /// checked against no reads, and is not repeated. It commits unless `body` throws.
    public func transaction<Value: Sendable>(_ body: (Transaction) async throws -> Value) async throws -> Value {
        defer { EffectTrace.pass("a transaction of PostgreSQL") }
        return try await connections.open(.writing(nil)) { link in
            let (result, findings): (Result<Value, any Error>, Transaction.Findings) = await link.transaction().call(
                body)
            let value: Value = try result.get()
            // If the body has caught an error that ended the transaction, COMMIT would roll back without a word.
            if !findings.errors.isEmpty { try await link.run("SELECT 1") }
            return value
        }
    }

    /// Declares a pure step that reads in one snapshot. Its author's later effects happen only if it is still true.
    ///
    /// - Parameters:
    ///   - name: The name in the journal, and the name that a model sees.
    ///   - description: Tells a model what the tool does.
    ///   - compare: The fields of the result that count when the read is repeated, such as `status` or
    ///     `customer.limit`; all by default. In an array they are the fields of each element.
    ///   - timeLimit: Another attempt begins after this time.
    ///   - function: It is called again for each check. An error that it throws counts as its result.
    /// - Precondition: This database has no other read with this name.
    public func read<Input, Output>(
        _ name: String, description: String = "", compare: [String] = [], timeLimit: Duration = .seconds(60),
        _ function: @escaping @Sendable (Transaction, Input) async throws -> Output
    ) -> TransactionTool<Input, Output> {
        read(name, description: description, compare: compare, browsing: false, timeLimit: timeLimit, function)
    }

    /// Declares a read that may be one that only browses, such as a list, a search or a report.
    ///
    /// - Parameter browsing: Whether the read counts only for the writes that name it in `mustRead`.
    public func read<Input, Output>(
        _ name: String, description: String = "", compare: [String] = [], browsing: Bool,
        timeLimit: Duration = .seconds(60), _ function: @escaping @Sendable (Transaction, Input) async throws -> Output
    ) -> TransactionTool<Input, Output> {
        let reader = Reader(function: Self.erased(function), compared: compare, isBrowsing: browsing)
        let isNew: Bool = reads.add(reader, named: name)
        precondition(isNew, "this database has two reads named \(name)")
        return TransactionTool(name, description: description, effect: .pure, timeLimit: timeLimit) { [reads] in
            try await reads.read(reader, named: name, $0, step: $1)
        }
    }

    /// Declares a step that commits once, and only if its author's reads are still true.
    ///
    /// - Parameters:
    ///   - name: The name in the journal, and the name that a model sees.
    ///   - description: Tells a model what the tool does.
    ///   - approval: Which calls need a person's permission. The reads are checked before and after the question.
    ///   - mustRead: The reads that the author must have made, with the write's values for the fields that they share.
    ///   - isolation: By default `serializable`, or the connection's own level for a function that takes locks.
    ///   - timeLimit: Another attempt begins after this time.
    ///   - undo: Takes a call back. It is usually another write with the same input, as in `ToolUndo(takeBack)`.
    ///   - function: It may be called several times before one call commits, so it must have no other effect. An error
    ///     that it throws rolls the transaction back, and refuses the call.
    public func write<Input, Output>(
        _ name: String, description: String = "", approval: ToolApproval = .never, mustRead: [any Tool] = [],
        isolation: Isolation? = nil, timeLimit: Duration = .seconds(60), undo: ToolUndo? = nil,
        _ function: @escaping @Sendable (Transaction, Input) async throws -> Output
    ) -> TransactionTool<Input, Output> {
        let writer = Writer(name: name, isolation: isolation) { [erased = Self.erased(function)] transaction, input in
            guard let step = transaction.step else { return try await erased(transaction, input) }
            return try await step.keepingError { try await erased(transaction, input) }
        }
        var tool = TransactionTool<Input, Output>(
            name, description: description, effect: .idempotent, timeLimit: timeLimit
        ) { [self] input, step in
            try await Write(writer, input, step: step, store: try await storeID(), in: self).perform()
        }
        tool.approval = approval
        tool.undo = undo
        tool.sharedNames.requiredReaders = mustRead.map(\.name)
        return tool
    }

    /// Declares a write without a result.
    @_disfavoredOverload
    public func write<Input>(
        _ name: String, description: String = "", approval: ToolApproval = .never, mustRead: [any Tool] = [],
        isolation: Isolation? = nil, timeLimit: Duration = .seconds(60), undo: ToolUndo? = nil,
        _ function: @escaping @Sendable (Transaction, Input) async throws -> Void
    ) -> TransactionTool<Input, NoResult> {
        write(
            name, description: description, approval: approval, mustRead: mustRead, isolation: isolation,
            timeLimit: timeLimit, undo: undo
        ) { (transaction, input: Input) -> NoResult in
            try await function(transaction, input)
            return NoResult()
        }
    }

    private func storeID() async throws(RunError) -> String {
        if let known = knownStoreID.withLock({ $0 }) { return known }
        let id: String = try await connections.runs.store.first.storeID()
        knownStoreID.withLock { $0 = id }
        return id
    }

    private static func erased<Input: Codable & Sendable, Output: Codable & Sendable>(
        _ function: @escaping @Sendable (Transaction, Input) async throws -> Output
    ) -> Function {
        { transaction, input in try JSONValue(recording: try await function(transaction, try input.restored())) }
    }
}
