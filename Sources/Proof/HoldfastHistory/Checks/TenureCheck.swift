/// Checks mutual exclusion over time: two holders must not both believe that they hold the same lock, unless both are
/// readers.
///
/// A tenure lasts from the end of the acquisition until the release begins, or until the last renewal expires. The
/// guarantee requires that clocks drift only within a limit. It also requires that a holder checks its lease, which it
/// cannot do while it is paused. So overlapping tenures are not always a violation. If a test breaks these conditions
/// on purpose, overlaps are only counted.
///
/// A client that is killed during a release may have released the lock without a record. The tenure of a killed client
/// without a recorded end is therefore counted and not judged.
///
/// Each lock needs one sorted pass. Complexity: O(n log n) for n acquisitions, renewals and releases.
package enum TenureCheck {
    package static let guarantee = "tenures do not overlap"

    /// - Parameter isPromised: Whether overlaps are violations. If false, they are only counted.
    package static func judge(_ history: History, isPromised: Bool = true) -> Judgement {
        var judgement = Judgement(guarantee)
        let all = tenures(in: history)
        let deaths = deaths(in: history)
        let tenures = all.mapValues { $0.filter { !isUnclear($0, deaths) } }
        var overlaps = 0
        for (lock, tenures) in tenures.sorted(by: { $0.key < $1.key }) {
            // The one that ends last, of all and of the writers.
            var latest: Tenure?
            var latestWriter: Tenure?
            // A grant that arrives after the end of its lease, as after a pause, gives its client nothing to rely on.
            for tenure in tenures.sorted(by: { $0.from < $1.from }) where tenure.from <= tenure.to {
                let isReaders = tenure.acquisition.isReaders
                if let earlier = isReaders ? latestWriter : latest, tenure.from < earlier.to {
                    overlaps += 1
                    if isPromised {
                        let violation = Violation(
                            "\(lock): the tenures with tokens \(earlier.token) and \(tenure.token) overlap",
                            [earlier.acquisition, tenure.acquisition], in: history)
                        judgement.accuse(violation)
                    }
                }
                if latest.map({ $0.to < tenure.to }) ?? true { latest = tenure }
                if !isReaders, latestWriter.map({ $0.to < tenure.to }) ?? true { latestWriter = tenure }
            }
        }
        let count = tenures.values.reduce(0) { $0 + $1.count }
        judgement.count("tenures", count)
        if count == 0 { judgement.doubt("no tenure was recorded") }
        judgement.count("overlaps", overlaps)
        let unclear = all.values.joined().count { isUnclear($0, deaths) }
        judgement.count("tenures of killed holders, not judged", unclear)
        return judgement
    }

    private struct Tenure {
        var acquisition: HistoryOperation
        var token: Int64
        var from: Int64
        var to: Int64
        var hasSeenEnd = false

        mutating func record(_ operation: HistoryOperation) {
            switch operation.f {
            // A renewal in the background may be recorded after the release has begun.
            case HistoryFunction.renew where !hasSeenEnd: to = max(to, operation.until ?? to)
            case HistoryFunction.release:
                to = min(to, operation.invoked)
                hasSeenEnd = true
            default: break
            }
        }
    }

    /// When clients were killed, by name: each is killed once.
    private static func deaths(in history: History) -> [String: Int64] {
        var deaths: [String: Int64] = [:]
        for fault in history.faults where fault.kind == "kill" { deaths[fault.target] = fault.began }
        return deaths
    }

    private static func isUnclear(_ tenure: Tenure, _ deaths: [String: Int64]) -> Bool {
        guard !tenure.hasSeenEnd, let client = tenure.acquisition.client, let death = deaths[client] else {
            return false
        }
        return death >= tenure.from
    }

    /// A token that was issued twice, by mistake, belongs to two tenures of different holders.
    private struct Name: Hashable {
        var lock: String
        var token: Int64
        var reader: String?
        var client: String?
    }

    private static func tenures(in history: History) -> [String: [Tenure]] {
        var tenures: [Name: [Tenure]] = [:]
        for operation in history.operations where operation.outcome == .ok || operation.f == HistoryFunction.release {
            guard let token = operation.value[1].number else { continue }
            let name = Name(
                lock: operation.key, token: token, reader: operation.value[2].text, client: operation.client)
            if operation.f == HistoryFunction.acquire {
                guard let from = operation.completed, let until = operation.until else { continue }
                let tenure = Tenure(acquisition: operation, token: token, from: from, to: until)
                tenures[name, default: []].append(tenure)
            } else if let last = tenures[name]?.indices.last {
                // One holder may have got the same token twice, too: then it is the one that had begun.
                let place = tenures[name]?.lastIndex { $0.from <= operation.invoked } ?? last
                tenures[name]?[place].record(operation)
            }
        }
        return Dictionary(grouping: tenures.values.joined(), by: \.acquisition.key)
    }
}
