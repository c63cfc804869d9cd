import HoldfastCrypto
import HoldfastRedis

/// Takes runs out of the memory of threads.
extension RunStore {
    static let forgetScript: RedisScript = RedisScript(
        ofRuns: "agent.forget", parameters: "thread known new",
        contract: """
            Replaces the memory of a thread, or deletes the thread.

            - ARGV: prefix; thread; then its memory as the caller has read it and the new one, or nothing to delete it.
            - Returns: 0 if the memory has changed meanwhile, or if there is no such thread; else 1.
            Atomic: the end of another run is not overwritten, and an active run does not bring a deleted memory back.
            """,
        ArchiveGate.lua + StoreCipher.guardLua() + RunLua.prelude + """
            local key, question = thread($arg.thread), missing('thread', $arg.thread)
            if question then return question end
            if $arg.known then
              if field(key, 'memory') ~= $arg.known then return 0 end
              call('HSET', key, 'memory', $arg.new)
              bury('thread', $arg.thread)
              return 1
            end
            local active = live(field(key, 'active'))
            local existed = call('DEL', key)
            bury('thread', $arg.thread)
            if active then
              call('HSET', key, 'active', active)
              call('HSET', run(active), $run.forget, '1')
            end
            return existed
            """)

    /// - Parameter stored: The field `memory` of a thread.
    package func messages(inMemory stored: [UInt8], of thread: String) throws(RunError) -> [Message] {
        try [Message](memory: try cipher.open(stored, for: .memory(ofThread: thread), as: .text), of: thread)
    }

    package func echoes(inMemory stored: [UInt8], of thread: String) throws(RunError) -> TextEchoes {
        TextEchoes(memory: try cipher.open(stored, for: .memory(ofThread: thread), as: .text))
    }

    /// - Returns: whether there was such a thread.
    package func delete(thread: String) async throws(RunError) -> Bool {
        try await write(Self.forgetScript) { _ in [RedisArgument(thread)] }.integer == 1
    }

    /// Removes the messages of an ended run from the memory of its thread.
    package func forget(_ run: String, in thread: String) async throws(RunError) {
        let events: [RunEvent]
        do { events = try await entries(of: run).map(\.event) } catch {
            // A damaged run can still be deleted.
            guard case .damaged = error else { throw error }
            return
        }
        while true {
            guard let bytes = try await field("memory", ofThread: thread) else { return }
            var messages: [Message]
            do { messages = try self.messages(inMemory: bytes, of: thread) } catch {
                guard case .damaged = error else { throw error }
                return
            }
            guard let range = Self.range(of: events, in: messages) else { return }
            messages.removeSubrange(range)
            let rest: [UInt8] = Array(try echoes(inMemory: bytes, of: thread).memory(of: messages).utf8)
            let reply: RedisReply = try await write(Self.forgetScript) {
                [RedisArgument(thread), RedisArgument(bytes), $0.seal(rest, for: .memory(ofThread: thread), as: .text)]
            }
            if reply.integer == 1 { return }
        }
    }

    /// A memory does not say which run a message is from. A run's part begins with its input, and has its answers.
    private static func range(of events: [RunEvent], in messages: [Message]) -> Range<Int>? {
        guard case .created(let request)? = events.first else { return nil }
        var (answers, said): ([Message], Set<String>) = ([], [])
        for event in events {
            if case .answered(let answer, _) = event {
                answers.append(.assistant(text: answer.text, calls: answer.calls))
            }
            if let text = event.message { said.insert(text) }
        }
        search: for start in messages.indices.reversed() where messages[start] == .user(request.input) {
            var (end, expected): (Int, ArraySlice<Message>) = (start + 1, answers[...])
            while end < messages.count {
                if messages[end].isAssistant, messages[end] != expected.popFirst() { continue search }
                if case .user(let text) = messages[end], expected.isEmpty, !said.contains(text) { break }
                end += 1
            }
            if expected.isEmpty { return start..<end }
        }
        return nil
    }
}
