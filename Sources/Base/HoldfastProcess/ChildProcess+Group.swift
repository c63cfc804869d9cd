import Glibc
public import HoldfastRuntime

extension ChildProcess {
    /// Asks all processes of the child's group to end, and kills the remaining ones after `grace`. Returns when the
    /// child has ended and no process of its group is running. If a process other than the child cannot be killed, the
    /// method gives up after another second. Stopped processes are resumed, so that they can end. Cancelling the caller
    /// has no effect, because this is clean-up.
    ///
    /// - Precondition: `Command.keepsGroup`. Without it, the group's number could be reused as soon as the child has
    ///   ended.
    @discardableResult
    public func terminateGroup(grace: Duration, runtime: any Runtime = LiveRuntime()) async -> ExitStatus {
        precondition(command.keepsGroup, "a group that is not kept cannot be named after its leader's end")
        killGroup(.terminate)
        killGroup(.resume)
        let deadline = runtime.now.advanced(by: grace)
        let shielded = Task {  // tidy:allow seam because clean-up is shielded from the caller's cancellation
            // Nobody tells when a grandchild ends: it is looked for.
            while self.groupRuns, runtime.now < deadline { try? await runtime.sleep(for: .milliseconds(10)) }
            // What may not be signalled (it became another user) or hangs in the kernel is not waited for without end.
            let patience = runtime.now.advanced(by: .seconds(1))
            while self.groupRuns, runtime.now < patience {
                self.killGroup(.kill)
                try? await runtime.sleep(for: .milliseconds(1))
            }
            return await self.wait()
        }
        return await shielded.value
    }

    /// Whether any process of the child's group is running, the child itself or one that it started. After
    /// `releaseGroup` the value is meaningless, because the group's number may have been reused.
    public var groupRuns: Bool {
        guard let directory = opendir("/proc") else { return isRunning }
        defer { closedir(directory) }
        while let entry = readdir(directory) {
            let number = withUnsafePointer(to: &entry.pointee.d_name) { name in
                name.withMemoryRebound(to: CChar.self, capacity: 256) { atoi($0) }
            }
            if let stat = ProcessStat(pid: number), !stat.hasEnded, stat.group == pid { return true }
        }
        return false
    }
}
