/// The run's reads when a call was asked for. Other branches may have read more since.
struct CallBasis: Sendable, Hashable {
    fileprivate let reads: ReadSet
    /// The changes of the ``BasisLog`` that came while the call was open. The last range has no end while it is.
    fileprivate var spans: [Range<Int>]
}

/// The writes and checks that bring the reads of open calls up to date.
///
/// A position may have thousands of open calls. So a change is only noted here, and a call gets the changes of its own
/// names when it asks for its reads.
struct BasisLog: Sendable {
    private var changes: [@Sendable (inout ReadSet) -> Void] = []
    /// For each key of a ``ReadSet``, the changes that may alter its reads, oldest first.
    private var changesByKey: [String: [Int]] = [:]

    func basis(_ reads: ReadSet) -> CallBasis { CallBasis(reads: reads, spans: [changes.count..<Int.max]) }

    /// A call that has failed may be made again. It then knows nothing of what has happened in between.
    func pause(_ basis: inout CallBasis?) {
        guard let span = basis?.spans.popLast() else { return }
        basis?.spans.append(span.lowerBound..<min(span.upperBound, changes.count))
    }

    func resume(_ basis: inout CallBasis?) {
        if basis?.spans.last?.upperBound != .max { basis?.spans.append(changes.count..<Int.max) }
    }

    mutating func add(to keys: [String], _ change: @escaping @Sendable (inout ReadSet) -> Void) {
        if keys.isEmpty { return }
        for key in keys { changesByKey[key, default: []].append(changes.count) }
        changes.append(change)
    }

    /// - Returns: reads that are up to date only for these names.
    func reads(of basis: CallBasis, for names: [String]) -> ReadSet {
        let first = basis.spans[0].lowerBound
        let later = names.flatMap(ReadSet.keys(of:)).flatMap { key in
            (changesByKey[key] ?? []).reversed().prefix { $0 >= first }
        }
        var reads = basis.reads
        for number in Set(later).sorted() where basis.spans.contains(where: { $0.contains(number) }) {
            changes[number](&reads)
        }
        return reads
    }
}

extension CallObservation {
    /// The keys whose reads the call's check has found or confirmed.
    var checkedKeys: [String] { Array(inherited.keys) + confirmed.keys + (recalled.isEmpty ? [] : [ReadSet.tagKey]) }

    /// The keys whose reads the call's write brings up to date. A list is among them only if it was repeated.
    var writtenKeys: [String] {
        let tagged = writtenTags.isEmpty ? [] : [ReadSet.tagKey]
        guard let write else { return tagged }
        let lists = write.before.keys.flatMap { ReadSet.keys(of: $0).dropFirst() }
        return tagged + write.before.keys + lists.filter { list in write.digests.keys.contains { $0.hasSuffix(list) } }
    }
}
