/// A block of a workflow's code that holds a lock. It decides whether somebody else had the lock while the run waited.
///
/// Code that waits unwinds and releases its locks, and its replay takes them again. The steps before the wait then
/// return what they read under the earlier lease. So the code leaves a note with its token, which the replay compares.
package struct LockBlock: Sendable {
    /// What the store keeps while a run waits inside a block.
    package struct Note: Sendable, Equatable {
        package let block: JSONValue
        let token: Int64
        let wasTaken: Bool

        package var json: JSONValue { [block, .integer(token), .bool(wasTaken)] }
    }

    package enum Change: Sendable, Equatable {
        case put(Note)
        case delete
    }

    /// Stands for the run and the names of the lock.
    package let key: String
    /// Tells the block from the others of its key, because a replay also passes those that have ended.
    private let id: JSONValue
    private let token: Int64
    package private(set) var note: Note?

    package init(key: String, id: JSONValue, token: Int64, note: Note? = nil) {
        self.key = key
        self.id = id
        self.token = token
        self.note = note
    }

    /// Whether the steps of this block must have no further effect.
    package var hasGap: Bool { note?.wasTaken == true && note?.block == id }

    package mutating func enter(finding earlier: Note?) -> Change? {
        note = earlier.map { earlier in
            // Each writer gets the next even token. Readers share the odd one between two writers.
            let nextWriter = (earlier.token | 1) &+ 1
            let isNext = earlier.token <= token && token <= nextWriter
            return Note(block: earlier.block, token: token, wasTaken: earlier.wasTaken || !isNext)
        }
        return note.map(Change.put)
    }

    /// - Parameters:
    ///   - returns: Whether a later execution will go on inside the block.
    ///   - hasSteps: Whether a step has begun inside it. Otherwise nothing rests on the lease yet.
    package func leave(returns: Bool, hasSteps: Bool) -> Change? {
        guard returns else { return note?.block == id ? .delete : nil }
        return note == nil && hasSteps ? .put(Note(block: id, token: token, wasTaken: false)) : nil
    }
}

extension LockBlock.Note {
    package init?(_ json: JSONValue?) {
        guard let block = json?[0], let token = json?[1]?.integer, let wasTaken = json?[2]?.bool else { return nil }
        self.init(block: block, token: token, wasTaken: wasTaken)
    }
}
