import Foundation
import HoldfastProcess
import HoldfastRuntime
import HoldfastValues
import Logging

/// Records who has changed a run or revoked a lock, as one event of the logger `holdfast.audit`. All its facts
/// are metadata, and none is a text of the run.
package enum Audit {
    package enum Action: String, Sendable {
        case answer, cancel, resume, fork, delete, erase, attach
        case undo, dismiss
        case acceptPrompt = "accept_prompt"
        case setSwitch = "set_switch"
        case setCap = "set_cap"
        case removeCap = "remove_cap"
        case activateKey = "activate_key"
        case revokeLock = "revoke_lock"
        case refuseToken = "refuse_token"
    }

    /// Why the name in a line can be believed.
    package enum Proof: String, Sendable {
        /// The caller has sent the secret of the token with this name.
        case token
        /// A proxy that has sent its secret says that this person has signed in.
        case proxy
        /// Nothing: it is the caller's own word.
        case claimed
    }

    package struct Actor: Sendable {
        let name: String
        let proof: Proof

        package init(_ name: String, _ proof: Proof) {
            self.name = name
            self.proof = proof
        }
    }

    package static let label: String = "holdfast.audit"
    /// The caller that a server has authenticated for this task.
    @TaskLocal package static var actor: Actor?
    /// False while a benchmark removes the runs that it has made itself.
    @TaskLocal package static var isRecording: Bool = true

    /// The user of this process, and its machine.
    package static let processUser: String = {
        let user: String = Environment.variable("USER").flatMap { $0.isEmpty ? nil : $0 } ?? "uid \(getuid())"
        return "\(user)@\(ProcessInfo.processInfo.hostName)"
    }()

    /// - Parameter claimed: The name that the caller has given, if any.
    package static func record(
        _ action: Action, run: String?, by claimed: String = "", _ details: [String: String] = [:]
    ) {
        guard isRecording else { return }
        let who: Actor = actor ?? Actor(claimed.isEmpty ? processUser : claimed, .claimed)
        var fields: [String: String] = details
        fields["action"] = action.rawValue
        fields["at"] = RQTime.format(LiveRuntime().wallTime)
        fields["run"] = run
        fields["who"] = who.name
        fields["proof"] = who.proof.rawValue
        if !claimed.isEmpty, claimed != who.name { fields["claimed"] = claimed }
        Logger(label: label).notice("\(action.rawValue)", metadata: fields.mapValues { .string($0) })
    }
}
