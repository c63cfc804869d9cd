import HoldfastHistory
import HoldfastProcess

extension HistoryValue {
    init(lastLines count: Int, of path: String) {
        let lines = String(endOfFile: path).split(whereSeparator: \.isNewline).suffix(count)
        self = .list(lines.map { .text(String($0.prefix(500))) })
    }
}

extension HistoryWriter {
    /// Records that the load or a worker has failed by itself.
    func noteCrash(of name: String, _ status: ExitStatus, log: String) {
        note(.witness, HistoryFunction.crashed, [.text(name), .text("\(status)"), HistoryValue(lastLines: 3, of: log)])
    }
}
