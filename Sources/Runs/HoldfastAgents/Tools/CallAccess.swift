package import HoldfastLocks
import HoldfastValues
import Synchronization

/// The locks and the findings of one attempt of a call. The run's executor and the tool both have this object.
package final class CallAccess: CallLocking {
    struct Findings: Sendable {
        /// The lease under which the tool's body runs.
        var lease: Lease?
        /// The locks of a call that has no check.
        var taken: KeptLease?
        var hasEntered: Bool = false
        /// Those of the names that a pure call reads, from before it began.
        var versions: [LockName: NameVersion] = [:]
        var clock: ReadClock?
        var tag: EntityTag?
        var isAbsent: Bool = false
        var isOutage: Bool = false
        /// Stands for the result or the error when a read is compared with its repetition.
        var compared: JSONValue?
        /// Nil if the caller has learnt nothing from the attempt.
        var sighting: Sighting?
        /// The tags of each read on which a write rests, and the tags that the tool has reported.
        var expected: [[String: String]] = []
        var reported: [String: String] = [:]
        /// The tagged reads that the run has just got from its thread or its parent.
        var inherited: [NameRead] = []
        /// The conflict as the tool has thrown it, and as the engine has understood it.
        var refusal: ToolError?
        var conflict: Conflict?
        /// Whether the tool has got what it may ask for; see ``ToolError/asksAgain``.
        var isAgain: Bool = false
        /// Whether it has asked for a turn that no other run had or wanted.
        var hasNoRival = false
        /// For how long its transaction has held the commit lock of a database alone.
        var commitLock: (database: String, held: Duration)?
        /// The reads that a transaction repeats, and whether they have all passed just before it.
        var strictRule: StrictRule?
        var isVerified: Bool = false
        /// Set if the transaction was told not to commit. It has the names of the reads that have changed.
        var changed: Set<String>?
        /// The names of the reads that the transaction has found too slow to repeat.
        var slow: Set<String> = []
        /// Why strict reads have kept the attempt from having any effect.
        var verdict: StrictRule.Verdict = .passes
        /// Whether the attempt was put off, because the database of its reads does not answer.
        var lacksDatabase: Bool = false
        /// For the programmer: why the check may not cover what they have meant it to.
        var warning: String?
    }

    let tool: String
    /// The worker's lock nodes.
    let nodes: LockCluster?
    /// Whether a journal keeps what the call reads.
    let isDurable: Bool
    /// The locks that the executor has taken for the call.
    let kept: KeptLease?
    /// Whether the call repeats a read before or after a write.
    package let isRecheck: Bool
    /// The tags that came with the reads of the names that the call writes, oldest first.
    package let expectedTags: [EntityTag]
    /// Whether the call writes a name that its model has not read, although it has a tool for that.
    package let isUnread: Bool
    /// Whether the call has passed a check against reads of its declared names.
    package let restsOnReads: Bool
    let usesTags: Bool
    let findings: Mutex<Findings> = Mutex(Findings())

    init(
        tool: String, nodes: LockCluster? = nil, isDurable: Bool = false, kept: KeptLease? = nil,
        expectedTags: [EntityTag] = [], isUnread: Bool = false, restsOnReads: Bool = false, usesTags: Bool = false
    ) {
        self.isUnread = isUnread
        self.restsOnReads = restsOnReads
        self.usesTags = usesTags
        (self.tool, self.nodes, self.isDurable, self.kept) = (tool, nodes, isDurable, kept)
        (self.expectedTags, isRecheck) = (expectedTags, false)
    }

    /// For a read that is repeated for a write, and takes no locks itself.
    /// - Parameter lease: That of the write, if it has one yet.
    init(rechecking tool: String, under lease: Lease?) {
        isUnread = false
        restsOnReads = false
        usesTags = true
        (self.tool, nodes, isDurable, kept, expectedTags, isRecheck) = (tool, nil, false, nil, [], true)
        findings.withLock { ($0.lease, $0.hasEntered) = (lease, true) }
    }

    package func report(_ tag: EntityTag) { findings.withLock { $0.tag = tag } }

    /// The call fails because the thing does not exist. That replaces an earlier read like any result.
    package func reportAbsence() { findings.withLock { $0.isAbsent = true } }

    /// The call's failure says nothing about the data.
    package func reportOutage() { findings.withLock { $0.isOutage = true } }

    /// The result or the error has parts that differ in each call, and this value has not.
    package func report(compared value: JSONValue) { findings.withLock { $0.compared = value } }

    package var warning: String? { findings.withLock { $0.warning } }

    package var isAgain: Bool { findings.withLock { $0.isAgain } }

    package var hasNoRival: Bool { findings.withLock { $0.hasNoRival } }

    /// See ``CommitLockLog``.
    package func report(commitLockOf database: String, held: Duration) {
        findings.withLock { $0.commitLock = (database, held) }
    }

    package var token: FencingToken? { findings.withLock { $0.lease?.token } }

    package func call(
        _ tool: AnyTool, _ arguments: JSONValue, _ context: ToolContext, body: @escaping AnyTool.Body
    ) async throws -> JSONValue {
        try await tool.withLocks(arguments, context, body)
    }
}

extension ToolContext {
    package var access: CallAccess? {
        get { locking as? CallAccess }
        set { locking = newValue }
    }

    /// The locks that the call holds.
    package var lease: Lease? { access?.findings.withLock { $0.lease } }

    /// The locks of a durable call, for a body whose work may go on after it has returned.
    package var keptLease: KeptLease? { access?.kept ?? access?.findings.withLock { $0.taken } }
}

extension Sighting {
    /// Nil after an outage or a refusal of Holdfast itself, from which the caller learns nothing.
    init?(_ result: Result<JSONValue, any Error>, _ found: CallAccess.Findings, comparing recheck: Recheck?) {
        switch result {
        case .success(let value):
            self.init(digest: (recheck ?? .wholeResult).digest(of: found.compared ?? value), tag: found.tag)
        case .failure where found.isAbsent: self.init(digest: Self.absence, tag: found.tag)
        case .failure(let error):
            guard found.hasEntered, !found.isOutage, found.compared != nil || Self.isAnswer(error) else { return nil }
            let compared: JSONValue = ["error": found.compared ?? .string("\(error)")]
            self.init(digest: Recheck.wholeResult.digest(of: compared), isError: true)
        }
    }

    private static func isAnswer(_ error: any Error) -> Bool {
        if let error = error as? ToolError { return error.outcome == .notApplied }
        return !(error is ToolWait || error is RetryRequest || error is CancellationError)
    }
}
