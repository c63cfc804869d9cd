import Foundation
import HoldfastLocks
import HoldfastRedis
import HoldfastResources
package import HoldfastRuntime

/// Holdfast's own locks and fenced registers behind the adapter protocol, so that they can be tested like any other
/// library.
package actor HoldfastAdapter {
    private struct Open {
        var locks: LockCluster
        var store: RedisClient
    }

    private enum Grant {
        case exclusive(Lease, until: Instant)
        case shared(SharedLease)
    }

    private let isOneServer: Bool
    private let runtime: any Runtime
    private var open: Open?
    private var grants: [String: Grant] = [:]

    /// - Parameter isOneServer: Whether the first node is used as a store that is its own lock node.
    package init(isOneServer: Bool = false, runtime: any Runtime = LiveRuntime()) {
        self.isOneServer = isOneServer
        self.runtime = runtime
    }

    /// The response to one line, without its line feed.
    package func answer(_ line: String) async -> String {
        let reply: AdapterReply
        do {
            let request = try JSONDecoder().decode(AdapterRequest.self, from: Data(line.utf8))
            reply = await answer(request)
        } catch { reply = AdapterReply(id: 0, error: .init(.invalid, "this is not a request: \(line.prefix(200))")) }
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
        // Strings and numbers can always be encoded.
        return (try? encoder.encode(reply)).map { String(decoding: $0, as: UTF8.self) } ?? ""
    }

    private func answer(_ request: AdapterRequest) async -> AdapterReply {
        do {
            return AdapterReply(id: request.id, ok: try await perform(request))
        } catch let failure as AdapterReply.Failure {
            return AdapterReply(id: request.id, error: failure)
        } catch let error as LockError {
            return AdapterReply(id: request.id, error: .init(Self.kind(error), error.description))
        } catch let error as ResourceError {
            return AdapterReply(id: request.id, error: .init(Self.kind(error), "\(error)"))
        } catch {
            return AdapterReply(id: request.id, error: .init(.failed, "\(error)"))
        }
    }

    package func close() async {
        await open?.locks.close()
        await open?.store.close()
        open = nil
    }

    private static func kind(_ error: LockError) -> AdapterReply.Failure.Kind {
        switch error {
        case .held: .held
        case .unavailable: .unavailable
        case .lost: .lost
        case .invalid: .invalid
        case .cancelled: .failed
        }
    }

    private static func kind(_ error: ResourceError) -> AdapterReply.Failure.Kind {
        switch error {
        case .stale: .stale
        case .invalid, .keyReused, .refused: .invalid
        case .unavailable: .unavailable
        }
    }

    private func perform(_ request: AdapterRequest) async throws -> AdapterReply.Answer {
        if request.op == .describe {
            var answer: AdapterReply.Answer = AdapterReply.Answer()
            answer.nodes = isOneServer ? 1 : 5
            return answer
        }
        if request.op == .open { return try await connect(request) }
        guard let open else { throw AdapterReply.Failure(.invalid, "the first request must be open") }
        switch request.op {
        case .acquire where request.lease != nil: return try await extend(request, open.locks)
        case .describe, .open, .acquire: return try await acquire(request, open.locks)
        case .release: return try await release(request, open.locks)
        case .read: return try await read(request, try register(request, open))
        case .write: return try await write(request, try register(request, open))
        case .forget:
            try await RedisResource(try needed(request.register, "register"), on: open.store).delete()
            return AdapterReply.Answer()
        }
    }

    private func needed<Value>(_ value: Value?, _ name: String) throws(AdapterReply.Failure) -> Value {
        guard let value else { throw AdapterReply.Failure(.invalid, "\(name) is missing") }
        return value
    }

    private func connect(_ request: AdapterRequest) async throws -> AdapterReply.Answer {
        guard open == nil else { throw AdapterReply.Failure(.invalid, "it is open already") }
        let store = RedisClient(
            try RedisConfiguration(url: try needed(request.store, "store")), runtime: runtime)
        do {
            // It may be born while a majority is away.
            let locks = try await LockCluster.connect(
                try configuration(try needed(request.nodes, "nodes")), patience: .seconds(20),
                runtime: runtime)
            open = Open(locks: locks, store: store)
        } catch {
            await store.close()
            throw error
        }
        var answer = AdapterReply.Answer()
        answer.version = AdapterRequest.version
        answer.library = isOneServer ? "holdfast on one server" : "holdfast"
        answer.tokens = true
        answer.extends = true
        answer.waits = true
        answer.shared = true
        answer.semaphores = true
        answer.longestLease = isOneServer ? nil : open?.locks.descriptor?.maximumTTL.milliseconds
        return answer
    }

    private func configuration(_ nodes: [String]) throws -> LockClusterConfiguration {
        guard isOneServer else { return try LockClusterConfiguration(urls: nodes) }
        var configuration: LockClusterConfiguration = LockClusterConfiguration(
            store: try RedisConfiguration(url: try needed(nodes.first, "a node")))
        // The server may be the node of a lock cluster too.
        configuration.prefix = "holdfast:one-server:"
        return configuration
    }

    private func acquire(_ request: AdapterRequest, _ locks: LockCluster) async throws -> AdapterReply.Answer {
        let name: LockName = try LockName(try needed(request.lock, "lock"))
        let ttl: Duration = .milliseconds(try needed(request.ttl, "ttl_ms"))
        let wait: LockWait = request.wait.map { .upTo(.milliseconds($0)) } ?? .none
        var answer = AdapterReply.Answer()
        if request.shared == true {
            let lease: SharedLease = try await locks.acquireShared(name, ttl: ttl, wait: wait)
            grants[lease.owner] = .shared(lease)
            answer.lease = lease.owner
            answer.until = lease.validUntil.nanoseconds
            return answer
        }
        let lease: Lease =
            if let permits = request.permits {
                try await locks.acquireSlot(of: name, slots: permits, ttl: ttl, wait: wait)
            } else { try await locks.acquire(name, ttl: ttl, wait: wait) }
        grants[lease.owner] = .exclusive(lease, until: lease.validUntil)
        answer.lease = lease.owner
        answer.token = lease.token.rawValue
        answer.until = lease.validUntil.nanoseconds
        return answer
    }

    private func extend(_ request: AdapterRequest, _ locks: LockCluster) async throws -> AdapterReply.Answer {
        guard case .exclusive(let lease, _)? = grants[try needed(request.lease, "lease")] else {
            throw AdapterReply.Failure(.invalid, "there is no such lease")
        }
        let ttl: Duration = .milliseconds(try needed(request.ttl, "ttl_ms"))
        let asked: Instant = runtime.now
        // The commands of a repair depend on timing, and the search needs the same ones in each scene.
        let leases = DetachedLeases(locks, repairs: false)
        guard let left = await leases.renew(lease.name, owner: lease.owner, token: lease.token, ttl: ttl)
        else { throw AdapterReply.Failure(.lost, "no majority of the nodes has extended the lease") }
        // The process may have been paused since `left` was measured.
        let until: Instant = min(runtime.now.advanced(by: left), asked.advanced(by: ttl))
        grants[lease.owner] = .exclusive(lease, until: until)
        var answer = AdapterReply.Answer()
        answer.until = until.nanoseconds
        return answer
    }

    private func release(_ request: AdapterRequest, _ locks: LockCluster) async throws -> AdapterReply.Answer {
        let wasValid: Bool
        switch grants.removeValue(forKey: try needed(request.lease, "lease")) {
        case nil: throw AdapterReply.Failure(.invalid, "there is no such lease")
        case .exclusive(let lease, let until):
            wasValid = runtime.now < until
            await locks.release(lease)
        case .shared(let lease):
            wasValid = lease.isValid
            await locks.release(lease)
        }
        if !wasValid { throw AdapterReply.Failure(.lost, "the lease had ended") }
        return AdapterReply.Answer()
    }

    // MARK: - Registers

    private func register(_ request: AdapterRequest, _ open: Open) throws -> RedisResource {
        try RedisResource(
            try needed(request.register, "register"), on: open.store, retention: RegisterWork.retention)
    }

    private func read(_ request: AdapterRequest, _ register: RedisResource) async throws -> AdapterReply.Answer {
        var answer = AdapterReply.Answer()
        let bytes =
            if let token = request.token {
                try await register.raise(to: FencingToken(rawValue: token))
            } else { try await register.read(.maximum) }
        answer.value = RegisterValue.number(bytes)
        return answer
    }

    private func write(_ request: AdapterRequest, _ register: RedisResource) async throws -> AdapterReply.Answer {
        let token = FencingToken(rawValue: try needed(request.token, "token"))
        _ = try await register.apply(
            RegisterValue.bytes(try needed(request.value, "value")), token: token,
            key: try IdempotencyKey(runtime.randomHex(bytes: 16)))
        return AdapterReply.Answer()
    }
}
