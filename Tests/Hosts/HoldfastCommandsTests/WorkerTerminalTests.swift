import Foundation
import HoldfastCluster
import HoldfastProcess
import TestWorld
import Testing

@Suite("Jobs on a terminal", .timeLimit(.minutes(2))) struct WorkerTerminalTests {
    /// The program sends the signal of control-Z itself, as its first act: the worker may not have heard of its start
    /// yet.
    @Test func programsHaveNoTerminalAndStopWithTheWorker() async throws {
        try await withTemporaryCluster(nodes: 0, stores: 1) { cluster in
            let file = cluster.directory + "/pid"
            let program = """
                echo $$ >\(file); kill -TSTP $PPID; (read a </dev/tty) 2>/dev/null
                exec python3 -c 'import os, time; os.setpgid(0, 0); open("\(file).ready", "w"); time.sleep(1000)'
                """
            _ = try await holdfast(["enqueue", "q", "--dir", cluster.directory, "--", "sh", "-c", program])
            try await TerminalSession.run { terminal in
                try await terminal.type(
                    "\(CommandLineTests.path) worker q --allow-commands --max-jobs 1 --dir \(cluster.directory)\n")
                try await terminal.shows("Stopped")
                try await terminal.type("echo pi\"\"d $(cat \(file)).\n")
                try await terminal.shows("pid ")
                let pid = try #require(Int32(try await terminal.shows(".")))
                let process = try #require(ProcessIdentity(pid: pid))
                try await eventually { process.isStopped }
                try await terminal.type("bg\n")
                try await eventually { !process.isStopped && FileManager.default.fileExists(atPath: file + ".ready") }
                try await terminal.type("kill \(pid); wait; echo en\"\"ded\n")
                try await terminal.shows("ended")
            }
        }
    }

    /// A shell ends its loop only for a program that was ended by the signal, not for one that exits with 130.
    @Test func controlCDuringAWaitEndsTheShellsLoop() async throws {
        try await withTemporaryCluster(nodes: 0, stores: 1) { cluster in
            try await TerminalSession.run { terminal in
                let enqueue = "\(CommandLineTests.path) enqueue q f --wait --dir \(cluster.directory)"
                try await terminal.type("for i in 1; do \(enqueue); echo af\"\"ter; done\n")
                try await terminal.shows("no worker serves")
                try await terminal.type("\u{3}")
                try await terminal.shows("interrupted")
                try await terminal.type("echo sta\"\"tus-$?.\n")
                #expect(try await terminal.shows("status-").contains("after") == false)
                #expect(try await terminal.shows(".") == "130")
            }
        }
    }
}
