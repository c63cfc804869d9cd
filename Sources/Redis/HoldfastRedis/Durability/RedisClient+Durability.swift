import HoldfastRuntime
import Synchronization

extension RedisClient {
    /// An operator can change the settings of a running server, so a reading counts only for this long.
    private static let settingsLifetime: Duration = .seconds(10)
    /// A new server rewrites its file for the first time at 64 MB or in an erasure. That must not fail any work.
    private static let rewritePatience: Duration = .seconds(10)

    /// Refuses a store that could lose acknowledged writes. Calls of ``RedisScript/durable`` scripts do that too.
    /// - Throws: `handshakeRefused`, or why there is no connection.
    package func checkDurability() async throws(RedisError) {
        try await repeating(isIdempotent: true) { () throws(RedisError) in
            try await checkDurability(on: try await link.connection(patience: configuration.connectTimeout))
        }
    }

    /// Checks the connection that is about to carry a write, so that no reconnection can come in between.
    func checkDurability(on connection: Link.ReadyConnection) async throws(RedisError) {
        let now = runtime.now
        let isKnownSafe = connection.safeSince.withLock { since in
            guard let age = since?.duration(to: now) else { return false }
            if age < Self.settingsLifetime { return true }
            // Only this caller reads again. The others go on, so that they do not all ask at once.
            since = now
            return false
        }
        if isKnownSafe { return }
        var promise = try await readPromise(on: connection)
        while promise.isPending, now.duration(to: runtime.now) < Self.rewritePatience {
            do { try await runtime.sleep(for: .milliseconds(50)) } catch { throw cancelled.asNotSent() }
            promise = try await readPromise(on: connection)
        }
        if promise.replicas > 0 {
            let raised = Promise<Void>()
            strand.execute { [link, promise] in
                link.raiseBarrier(on: connection.pipeline, replicas: promise.replicas)
                raised.resolveVoid()
            }
            try await raised.wait(onCancel: cancelled.asNotSent())
        }
        let refusal = promise.refusal(of: link.configuration(for: connection.pipeline.address))
        // A store that is refused is read for each write, so that its repair counts at once.
        connection.safeSince.withLock { $0 = refusal == nil ? now : nil }
        guard let refusal else { return }
        var error = RedisError(.handshakeRefused, .notSent, "\(refusal.cause): \(refusal.remedy)", server: server)
        error.source = .settings
        throw error
    }

    private func readPromise(on connection: Link.ReadyConnection) async throws(RedisError) -> StorePromise {
        do {
            let settings = try await readSettings(on: connection).settings
            return StorePromise(settings, link.configuration, isReplicatedShard: link.isReplicatedShard)
        } catch { throw error.asNotSent() }
    }

    /// - Parameter store: The store to which this server belongs, if this client talks to the server directly.
    /// - Returns: The settings, and all fields of `INFO`.
    func readSettings(
        on connection: Link.ReadyConnection, of store: RedisConfiguration? = nil
    ) async throws(RedisError) -> (settings: StoreSettings, info: [String: String]) {
        let commands = [RedisCommand("INFO")] + StoreSettings.commands(for: store ?? configuration)
        var replies: [RedisReply?] = []
        for outcome in await send(commands, on: connection) {
            if case .failure(let error) = outcome, error.code != .server || error.isPassing { throw error }
            replies.append(try? outcome.get())
        }
        let info = ServerInfo.fields(of: replies.removeFirst()?.text ?? "")
        return (StoreSettings(info: info, replies: replies), info)
    }
}

extension Link {
    var isReplicatedShard: Bool { watch?.promotion(for: configuration).hasReplicas == true }

    /// On the strand only.
    func raiseBarrier(on pipeline: Pipeline, replicas: Int) {
        pipeline.enableBarrier(configuration(for: pipeline.address), replicas: replicas) { [watch, configuration] in
            watch?.promotion(for: configuration).passedOver.count ?? 0
        }
    }
}
