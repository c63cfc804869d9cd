import HoldfastCrypto
import HoldfastRuntime

/// A run with what people find it by.
public struct ListedRun: Sendable, Hashable, Codable {
    public let info: RunInfo
    /// The beginning of the input.
    public private(set) var task: String
    public let labels: [String: String]
    /// The person or token that started the run, or its first parent. Nil if that was not recorded.
    public let startedBy: String?
    /// The cost of the run and of the runs below it. Nil if the agent has no price.
    public let cost: Double?
    /// The beginning of the reason, for a run that failed or reached a limit.
    public private(set) var reason: String?
    /// The number of things that the run has left unfinished. Nil if there are none, or if the list is not of `find`.
    public package(set) var unfinished: Int?
    /// True if the run has failed for one of its refusals, which is no fault.
    package let isRefused: Bool?
    /// Where the exception was raised with which the run failed.
    private(set) var raisedAt: String?
    /// See ``RunFilter/failure``.
    package let failure: String?
    /// See ``RunFilter/terms``.
    package let terms: Set<String>
    /// The encrypted forms of ``task``, and of ``reason`` with ``raisedAt``, until they are ``opened(with:)``.
    private var sealedTask: String?
    private var sealedFailure: String?

    /// - Parameters:
    ///   - entry: See ``RunIndexScript``.
    ///   - below: What the runs below it have used.
    init(_ record: RunRecord, entry: JSONValue, below: RunBudget?) {
        info = RunInfo(record)
        task = entry["task"]?.string ?? ""
        labels = (entry["labels"]?.object ?? [:]).compactMapValues(\.string)
        startedBy = entry["by"]?.string
        reason = entry["reason"]?.string
        raisedAt = entry["place"]?.string
        isRefused = entry["refused"]?.bool
        sealedTask = entry["sealedTask"]?.string
        sealedFailure = entry["sealedFailure"]?.string
        let price: ModelPrice? = entry["price"].map {
            ModelPrice(input: $0["input"]?.double ?? 0, output: $0["output"]?.double ?? 0)
        }
        let costs: [Double] = [record.summary["used"]?["cost"]?.double, below?.cost].compactMap(\.self)
        cost = costs.isEmpty ? price?.cost(of: record.usage) : costs.reduce(0, +)
        let listed: [String] = (entry["terms"]?.array ?? []).compactMap(\.string)
        failure = entry["failure"]?.string
        terms = Set(listed + ["id:\(record.run)"] + (failure.map { ["failure:\($0)"] } ?? []))
    }

    /// The run with its texts in clear. One that was changed in the store must not hide the others of a list.
    package func opened(with cipher: StoreCipher) throws(RunError) -> ListedRun {
        func texts(_ sealed: String) throws(RunError) -> [String] {
            let clear: [UInt8]
            do { clear = try cipher.open(Array(sealed.utf8), for: .preview(of: info.id), as: .text) } catch {
                guard case .damaged(let reason) = error else { throw error }
                return ["(\(reason))"]
            }
            return (try? JSONValue(bytes: clear))?.array?.compactMap(\.string) ?? []
        }
        var run: ListedRun = self
        if let sealed = run.sealedTask.take() { run.task = try texts(sealed).first ?? "" }
        if let sealed = run.sealedFailure.take() {
            let parts: [String] = try texts(sealed)
            run.reason = parts.first
            run.raisedAt = parts.dropFirst().first
        }
        return run
    }

    /// The values of the run's context, such as the customer.
    public var context: [String: String] {
        let pairs: [[Substring.SubSequence]] = terms.filter { $0.hasPrefix("context:") }.map {
            $0.dropFirst(8).split(separator: "=", maxSplits: 1)
        }
        return Dictionary(pairs.filter { $0.count == 2 }.map { (String($0[0]), String($0[1])) }) { $1 }
    }

    /// Compares bytes, as the index does. Swift takes different spellings of a letter as equal.
    func has(_ term: String) -> Bool {
        terms.firstIndex(of: term).map { terms[$0].utf8.elementsEqual(term.utf8) } ?? false
    }

    package var place: IndexPlace { IndexPlace(score: info.updated.microseconds / 1000, id: info.id) }
}

/// A part of a list of runs.
public struct RunPage: Sendable, Hashable, Codable {
    /// Those that changed last come first.
    public var runs: [ListedRun]
    /// Where the next page begins. Nil on the last page. A page before it may be short, or even empty.
    public var next: String?
    /// The matches on all pages. Nil for a filter with several conditions, which no index counts.
    public var count: Int?

    package static let empty: RunPage = RunPage(runs: [], next: nil, count: 0)
}
