/// How the shared connection and the lent ones are opened, and how they stay authenticated.
extension Link {
    /// Opens the stream of a pipeline. On the strand only.
    func open(_ pipeline: Pipeline) {
        let configuration: RedisConfiguration = configuration(for: pipeline.address)
        transport.open(
            configuration.address, secure: configuration.secure, serverName: configuration.serverName,
            timeout: configuration.connectTimeout, on: strand, events: pipeline)
    }

    /// Makes an open pipeline usable, or ends it. On the strand only.
    /// - Parameter onReady: Called on the strand.
    func shakeHands(
        on pipeline: Pipeline, scripts: [RedisScript], onReady: @escaping @Sendable (ServerInfo, StorePromise?) -> Void
    ) {
        guard let source = configuration.passwordSource else {
            return shakeHands(on: pipeline, password: configuration.password, scripts: scripts, onReady: onReady)
        }
        source.password { [weak self, strand] result in
            strand.execute { [weak self] in
                switch result {
                case .success(let password):
                    self?.shakeHands(on: pipeline, password: password, scripts: scripts, onReady: onReady)
                case .failure(let error):
                    pipeline.end(RedisError(error.code, .notSent, error.message, server: pipeline.server))
                }
            }
        }
    }

    private func shakeHands(
        on pipeline: Pipeline, password: String?, scripts: [RedisScript],
        onReady: @escaping @Sendable (ServerInfo, StorePromise?) -> Void
    ) {
        var configuration: RedisConfiguration = configuration(for: pipeline.address)
        configuration.password = password
        // A proxy accepts at once, and makes its own TLS handshake with the server while the first answer is due.
        if configuration.isConnectTimeoutSet { pipeline.allow(extra: configuration.connectTimeout) }
        let handshake = Handshake(configuration, scripts: scripts, isReplicatedShard: isReplicatedShard)
        let sink = HandshakeSink(handshake, on: pipeline) { [weak self, configuration, watch] verdict in
            switch verdict {
            case .pending, .asks: break
            case .ready(let info, let promise):
                pipeline.allow(extra: .zero)
                if let replicas = promise?.replicas, replicas > 0 {
                    self?.raiseBarrier(on: pipeline, replicas: replicas)
                }
                pipeline.enableGate(watch, configuration)
                pipeline.keepAuthenticated(configuration)
                onReady(info, promise)
            case .refused(let error):
                if error.code == .handshakeRefused, let password { configuration.passwordSource?.refused(password) }
                pipeline.end(error)
            }
        }
        sink.start()
    }
}

extension Pipeline {
    /// Sends the source's newest password at intervals, because services close a connection whose token has expired. A
    /// server that refuses it keeps the connection as it was. A subscriber may not send it, and reconnects instead.
    fileprivate func keepAuthenticated(_ configuration: RedisConfiguration) {
        guard let source = configuration.passwordSource else { return }
        nextAuthentication = strand.schedule(after: source.refreshInterval) { [weak self] in
            guard let self, closedReason == nil, onPush == nil else { return }
            source.password(isRefresh: true) { [weak self] result in
                guard case .success(let password) = result else { return }
                _ = self?.append(Handshake.authentication(configuration.username, password), .nobody)
            }
            keepAuthenticated(configuration)
        }
    }
}
