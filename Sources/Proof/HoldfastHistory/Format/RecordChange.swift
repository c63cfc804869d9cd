/// A write of one or more records, with the reads on which it rests: the value of ``HistoryFunction/change``.
package struct RecordChange: Sendable, Hashable {
    /// The version of a record that nobody has written.
    package static let initial: String = "initial"

    /// Different for each change. It is the new version of the written records.
    package let id: String
    /// The version of each record, as the writer had read it.
    package let reads: [String: String]
    package let writes: [String]

    package init(id: String, reads: [String: String], writes: Set<String>) {
        (self.id, self.reads, self.writes) = (id, reads, writes.sorted())
    }

    init(_ value: HistoryValue) {
        let reads: [(String, String)] = (value[1].list ?? []).map { ("\($0[0])", "\($0[1])") }
        self.init(
            id: "\(value[0])", reads: Dictionary(reads) { $1 }, writes: Set((value[2].list ?? []).map(\.description)))
    }

    package var value: HistoryValue {
        let pairs: [HistoryValue] = reads.sorted { $0.key < $1.key }.map { [.text($0.key), .text($0.value)] }
        return [.text(id), .list(pairs), .list(writes.map(HistoryValue.text))]
    }
}
