import Foundation

/// The kernel's counts of how often this process's control group, or one above it, has used up its CPU quota.
package struct CPUQuota: Sendable {
    /// By the path of each `cpu.stat` that has them.
    private var counts: [String: (periods: Int, throttled: Int)] = [:]

    init() { self.init(read: CPUTimes.text) }

    /// - Parameter read: Returns the text of a file.
    package init(read: (String) -> String) {
        for line in read("/proc/self/cgroup").split(separator: "\n") {
            let fields = line.split(separator: ":", maxSplits: 2, omittingEmptySubsequences: false)
            // Version 2 names no controllers, and version 1 has a folder for each.
            guard fields.count == 3, fields[1].isEmpty || fields[1].split(separator: ",").contains("cpu") else {
                continue
            }
            let root = fields[1].isEmpty ? "/sys/fs/cgroup" : "/sys/fs/cgroup/cpu"
            // A container may have its own group as the root, and still see the host's path.
            let names = fields[2].split(separator: "/").map(String.init)
            for depth in 0...names.count {
                let path = ([root] + names.prefix(depth) + ["cpu.stat"]).joined(separator: "/")
                let rows = read(path).split(separator: "\n").map { $0.split(separator: " ") }
                func count(_ name: Substring) -> Int? { rows.first { $0.first == name }?.last.flatMap { Int($0) } }
                if let periods = count("nr_periods"), let throttled = count("nr_throttled") {
                    counts[path] = (periods, throttled)
                }
            }
        }
    }

    /// The largest share of a quota's periods since `earlier` in which the group was stopped; 0 without a quota.
    package func throttledShare(since earlier: CPUQuota) -> Double {
        counts.compactMap { path, now -> Double? in
            guard let before = earlier.counts[path], now.periods > before.periods else { return nil }
            return Double(now.throttled - before.throttled) / Double(now.periods - before.periods)
        }.max() ?? 0
    }
}
