import HoldfastRuntime
import HoldfastTerminal
import Synchronization

/// A run under way: a block on a terminal, a line a second in a pipe.
package final class ChaosView: Sendable {
    private let view: LiveView?
    private let seconds: Int
    private let lastSecond = Mutex<Int64>(-1)
    /// Where a browser shows the run, and whether the pipe has been told.
    private let page = Mutex<(url: String, isTold: Bool)>(("", true))
    private let palette = Palette(for: .standard)

    package init(isShown: Bool, seconds: Int) {
        view = isShown ? LiveView() : nil
        self.seconds = seconds
    }

    /// A watcher cannot throw; a full disk shows when the verdict is written.
    package func show(_ snapshot: ChaosSnapshot) {
        let second = snapshot.elapsed.components.seconds
        let isNewSecond = lastSecond.withLock { last in
            defer { last = second }
            return last != second
        }
        try? view?.show(lines(snapshot), plain: isNewSecond ? plain(snapshot) : nil)
    }

    /// Tells with the next state where a browser shows the run.
    package func announce(_ url: String) { page.withLock { $0 = (url, false) } }

    package func clear() throws { try view?.clear() }

    private func plain(_ snapshot: ChaosSnapshot) -> String {
        let up = snapshot.nodes.values.count { $0 }
        let nodes = snapshot.nodes.isEmpty ? "" : ", \(up)/\(snapshot.nodes.count) nodes up"
        let news = page.withLock { page in
            defer { page.isTold = true }
            return page.isTold ? "" : "Watch it at \(page.url)\n"
        }
        return "\(news)\(snapshot.elapsed.components.seconds) s \(snapshot.phase.rawValue): "
            + "\(snapshot.applied)/\(snapshot.asked) done, \(snapshot.workers.count) workers\(nodes)"
            + (snapshot.faults.isEmpty ? "" : "; \(Self.faults(snapshot))")
            + (snapshot.latestFault.isEmpty ? "" : "; latest fault: \(snapshot.latestFault)")
    }

    private static func faults(_ snapshot: ChaosSnapshot) -> String {
        snapshot.faults.map { "\($0.title) \($0.injected)/\($0.planned)" }.joined(separator: "  ")
    }

    private func lines(_ snapshot: ChaosSnapshot) -> [String] {
        let nodes = snapshot.nodes.sorted { $0.key < $1.key }.map { name, isUp in
            isUp ? Style.green("\(name) up", palette) : Style.red("\(name) DOWN", palette)
        }
        var lines = [
            Style.bold("\(snapshot.phase.rawValue) \(snapshot.elapsed.components.seconds)/\(seconds) s", palette),
            "  done        \(snapshot.applied) of \(snapshot.asked) asked, \(snapshot.waiting) waiting",
            "  nodes       \(nodes.joined(separator: "  "))",
            "  workers     \(snapshot.workers.joined(separator: "  "))",
            "  faults      \(Self.faults(snapshot))  \(Style.yellow(snapshot.latestFault, palette))",
            "  held        \(snapshot.holders.count) locks",
        ]
        let url = page.withLock { $0.url }
        if !url.isEmpty { lines.append("  pages       \(url)") }
        for holder in snapshot.holders.prefix(8) {
            lines.append("    \(holder.lock)  token \(holder.token)  \(Style.cyan(holder.worker, palette))")
        }
        return lines
    }
}
