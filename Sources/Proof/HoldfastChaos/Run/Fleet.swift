import HoldfastProcess
import HoldfastRuntime
import Synchronization

/// The worker processes: a dead one is replaced by a fresh one under a new name.
final class Fleet: Sendable {
    struct Member: Sendable {
        var name: String
        var process: ChildProcess

        /// Whether it is a user's command, which may consist of several processes.
        var isTree: Bool { process.command.keepsGroup }

        @discardableResult
        func signal(_ signal: Signal) -> Bool { isTree ? process.signalTree(signal) : process.signal(signal) }
    }

    private struct State {
        var members: [Int: Member] = [:]
        var isStopping = false
        var grace: Duration = .zero
        var started = 0
        /// The workers that were asked to end, so that others replace them.
        var restarted: Set<String> = []
    }

    private let state = Mutex(State())
    private let guardian: GroupGuard = GroupGuard()
    private let mayEnd: @Sendable () -> Bool
    private let afterEnd: @Sendable (_ name: String) -> Void
    private let afterCrash: @Sendable (_ name: String, ExitStatus) -> Void
    private let size: Int
    private let runtime: any Runtime
    private let command: @Sendable (_ name: String, _ number: Int, _ place: Int) -> Command

    /// - Parameters:
    ///   - mayEnd: Whether a worker that has ended by itself is replaced, as a supervisor would do.
    ///   - afterEnd: Told of each worker that has ended, for whatever reason, when its processes are gone.
    ///   - afterCrash: Told of each worker that has failed by itself, and is replaced.
    ///   - command: What to run as the worker of a name and a number, both different for each, at a place.
    init(
        size: Int, runtime: any Runtime, mayEnd: @escaping @Sendable () -> Bool = { false },
        afterEnd: @escaping @Sendable (_ name: String) -> Void = { _ in },
        afterCrash: @escaping @Sendable (_ name: String, ExitStatus) -> Void = { _, _ in },
        command: @escaping @Sendable (_ name: String, _ number: Int, _ place: Int) -> Command
    ) {
        self.mayEnd = mayEnd
        self.afterEnd = afterEnd
        self.afterCrash = afterCrash
        self.size = size
        self.runtime = runtime
        self.command = command
    }

    /// Keeps all places filled until ``stop(grace:)``; ends when the last process has ended.
    func run() async throws {
        try await withThrowingTaskGroup(of: Void.self) { group in
            for place in 0..<size { group.addTask { try await self.fill(place) } }
            try await group.waitForAll()
        }
    }

    private func fill(_ place: Int) async throws {
        var incarnation = 0
        while !Task.isCancelled {
            incarnation += 1
            let name = "w\(place + 1).\(incarnation)"
            let number = state.withLock { state in
                state.started += 1
                return state.started
            }
            let command: Command = command(name, number, place)
            let process: ChildProcess =
                command.keepsGroup ? try await guardian.start(command) : try await ChildProcess.start(command)
            let member: Member = Member(name: name, process: process)
            let isStopping = state.withLock { state in
                state.members[place] = member
                return state.isStopping
            }
            if isStopping { member.signal(member.isTree ? .kill : .terminate) }
            let status = await withTaskCancellationHandler {
                await process.wait()
            } onCancel: {
                member.signal(.kill)
            }
            let (done, grace) = state.withLock { state in
                state.members[place] = nil
                return (state.isStopping, state.grace)
            }
            if member.isTree {
                await process.terminateGroup(grace: grace, runtime: runtime)
                await guardian.release(process)
                process.releaseGroup()
            }
            afterEnd(name)
            if done { return }
            // A worker that ends by itself, or crashes, again and again, would only be hidden by replacing it.
            if status != .signalled(Signal.kill.rawValue), !state.withLock({ $0.restarted.contains(name) }) {
                guard mayEnd() else { throw ChaosError("the worker \(name) ended by itself (\(status))") }
                if !status.isSuccess { afterCrash(name, status) }
                try? await runtime.sleep(for: .milliseconds(200))
            }
        }
    }

    /// Those that run now, by place.
    var members: [Member] { state.withLock { $0.members.sorted { $0.key < $1.key }.map(\.value) } }

    /// Processes started so far.
    var started: Int { state.withLock { $0.started } }

    /// Asks these workers to finish, and returns when they have ended. New ones take their places.
    func restart(_ members: [Member], grace: Duration) async {
        state.withLock { $0.restarted.formUnion(members.map(\.name)) }
        _ = await members.concurrentMap { await $0.process.terminate(grace: grace) }
    }

    /// Asks all to finish and replaces none from now on; ``run()`` then returns. Those that have not ended after
    /// `grace` are killed.
    /// - Returns: The names of those that had to be killed: something in them hangs.
    func stop(grace: Duration) async -> [String] {
        let members = state.withLock { state in
            (state.isStopping, state.grace) = (true, grace)
            return Array(state.members.values)
        }
        return await withTaskGroup(of: String?.self) { group in
            for member in members {
                group.addTask {
                    // How a user's worker takes SIGTERM is not judged.
                    if member.isTree {
                        await member.process.terminateGroup(grace: grace)
                        return nil
                    }
                    let status = await member.process.terminate(grace: grace)
                    return status == .signalled(Signal.kill.rawValue) ? member.name : nil
                }
            }
            var stuck: [String] = []
            for await case let name? in group { stuck.append(name) }
            return stuck.sorted()
        }
    }
}
