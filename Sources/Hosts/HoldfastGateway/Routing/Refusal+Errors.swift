import HTTPTypes
import HoldfastAgents
import HoldfastDocuments
import HoldfastJobs
import HoldfastLocks
import HoldfastRedis
import HoldfastResources
import Logging

extension Refusal {
    /// The answer that tells an error.
    init(_ error: any Error, _ logger: Logger) {
        switch error {
        case let error as Refusal: self = error
        case let error as RunError: self.init(error)
        case let error as JobsError: self.init(error)
        case let error as LockError: self.init(error)
        case let error as ResourceError: self.init(error)
        case let error as RedisError: self.init(error)
        case let error as DocumentError: self.init(error, logger)
        case is CancellationError:
            self.init(.serviceUnavailable, "closing", "this gateway is closing: ask again", retryAfter: .seconds(1))
        default:
            logger.error("A request failed with an unexpected \(type(of: error)).")
            self.init(.internalServerError, "failed", "the gateway has an error: see its log")
        }
    }

    private init(_ error: RunError) {
        switch error {
        case .invalid(let text): self.init(.badRequest, "invalid", text)
        case .notFound(let text): self.init(.notFound, "not-found", text)
        case .otherRequest: self.init(.unprocessableContent, "other-request", error.description)
        case .threadBusy: self.init(.conflict, "thread-busy", error.description, retryAfter: .seconds(1))
        case .wrongState(let text): self.init(.conflict, "state", text)
        case .store(let error): self.init(error)
        default: self.init(.internalServerError, "failed", error.description)
        }
    }

    private init(_ error: JobsError) {
        switch error.code {
        case .invalid, .unreadable: self.init(.badRequest, "invalid", error.message)
        case .tooLarge: self.init(.contentTooLarge, "too-large", error.message)
        case .noSuchJob, .noSuchWorker: self.init(.notFound, "not-found", error.message)
        case .forbidden: self.init(.forbidden, "internal", error.message)
        case .alreadyLive: self.init(.conflict, "live", error.message)
        case .wrongState: self.init(.conflict, "state", error.message)
        default:
            if let redis = error.redis {
                self.init(redis)
            } else {
                self.init(.internalServerError, "failed", error.message)
            }
        }
    }

    private init(_ error: LockError) {
        switch error {
        case .invalid(let text): self.init(.badRequest, "invalid", text)
        case .held(_, let retryAfter, _):
            self.init(.conflict, "held", error.description, retryAfter: retryAfter ?? .seconds(1))
        case .lost: self.init(.gone, "lost", error.description)
        case .unavailable:
            // Without the nodes' addresses, which are not for clients.
            self.init(.serviceUnavailable, "nodes", "no majority of lock nodes can vote", retryAfter: .seconds(1))
        case .cancelled: self.init(.serviceUnavailable, "closing", "this gateway is closing", retryAfter: .seconds(1))
        }
    }

    private init(_ error: ResourceError) {
        switch error {
        case .stale(_, let token, let fence):
            self.init(.preconditionFailed, "stale", error.description)
            headers[.fencingToken] = token.description
            headers[.fencingFence] = fence.description
        case .keyReused: self.init(.unprocessableContent, "keyReused", error.description)
        case .invalid(let text): self.init(.badRequest, "invalid", text)
        case .refused(let text): self.init(.forbidden, "refused", text)
        case .unavailable(let cause):
            self.init(.serviceUnavailable, "unavailable", cause.message, retryAfter: .seconds(1))
        }
    }

    private init(_ error: DocumentError, _ logger: Logger) {
        switch error.code {
        case .invalid: self.init(.badRequest, "invalid", error.message)
        case .notFound: self.init(.notFound, "not-found", error.message)
        case .unreadable, .missingProgram: self.init(.unprocessableContent, "unreadable", error.message)
        case .superseded, .changed: self.init(.conflict, "changed", error.message)
        default:
            // It names paths and servers, which are not for clients.
            logger.error("The library failed: \(error)")
            self.init(.serviceUnavailable, "library", "the library failed: see the gateway's log")
        }
    }

    private init(_ error: RedisError) {
        // Without the server's address, which is not for clients.
        let detail: String = error.source == .server ? "the store failed: \(error.message)" : error.message
        self.init(.serviceUnavailable, "store", detail, retryAfter: .seconds(1))
    }
}
