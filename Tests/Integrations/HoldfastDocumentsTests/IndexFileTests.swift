import Foundation
import GRDB
import Synchronization
import TestWorld
import Testing

@testable import HoldfastDocuments

@Suite("Index files", .timeLimit(.minutes(1))) struct IndexFileTests {
    private struct Unwanted: Error {}

    private final class Counter: TransactionObserver, Sendable {
        private let value = Mutex(0)
        var count: Int { value.withLock { $0 } }

        func add() { value.withLock { $0 += 1 } }

        func observes(eventsOfKind eventKind: DatabaseEventKind) -> Bool { false }
        func databaseDidChange(with event: DatabaseEvent) {}
        func databaseDidCommit(_ db: Database) { add() }
        func databaseDidRollback(_ db: Database) {}
    }

    @Test func aCommitIsOnTheDisk() async throws {
        try await withTemporaryDirectory { directory in
            let file = try await DocumentLibrary(directory).collection("manuals").file
            let full = 2
            #expect(try await file.write { db in try Int.fetchOne(db, sql: "PRAGMA synchronous") } == full)
        }
    }

    /// Version 1 kept words as they were written.
    @Test func wordsOfAnEarlierVersionAreFoundAgain() async throws {
        try await withTemporaryDirectory { directory in
            let page = "\(directory)/page.txt"
            try "Der Wirkungs\u{AD}grad".write(toFile: page, atomically: true, encoding: .utf8)
            let library = DocumentLibrary(directory)
            let manuals = try await library.collection("manuals")
            try await manuals.add(file: page)
            let memory = try await MemoryStore.open(in: directory)
            try await memory.namespace("a").put("b", "e\u{FB03}cient")
            for (file, columns) in [(manuals.file, "heading, text"), (memory.file, "name, text")] {
                try await file.write { db in
                    try db.execute(sql: "INSERT INTO word (word) VALUES ('delete-all')")
                    try db.execute(sql: "INSERT INTO word (rowid, \(columns)) VALUES (1, 'x', 'Wirkungs grad')")
                    try db.execute(sql: "PRAGMA user_version = 1")
                }
            }
            let again = try await DocumentLibrary(directory).collection("manuals")
            #expect(try await again.search("Wirkungsgrad").count == 1)
            #expect(try await again.search("grad").isEmpty)
            #expect(try await MemoryStore.open(in: directory).namespace("a").search("efficient").count == 1)
        }
    }

    /// Each commit syncs the file. One write that fails does not undo the others.
    @Test func writesThatWaitShareACommit() async throws {
        try await withTemporaryDirectory { directory in
            let file = try await DocumentLibrary(directory).collection("manuals").file
            let (commits, begun) = (Counter(), Counter())
            try await file.write { db in db.add(transactionObserver: commits, extent: .databaseLifetime) }
            let before = commits.count
            try await withThrowingTaskGroup(of: Void.self) { group in
                // This blocks a thread of SQLite's, as a slow disk would.
                group.addTask { try await file.write { _ in while begun.count < 60 { sched_yield() } } }
                for number in 1...60 {
                    group.addTask {
                        begun.add()
                        try? await file.write { db in
                            try db.execute(sql: "INSERT INTO setting VALUES (?, '')", arguments: ["\(number)"])
                            if number.isMultiple(of: 3) { throw Unwanted() }
                        }
                    }
                }
                try await group.waitForAll()
            }
            #expect(commits.count - before < 30)
            let kept = try await file.read { db in
                try String.fetchAll(db, sql: "SELECT name FROM setting WHERE name != 'id'")
            }
            #expect(Set(kept) == Set((1...60).filter { !$0.isMultiple(of: 3) }.map(String.init)))
        }
    }
}
