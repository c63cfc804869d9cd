import Foundation
import HoldfastCluster
import HoldfastProcess
import TestWorld
import Testing

@Suite("A worker as the first process of a container", .timeLimit(.minutes(2)))
struct ContainerWorkerTests {
    @Test(.enabled("needs the right to make a PID namespace", ProcessContainer.isAllowed))
    func collectsWhatItsJobsLeaveBehind() async throws {
        let directory = try TemporaryDirectory()
        defer { directory.remove() }
        // The job is done when the process that it has left behind is no zombie any more.
        let program = directory.path + "/job"
        let script = """
            #!/bin/sh
            orphan=$( (sh -c 'echo $$' &) )
            while [ -e "/proc/$orphan" ]; do sleep 0.01; done
            echo 1
            """
        try Data(script.utf8).write(to: URL(filePath: program))
        try FileManager.default.setAttributes([.posixPermissions: 0o755], ofItemAtPath: program)
        try await withTemporaryCluster(nodes: 0, stores: 1) { cluster in
            let store = ["--store", cluster.storeURLs[0]]
            var command = ProcessContainer.command(
                CommandLineTests.path, ["worker", "q", "--quiet", "--handler", "t.f=\(program)"] + store)
            command.output = .null
            let worker = try await ChildProcess.start(command)
            defer { worker.signal(.kill) }
            let job = try await Invocation.run(["enqueue", "q", "t.f", "--timeout", "60s", "--wait"] + store)
            #expect(job.status == .exited(0) && job.output == "1\n", "\(job)")
        }
    }
}
