package import HoldfastAgents
import HoldfastJobs
import HoldfastLocks
import HoldfastRedis
import HoldfastResources

/// The failure of a request. docs/reference/bridge.md lists the codes.
package struct BridgeError: Error, Sendable, CustomStringConvertible {
    package enum Code: String, Sendable {
        case version, invalid, unavailable, cancelled, suspended, failed
        case notFound = "not_found"
        case wrongState = "wrong_state"
        case otherRequest = "other_request"
        case threadBusy = "thread_busy"
        case runBusy = "run_busy"
        case lockBusy = "lock_busy"
        case leaseLost = "lease_lost"
        case staleToken = "stale_token"
        case stepFailed = "step_failed"
    }

    package let code: Code
    package let description: String
    package var details: [String: JSONValue] = [:]

    package init(_ code: Code, _ message: String) { (self.code, description) = (code, message) }

    package var json: JSONValue {
        .object(details.merging(["code": .string(code.rawValue), "message": .string(description)]) { $1 })
    }

    package init(_ error: any Error) {
        if let known = error as? BridgeError {
            self = known
            return
        }
        self.init(Self.code(of: error), "\(error)")
        if case RunError.threadBusy(_, let run) = error { details["run"] = .string(run) }
    }

    private static func code(of error: any Error) -> Code {
        switch error {
        case is CancellationError, LockError.cancelled: .cancelled
        case LockError.invalid, RunError.invalid, ResourceError.invalid, ResourceError.keyReused: .invalid
        case LockError.held: .lockBusy
        case LockError.lost: .leaseLost
        case ResourceError.stale: .staleToken
        case RunError.notFound: .notFound
        case RunError.wrongState: .wrongState
        case RunError.otherRequest: .otherRequest
        case RunError.threadBusy: .threadBusy
        case is RedisError, LockError.unavailable, ResourceError.unavailable, RunError.store: .unavailable
        case let error as JobsError where error.code == .noSuchJob: .notFound
        case let error as JobsError where error.code == .wrongState: .wrongState
        case let error as JobsError where error.code == .alreadyLive: .otherRequest
        case let error as JobsError: error.redis == nil ? .invalid : .unavailable
        default: .failed
        }
    }
}
