import HoldfastLocks
import HoldfastRedis
import HoldfastResources
import Synchronization
import TestWorld

/// The counterpart of clients/python/tests/apps/lock_player.py.
final class SwiftLockPlayer: LockPlayer {
    private typealias Instruction = LockCase.Instruction
    private typealias Reply = LockCase.Reply

    private enum Held: Sendable {
        case writer(Lease)
        case reader(SharedLease)
    }

    private final class Mailbox<Message: Sendable>: Sendable {
        let log = Log<Message>()
        private let taken = Mutex(0)

        func next() async throws -> Message {
            let index = taken.withLock { count in
                count += 1
                return count - 1
            }
            await log.wait { $0.count > index }
            try Task.checkCancellation()
            return log.all[index]
        }
    }

    private let locks: LockCluster
    private let store: RedisClient
    private let instructions = Mailbox<Instruction>()
    private let replies = Mailbox<Reply>()
    private let latest = Mutex<Held?>(nil)
    private let watches = Mutex<[String: AsyncStream<Leader?>]>([:])

    init(locks: LockCluster, store: RedisClient) {
        self.locks = locks
        self.store = store
    }

    func send(_ instruction: LockCase.Instruction) { instructions.log.add(instruction) }

    func reply() async throws -> LockCase.Reply { try await replies.next() }

    /// Follows instructions until `leave`, or until the task is cancelled.
    func play() async throws {
        while true {
            let instruction = try await instructions.next()
            if instruction.op == .leave { return }
            do { replies.log.add(try await follow(instruction)) } catch { replies.log.add(Self.reply(to: error)) }
        }
    }

    private func follow(_ instruction: Instruction) async throws -> Reply {
        let name = instruction.names?.first ?? ""
        switch (instruction.op, latest.withLock({ $0 })) {
        case (.check, .writer(let lease)?):
            try lease.checkValid()
            return Reply(text: "valid")
        case (.check, .reader(let lease)?):
            try lease.checkValid()
            return Reply(text: "valid")
        case (.read, .writer(let lease)?):
            return Self.reply(with: try await value(of: lease.name).raise(to: lease.token))
        case (.read, .reader(let lease)?):
            return Self.reply(with: try await value(of: lease.name).raise(to: lease.token))
        case (.write, .writer(let lease)?):
            let text = String(instruction.value ?? 0)
            _ = try await value(of: lease.name).apply(Array(text.utf8), token: lease.token, key: IdempotencyKey(text))
            return Reply(text: "written")
        case (.leader, _):
            return Self.reply(naming: try await Election(name, on: locks).leader())
        case (.change, _):
            let election = try Election(name, on: locks)
            let changes = watches.withLock { $0[name] } ?? election.changes()
            watches.withLock { $0[name] = changes }
            for await leader in changes { return Self.reply(naming: leader) }
            throw CancellationError()
        default:
            try await enter(instruction)
            return Reply(text: "left")
        }
    }

    private func enter(_ instruction: Instruction) async throws {
        let names = instruction.names ?? []
        let name = names.first ?? ""
        let seconds = instruction.wait ?? 60
        let wait: LockWait = seconds == 0 ? .none : .upTo(.seconds(seconds))
        let limit: Duration? = instruction.holdAtMost.map { .seconds($0) }
        let reentrant = instruction.reentrant == true
        let asWriter: @Sendable (Lease) async throws -> Void = { lease in
            try await self.stay(.writer(lease), token: lease.token.rawValue, instruction)
        }
        switch instruction.op {
        case .shared:
            try await locks.withSharedLock(name, wait: wait, holdAtMost: limit, reentrant: reentrant) { lease in
                try await self.stay(.reader(lease), token: lease.token.rawValue, instruction)
            }
        case .slot:
            try await locks.withSlot(of: name, slots: instruction.slots ?? 0, wait: wait, holdAtMost: limit, asWriter)
        case .lead:
            try await Election(name, on: locks).lead(as: instruction.candidate, wait: wait) {
                try await asWriter($0.lease)
            }
        case .lock where names.count == 1:
            try await locks.withLock(name, wait: wait, holdAtMost: limit, reentrant: reentrant, asWriter)
        default:
            try await locks.withLocks(names, wait: wait, holdAtMost: limit, reentrant: reentrant, asWriter)
        }
    }

    private func stay(_ held: Held, token: Int64, _ instruction: Instruction) async throws {
        latest.withLock { $0 = held }
        replies.log.add(Reply(text: "held", token: token))
        if instruction.holdAtMost == nil { try await play() } else { try await Gate().pass() }
    }

    private func value(of name: LockName) throws -> RedisResource { try RedisResource(name.text, on: store) }

    private static func reply(with value: [UInt8]?) -> Reply {
        Reply(text: value.map { String(decoding: $0, as: UTF8.self) } ?? "null")
    }

    private static func reply(naming leader: Leader?) -> Reply {
        Reply(text: leader?.candidate ?? "nobody", token: leader?.term.rawValue)
    }

    private static func reply(to error: any Error) -> Reply {
        switch error {
        case LockError.held: Reply(text: "busy")
        case LockError.lost: Reply(text: "lost")
        case LockError.invalid: Reply(text: "invalid")
        case ResourceError.stale: Reply(text: "stale")
        default: Reply(text: "\(error)")
        }
    }
}
