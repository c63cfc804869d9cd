import Foundation
import HoldfastCluster
import HoldfastHTTP
import HoldfastProcess
import RedisFixture
import TestWorld
import Testing

/// `holdfast locks revoke`, as an operator runs it.
@Suite(.serialized, .timeLimit(.minutes(2))) struct LocksRevokeTests {
    /// A `holdfast lock` whose command never ends by itself.
    private func holder(_ label: String, _ options: [String], script: String = "") async throws -> Running {
        let command = ["--", "sh", "-c", script + "echo in; read line"]
        var running = try await Running(["lock", "page", "--label", label, "--wait", "60s"] + options + command)
        #expect(try await running.line() == "in")
        return running
    }

    private func object(_ text: String) throws -> [String: Any] {
        try #require(try JSONSerialization.jsonObject(with: Data(text.utf8)) as? [String: Any], "\(text)")
    }

    @Test func theHolderLosesItsLeaseBeforeAWaiterGetsTheLock() async throws {
        let directory = try TemporaryDirectory()
        defer { directory.remove() }
        try await withLockNodes { _, nodes in
            let log = directory.path + "/log"
            var hung = try await holder("hung", nodes, script: "trap 'echo stopped >> \(log); exit' TERM; ")
            defer { hung.child.signal(.kill) }
            var waiter = try await Running(
                ["lock", "page", "--wait", "forever"] + nodes + ["--", "sh", "-c", "echo next >> \(log)"])
            defer { waiter.child.signal(.kill) }
            try await eventually { try await holdfast(["locks"] + nodes).output.contains("WAITS FOR") }

            let revoked = try await holdfast(["locks", "revoke", "page", "--yes"] + nodes)
            #expect(revoked.status == .exited(0), "\(revoked)")
            #expect(revoked.output.contains("Revoked page from hung. It is free in "), "\(revoked)")
            let audit = try object(revoked.error).compactMapValues { $0 as? String }
            #expect(audit["action"] == "revoke_lock" && audit["outcome"] == "revoked" && audit["who"] != nil)
            #expect(audit["lock"] == "page" && audit["holder"] == "hung" && audit["fencing_token"] != nil)

            let end = try await hung.end()
            #expect(end.status == .exited(76) && end.error.contains("an operator has revoked it"), "\(end)")
            #expect(try await waiter.end().status == .exited(0))
            #expect(try String(contentsOfFile: log, encoding: .utf8) == "stopped\nnext\n")
        }
    }

    @Test func aFrozenHolderIsListedAsRevokedAndKeepsOthersOut() async throws {
        try await withTemporaryCluster(nodes: 0, stores: 1) { cluster in
            let store = ["--store", cluster.storeURLs[0]]
            let frozen = try await holder("frozen", store + ["--ttl", "20"])
            defer { frozen.child.signal(.kill) }
            frozen.child.signal(.stop)
            let revoked = try await holdfast(["locks", "revoke", "page", "--yes", "--json"] + store)
            let report = try object(revoked.output)
            #expect(report["freeInSeconds"] is Double, "\(revoked)")
            #expect((report["revoked"] as? [[String: Any]])?.first?["revoked"] as? Bool == true)
            #expect(try await holdfast(["locks"] + store).output.hasSuffix("revoked"))
            #expect(try await holdfast(["lock", "page"] + store + ["--", "true"]).status == .exited(75))
        }
    }

    @Test func theNameOfASemaphoreStandsForItsSlots() async throws {
        try await withTemporaryCluster(nodes: 0, stores: 1) { cluster in
            let store = ["--store", cluster.storeURLs[0]]
            var hung = try await holder("hung", store + ["--slots", "1"])
            defer { hung.child.signal(.kill) }
            let revoked = try await holdfast(["locks", "revoke", "page", "--yes"] + store)
            #expect(revoked.status == .exited(0) && revoked.output.contains("page#0"), "\(revoked)")
            #expect(try await hung.end().status == .exited(76))
        }
    }

    @Test func theDashboardEndsAHolderAndWritesTheAuditLine() async throws {
        try await withTemporaryCluster(nodes: 0, stores: 1) { cluster in
            let store = ["--store", cluster.storeURLs[0]]
            var hung = try await holder("hung", store)
            defer { hung.child.signal(.kill) }
            let port = try freePort()
            var gateway = try await Running(["serve", "--port", "\(port)"] + store, variables: GatewayToken.variables)
            defer { gateway.child.signal(.kill) }
            let http = HTTPClient()
            let address = "http://127.0.0.1:\(port)/locks"
            try await eventually {
                (try? await http.send(HTTPRequest(.get, address, headers: GatewayToken.headers)))?.status == 200
            }
            let page = try await http.send(HTTPRequest(.get, address, headers: GatewayToken.headers)).text
            let shown = try #require(page.firstMatch(of: /name="holder" value="(\w+)"/)).output.1
            let form = Array("lock=page&holder=\(shown)&confirmed=1".utf8)
            _ = try await http.send(HTTPRequest(.post, address + "/revoke", headers: GatewayToken.headers, body: form))
            await http.close()
            #expect(try await hung.end().status == .exited(76))
            gateway.child.signal(.terminate)
            let line = try await gateway.end().error.split(separator: "\n").first { $0.contains("revoke_lock") }
            let audit = try object(String(try #require(line))).compactMapValues { $0 as? String }
            #expect(audit["who"] == "local" && audit["lock"] == "page" && audit["holder"] == "hung")
        }
    }

    @Test func onlyTheNamedReaderLosesTheLock() async throws {
        try await withLockNodes { _, nodes in
            var first = try await holder("first", nodes + ["--shared"])
            defer { first.child.signal(.kill) }
            var second = try await holder("second", nodes + ["--shared"])
            defer { second.child.signal(.kill) }
            let revoked = try await holdfast(["locks", "revoke", "page", "--owner", "first", "-y"] + nodes)
            #expect(revoked.output.hasSuffix("from first. It stays held: see 'holdfast locks'."), "\(revoked)")
            #expect(try await first.end().status == .exited(76))
            try await second.input.write("go on\n")
            #expect(try await second.end().status == .exited(0))
        }
    }

    @Test func nothingIsRevokedWithoutAHolderAConfirmationOrAMajority() async throws {
        try await withLockNodes { cluster, nodes in
            let revoke = ["locks", "revoke", "page"] + nodes
            let free = try await holdfast(revoke + ["--yes"])
            #expect(free.status == .exited(1) && free.error.contains("nobody holds page"), "\(free)")
            let busy = try await holder("busy", nodes)
            defer { busy.child.signal(.kill) }
            let other = try await holdfast(revoke + ["--yes", "--owner", "bus"])
            #expect(other.status == .exited(1) && other.error.contains("bus does not hold page"), "\(other)")
            let unasked = try await holdfast(revoke)
            #expect(unasked.status == .exited(2) && unasked.error.contains("--yes"), "\(unasked)")
            #expect(try await holdfast(["locks"] + nodes).output.hasSuffix("yes"))
            for member in cluster.nodes.prefix(2) { await member.kill() }
            #expect(try await holdfast(revoke + ["--yes"]).status == .exited(69))
        }
    }

    @Test func aConfirmationCountsOnlyForTheHolderThatWasShown() async throws {
        try await withLockNodes { _, nodes in
            var first = try await holder("first", nodes)
            defer { first.child.signal(.kill) }
            let line = ([CommandLineTests.path, "locks", "revoke", "page"] + nodes).joined(separator: " ") + "\n"
            try await TerminalSession.run { terminal in
                try await terminal.type(line)
                #expect(try await terminal.shows("Type yes: ").contains("first"))
                try await terminal.type("no\n")
                try await terminal.shows("not confirmed")

                try await terminal.type(line)
                try await terminal.shows("Type yes: ")
                try await first.input.write("go on\n")
                #expect(try await first.end().status == .exited(0))
                var second = try await holder("second", nodes)
                defer { second.child.signal(.kill) }
                try await terminal.type("yes\n")
                try await terminal.shows("nothing was revoked")

                try await terminal.type(line)
                try await terminal.shows("Type yes: ")
                try await terminal.type("yes\n")
                try await terminal.shows("Revoked page from second.")
                #expect(try await second.end().status == .exited(76))
            }
        }
    }
}
