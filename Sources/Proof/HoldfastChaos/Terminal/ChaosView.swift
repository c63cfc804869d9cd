import HoldfastTerminal
import Synchronization

/// A run under way: a block on a terminal, and a short line now and then in a pipe.
package final class ChaosView: Sendable {
    private let view: LiveView?
    private let seconds: Int
    /// The phase and the period of the last line in a pipe.
    private let told: Mutex<(phase: ChaosSnapshot.Phase?, period: Int64)> = Mutex((nil, 0))
    /// Where a browser shows the run, and whether the pipe has been told.
    private let page = Mutex<(url: String, isTold: Bool)>(("", true))
    private let palette = Palette(for: .standard)

    package init(isShown: Bool, seconds: Int) {
        view = isShown ? LiveView() : nil
        self.seconds = seconds
    }

    /// A watcher cannot throw; a full disk shows when the verdict is written.
    package func show(_ snapshot: ChaosSnapshot) {
        let period: Int64 = snapshot.elapsed.components.seconds / Int64(max(10, seconds / 20))
        let isNews: Bool = told.withLock { told in
            defer { told = (snapshot.phase, period) }
            return told != (snapshot.phase, period)
        }
        try? view?.show(lines(snapshot), plain: isNews || page.withLock({ !$0.isTold }) ? plain(snapshot) : nil)
    }

    /// Tells with the next state where a browser shows the run.
    package func announce(_ url: String) { page.withLock { $0 = (url, false) } }

    package func clear() throws { try view?.clear() }

    private func plain(_ snapshot: ChaosSnapshot) -> String {
        let news = page.withLock { page in
            defer { page.isTold = true }
            return page.isTold ? "" : "Watch it at \(page.url)\n"
        }
        let head: String = "\(news)\(snapshot.elapsed.components.seconds) s \(snapshot.phase.rawValue)"
        if snapshot.phase == .starting { return head }
        if snapshot.phase == .searching { return "\(head): \(snapshot.applied)/\(snapshot.asked) scenes" }
        let (injected, planned): (Int, Int) = snapshot.faults.reduce((0, 0)) { ($0.0 + $1.injected, $0.1 + $1.planned) }
        return "\(head): \(snapshot.applied)/\(snapshot.asked) done, \(injected)/\(planned) faults"
            + Self.places(snapshot)
    }

    private static func places(_ snapshot: ChaosSnapshot) -> String {
        snapshot.openPlaces == 0 ? "" : ", \(snapshot.openPlaces.counted("place")) to test"
    }

    private static func faults(_ snapshot: ChaosSnapshot) -> String {
        snapshot.faults.map { "\($0.title) \($0.injected)/\($0.planned)" }.joined(separator: "  ")
    }

    private func lines(_ snapshot: ChaosSnapshot) -> [String] {
        if snapshot.phase == .searching {
            return [
                Style.bold("searching \(snapshot.elapsed.components.seconds) s", palette),
                "  scenes      \(snapshot.applied) of \(snapshot.asked)",
            ]
        }
        let nodes = snapshot.nodes.sorted { $0.key < $1.key }.map { name, isUp in
            isUp ? Style.green("\(name) up", palette) : Style.red("\(name) DOWN", palette)
        }
        var lines = [
            Style.bold("\(snapshot.phase.rawValue) \(snapshot.elapsed.components.seconds)/\(seconds) s", palette),
            "  done        \(snapshot.applied) of \(snapshot.asked) asked, \(snapshot.waiting) waiting"
                + Self.places(snapshot),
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
