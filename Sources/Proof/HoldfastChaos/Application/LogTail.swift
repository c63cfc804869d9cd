import Foundation
import HoldfastHistory
import HoldfastProcess

extension HistoryValue {
    /// The last lines of a log. Only its end is read, because it may be long.
    init(lastLines count: Int, of path: String) {
        guard let file = FileHandle(forReadingAtPath: path) else {
            self = []
            return
        }
        defer { try? file.close() }
        let size = (try? file.seekToEnd()) ?? 0
        try? file.seek(toOffset: size - min(size, 1 << 20))
        let text = String(decoding: (try? file.readToEnd()) ?? Data(), as: UTF8.self)
        self = .list(text.split(whereSeparator: \.isNewline).suffix(count).map { .text(String($0.prefix(500))) })
    }
}

extension HistoryWriter {
    /// Records that the load or a worker has failed by itself.
    func noteCrash(of name: String, _ status: ExitStatus, log: String) {
        note(.witness, HistoryFunction.crashed, [.text(name), .text("\(status)"), HistoryValue(lastLines: 3, of: log)])
    }
}
