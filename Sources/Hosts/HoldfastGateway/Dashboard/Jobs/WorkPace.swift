import HoldfastJobs
import HoldfastRuntime
import Synchronization

/// Counts the jobs that ended lately. It remembers what the workers reported while somebody looked at the page.
final class WorkPace: Sendable {
    private struct Sample {
        var at: Instant
        /// How many jobs each worker had ended.
        var ended: [String: Int]
    }

    private static let memory = Duration.seconds(60)
    private let samples = Mutex<[Sample]>([])
    private let runtime: any Runtime

    init(_ runtime: any Runtime) { self.runtime = runtime }

    /// - Returns: How many jobs ended in a minute, by the last minute's samples. Nil until there are two.
    func perMinute(_ workers: [JobsOverview.WorkerInfo]) -> Int? {
        let now = runtime.now
        let ended = Dictionary(workers.map { ($0.name, $0.succeeded + $0.failed) }) { first, _ in first }
        return samples.withLock { samples in
            samples.removeAll { $0.at.duration(to: now) > Self.memory }
            // Several people may look at once.
            if samples.last.map({ $0.at.duration(to: now) >= .seconds(1) }) ?? true {
                samples.append(Sample(at: now, ended: ended))
            }
            guard let first = samples.first, first.at.duration(to: now) >= .seconds(1) else { return nil }
            let count = ended.reduce(0) { $0 + max(0, $1.value - (first.ended[$1.key] ?? 0)) }
            return Int((Double(count) * 60 / first.at.duration(to: now).seconds).rounded())
        }
    }
}
