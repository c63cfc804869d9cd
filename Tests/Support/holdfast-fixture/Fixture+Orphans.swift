import Foundation
import HoldfastProcess
import HoldfastRuntime

extension Fixture {
    /// As the first process of a container: has orphans and children of its own, which end at the same time.
    static func collectOrphans() async throws {
        guard let collector = try OrphanCollector() else { return print("orphans go elsewhere") }
        let own = try await withThrowingTaskGroup(of: ExitStatus.self) { group in
            for _ in 0..<50 {
                group.addTask {
                    // The shell leaves a child of its child behind, and says its number.
                    var command = Command("sh", ["-c", "(sh -c 'echo $$' &); exit 7"])
                    command.output = .pipe
                    let child = try await ChildProcess.start(command)
                    let written = String(decoding: try await child.output?.readAll() ?? [], as: UTF8.self)
                    guard let orphan = Int32(written.dropLast()) else { exit(1) }
                    // A zombie has an entry until it is collected.
                    while ProcessStat(pid: orphan) != nil { try await LiveRuntime().sleep(for: .milliseconds(1)) }
                    return await child.wait()
                }
            }
            var own: [ExitStatus] = []
            for try await status in group { own.append(status) }
            return own
        }
        withExtendedLifetime(collector) {}
        print("\(own.count { $0 == .exited(7) }) children of its own, no orphan left")
    }
}
