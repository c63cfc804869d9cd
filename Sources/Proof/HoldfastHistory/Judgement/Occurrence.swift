/// An event that must happen at least once in a series of runs. If it never does, the faults were too weak to test
/// anything.
package enum Occurrence: String, Sendable, Hashable, Codable, CaseIterable {
    /// A lease ended while its holder was working.
    case leaseLost = "lease-lost"
    /// A fence refused a holder whose lease had ended.
    case staleWriteRefused = "stale-write-refused"
    /// An acquisition needed more than one round of messages.
    case severalRounds = "several-rounds"
    /// A lock was refused because no majority of the nodes could vote.
    case quorumLost = "quorum-lost"
    /// A lock was granted after the majority had been lost.
    case quorumRegained = "quorum-regained"
    /// A job ran again after its worker had died.
    case jobRecovered = "job-recovered"
    /// A job ran again after its program, but not its worker, had been killed.
    case programReplaced = "program-replaced"
    /// A call of an agent was not made, because its reads were stale or could not be confirmed.
    case conflict
    /// A call of an agent waited, because another run had not settled a write.
    case openWriteAwaited = "open-write-awaited"

    /// How often it happened in the history. Complexity: O(n).
    package func count(in history: History) -> Int {
        switch self {
        case .leaseLost: history.operations(HistoryFunction.release).count { $0.outcome == .fail }
        case .staleWriteRefused:
            history.witnessed(HistoryFunction.refused).count
                + history.operations.count { $0.outcome == .fail && $0.error?.hasPrefix("stale") == true }
        case .severalRounds: history.events.count { ($0.rounds ?? 1) > 1 }
        case .quorumLost: Self.refusals(in: history).count
        case .quorumRegained:
            Self.refusals(in: history).first.map { refused in
                history.operations(HistoryFunction.acquire).count {
                    $0.outcome == .ok && $0.invoked > (refused.completed ?? .max)
                }
            } ?? 0
        case .jobRecovered: JobRecovery.times(in: history).count
        case .programReplaced: Self.replacements(in: history)
        case .conflict: Self.entries(RunCheck.conflicted, in: history)
        case .openWriteAwaited: Self.entries(RunCheck.awaitedWrite, in: history)
        }
    }

    /// The beginning of a refusal's error when the majority is missing.
    package static let noMajority = "no majority"

    private static func entries(_ kind: String, in history: History) -> Int {
        history.witnessed(HistoryFunction.entry).count { $0.value[2].text == kind }
    }

    /// Executions that a worker saw end by SIGKILL and that were followed by another of the same job.
    private static func replacements(in history: History) -> Int {
        let runs = Dictionary(grouping: history.operations(HistoryFunction.run), by: \.key)
        return runs.values.reduce(0) { count, runs in
            count
                + runs.dropLast().count {
                    $0.error?.hasPrefix("failed: ") == true && $0.error?.contains("SIGKILL") == true
                }
        }
    }

    private static func refusals(in history: History) -> [HistoryOperation] {
        history.operations(HistoryFunction.acquire).filter {
            $0.outcome == .fail && $0.error?.hasPrefix(noMajority) == true
        }
    }
}
