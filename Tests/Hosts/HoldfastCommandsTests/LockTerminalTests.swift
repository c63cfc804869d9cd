import HoldfastProcess
import TestTags
import Testing

/// `holdfast lock` on a terminal: the command is a part of the job that the shell has started, as with env(1).
@Suite("A locked command on a terminal", .serialized, .timeLimit(.minutes(2)))
struct LockTerminalTests {
    private func onTerminal(_ body: (inout TerminalSession, String) async throws -> Void) async throws {
        try await withLockNodes { _, nodes in
            let lock = "\(CommandLineTests.path) lock page \(nodes.joined(separator: " "))"
            try await TerminalSession.run { try await body(&$0, lock) }
        }
    }

    /// A command in a background group would be stopped there, and wait for ever.
    @Test func aPromptIsAnsweredThoughTheInputIsAPipe() async throws {
        try await onTerminal { terminal, lock in
            let prompt = #"sh -c 'cat >/dev/null; echo pass""word?; read a </dev/tty; echo an""swer-$a'"#
            try await terminal.type("echo data | \(lock) -- \(prompt)\n")
            try await terminal.shows("password?")
            try await terminal.type("hello\n")
            try await terminal.shows("answer-hello")
        }
    }

    @Test func controlZStopsBothAndFgContinuesBoth() async throws {
        try await onTerminal { terminal, lock in
            let reader = #"sh -c 'echo pi""d $$.; while read a </dev/tty; do echo an""swer-$a; done'"#
            try await terminal.type("echo x | \(lock) --ttl 20 -- \(reader)\n")
            try await terminal.shows("pid ")
            let pid = try #require(Int32(try await terminal.shows(".")))
            let command = try #require(ProcessIdentity(pid: pid))
            let supervisor = try #require(ProcessStat(pid: pid)?.parent)
            let holder = try #require(ProcessStat(pid: supervisor).flatMap { ProcessIdentity(pid: $0.parent) })
            try await terminal.type("\u{1A}")
            try await terminal.shows("Stopped")
            #expect(command.isStopped && holder.isStopped)
            try await terminal.type("fg\n")
            try await terminal.type("again\n")
            try await terminal.shows("answer-again")
            #expect(!holder.isStopped)
            try await terminal.type("\u{4}")
            try await terminal.type("echo sta\"\"tus-$?\n")
            try await terminal.shows("status-0")
        }
    }

    @Test(.lane(.alone)) func aStoppedCommandDoesNotOutliveItsLease() async throws {
        try await onTerminal { terminal, lock in
            try await terminal.type("\(lock) --ttl 1 -- sh -c 'echo pi\"\"d $$.; exec sleep 1000'\n")
            try await terminal.shows("pid ")
            let pid = try #require(Int32(try await terminal.shows(".")))
            let command = try #require(ProcessIdentity(pid: pid))
            try await terminal.type("\u{1A}")
            try await terminal.shows("Stopped")
            try await command.waitForEnd()
            // The next holder gets the lock, and the first one learns of it.
            try await terminal.type("\(lock) --wait forever -- echo ne\"\"xt; fg\n")
            try await terminal.shows("next")
            try await terminal.shows("the lease of page with token 2 was lost")
            try await terminal.type("echo sta\"\"tus-$?\n")
            try await terminal.shows("status-76")
        }
    }

    /// The terminal signals the whole group: `holdfast` must not do it again.
    @Test func controlCReachesTheCommandOnce() async throws {
        try await onTerminal { terminal, lock in
            let trap = #"trap "echo in""terrupted" INT; trap "echo en""ded; exit 4" QUIT"#
            try await terminal.type("\(lock) -- sh -c '\(trap); echo re\"\"ady; while :; do :; done'\n")
            try await terminal.shows("ready")
            try await terminal.type("\u{3}")
            try await terminal.shows("interrupted")
            try await terminal.type("\u{1C}")
            #expect(try await terminal.shows("ended").contains("interrupted") == false)
            try await terminal.type("echo sta\"\"tus-$?\n")
            try await terminal.shows("status-4")
        }
    }

    /// A shell ends its loop only for a program that was ended by the signal, not for one that exits with 130.
    @Test func controlCEndsTheShellsLoop() async throws {
        try await onTerminal { terminal, lock in
            let loop = "for i in 1 2; do \(lock) -- sh -c 'echo rou\"\"nd; exec sleep 1000'; done; echo af\"\"ter"
            try await terminal.type(loop + "\n")
            try await terminal.shows("round")
            try await terminal.type("\u{3}")
            try await terminal.type("echo sta\"\"tus-$?\n")
            let shown = try await terminal.shows("status-130")
            #expect(!shown.contains("round") && !shown.contains("after"))
        }
    }

    @Test func aSignalToHoldfastAloneReachesTheCommandAndItsGroup() async throws {
        try await onTerminal { terminal, lock in
            let loop = "while :; do sleep 0.1; done"
            let child = #"sh -c "trap \"echo chi\"\"ld; exit\" TERM; echo re\"\"ady; \#(loop)" &"#
            let trap = #"trap "wait; echo com""mand; exit 6" TERM"#
            try await terminal.type("\(lock) -- sh -c '\(child) \(trap); echo pi\"\"d $$.; \(loop)'\n")
            let shown = try await terminal.shows("pid ")
            let pid = try #require(Int32(try await terminal.shows(".")))
            // Its trap must be set before the signal comes.
            if !shown.contains("ready") { try await terminal.shows("ready") }
            let supervisor = try #require(ProcessStat(pid: pid)?.parent)
            let holder = try #require(ProcessStat(pid: supervisor).flatMap { ProcessIdentity(pid: $0.parent) })
            holder.signal(.terminate)
            try await terminal.shows("child")
            try await terminal.shows("command")
            try await terminal.type("echo sta\"\"tus-$?\n")
            try await terminal.shows("status-6")
        }
    }
}
