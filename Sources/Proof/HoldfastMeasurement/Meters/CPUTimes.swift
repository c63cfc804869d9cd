import Foundation

/// The kernel's counts of CPU time, in ticks.
struct CPUTimes: Sendable {
    /// The time of each thread of this process, by its id.
    private var threads: [String: Int] = [:]
    /// The time of all CPUs of the machine, and the part of it in which they were idle.
    private var total: Int = 0
    private var idle: Int = 0
    private var cpus: Int = 0

    init() {
        for thread in (try? FileManager.default.contentsOfDirectory(atPath: "/proc/self/task")) ?? [] {
            // The fields 14 and 15 of proc_pid_stat(5). The name before them may contain spaces.
            let fields = Self.text(of: "/proc/self/task/\(thread)/stat").split(separator: ")").last?.split(
                separator: " ")
            threads[thread] = fields?.dropFirst(11).prefix(2).compactMap { Int($0) }.reduce(0, +)
        }
        let lines = Self.text(of: "/proc/stat").split(separator: "\n").filter { $0.hasPrefix("cpu") }
        let times = (lines.first ?? "").split(separator: " ").compactMap { Int($0) }
        // Later columns repeat a part of the first. The fourth and the fifth are idle time and waits for the disk.
        total = times.prefix(8).reduce(0, +)
        idle = times.dropFirst(3).prefix(2).reduce(0, +)
        cpus = lines.count - 1
    }

    static func text(of path: String) -> String {
        guard let file = FileHandle(forReadingAtPath: path) else { return "" }
        defer { try? file.close() }
        return String(decoding: (try? file.read(upToCount: 1 << 16)) ?? Data(), as: UTF8.self)
    }

    /// The shares of the time since `earlier` for which the machine's CPUs, and the busiest thread, were busy.
    func shares(since earlier: CPUTimes) -> (machine: Double, busiestThread: Double) {
        let elapsed = Double(total - earlier.total)
        guard elapsed > 0 else { return (0, 0) }
        let busiest = threads.map { $1 - (earlier.threads[$0] ?? 0) }.max() ?? 0
        return (1 - Double(idle - earlier.idle) / elapsed, min(1, Double(busiest * cpus) / elapsed))
    }
}
