import Foundation
import HoldfastProcess

extension ChildProcess {
    /// Sends a signal to the child's group, and to descendants that have left it, as `timeout` and `setsid` do.
    /// A worker that survived the kill would make the test meaningless.
    func signalTree(_ signal: Signal) {
        // A stopped group starts no further process while the others are looked for.
        guard killGroup(.stop) else { return }
        let names: [String] = (try? FileManager.default.contentsOfDirectory(atPath: "/proc")) ?? []
        let all: [(pid: Int32, stat: ProcessStat)] = names.compactMap { Int32($0) }.compactMap { pid in
            ProcessStat(pid: pid).map { (pid, $0) }
        }
        var parents: Set<Int32> = Set(all.filter { $0.stat.group == pid }.map(\.pid))
        var strays: [ProcessIdentity] = []
        while !parents.isEmpty {
            let children = all.filter { parents.contains($0.stat.parent) && $0.stat.group != pid }
            for child in children {
                if let stray = ProcessIdentity(pid: child.pid), stray.startTicks == child.stat.startTicks {
                    strays.append(stray)
                }
            }
            parents = Set(children.map(\.pid))
        }
        for stray in strays { stray.signal(signal) }
        killGroup(signal)
    }
}
