import HoldfastMeasurement
import HoldfastTerminal

/// Collects the rounds of several contestants, and shows their medians.
struct ContestTable: Sendable {
    struct Row: Sendable, Encodable {
        let name: String
        let figures: [String: Double]
    }

    private let title: String
    private let columns: [(key: String, value: String)]
    private var contestants: [(name: String, clients: Int?, rounds: [FigureSet])] = []

    /// - Parameter columns: The name of each figure to show, with its heading.
    init(_ title: String, columns: KeyValuePairs<String, String>) {
        self.title = title
        self.columns = Array(columns)
    }

    /// A table for figures that were made from a ``Throughput``.
    static func throughput(_ title: String) -> ContestTable {
        ContestTable(
            title,
            columns: [
                "clients": "callers", "per_s": "ops/s", "per_s_ratio": "ratio", "time_p50_us": "p50 us",
                "time_p50_us_ratio": "ratio", "time_p99_us": "p99 us", "time_max_us": "max us",
            ])
    }

    /// Adds one round. A contestant has a row for each number of clients.
    mutating func add(_ figures: FigureSet, of name: String, clients: Int? = nil) {
        var figures: FigureSet = figures
        figures["clients"] = clients.map(Double.init)
        if let place = contestants.firstIndex(where: { $0.name == name && $0.clients == clients }) {
            contestants[place].rounds.append(figures)
        } else {
            contestants.append((name, clients, [figures]))
        }
    }

    var medians: [Row] {
        contestants.map { name, _, rounds in
            let values: [String: [Double]] = Dictionary(
                rounds.flatMap(\.values).map { ($0.key, [$0.value]) }, uniquingKeysWith: +)
            return Row(name: name, figures: values.compactMapValues(\.median))
        }
    }

    /// Writes the table to standard output.
    func show() throws {
        var table: Table = Table([title] + columns.map(\.value), right: Set(1...columns.count))
        for row in medians {
            let cells: [String] = columns.map { row.figures[$0.key].map(BenchText.amount) ?? "-" }
            table.add(([row.name] + cells).map { Table.Cell($0) })
        }
        for line in table.lines(Palette(for: Output.standard)) + [""] { try Output.standard.line(line) }
    }
}
