import HoldfastRedis
import Synchronization

/// The servers whose votes one round may count. Each request names all of them, and a node refuses it if it knows that
/// one is superseded. So no quorum has both a superseded server and a node that knows of its successor.
///
/// A round keeps its view to the end. A later view might leave out a server whose vote the round has counted already.
final class VoterView: Sendable {
    struct Voter: Sendable, Equatable {
        let runID: String
        let identity: ServerID
        /// The id of the cluster in which the client has found it. A server can join another one without a restart.
        let cluster: String
    }

    /// By place; nil where no server may vote.
    let voters: [Voter?]
    /// ` @CLUSTER`, and the voters' identities in the form of ``Membership/text``.
    let text: String
    /// By place: the encoded last argument of a request, which is the voter's run id and ``text``.
    let encoded: [[UInt8]]

    init(_ voters: [Voter?]) {
        var members = Membership()
        for (place, voter) in voters.enumerated() { members[place] = voter?.identity ?? .absent }
        let text = " @\(voters.lazy.compactMap { $0?.cluster }.first ?? "")\(members.text)"
        self.voters = voters
        self.text = text
        encoded = voters.map { RedisCommand.encodeArgument(RedisArgument($0.map { $0.runID + text } ?? "")) }
    }
}

/// The view with which a client's next round begins.
final class CurrentView: Sendable {
    private let state: Mutex<VoterView>

    init(nodes: Int) { state = Mutex(VoterView(Array(repeating: nil, count: nodes))) }

    var value: VoterView { state.withLock { $0 } }

    func set(_ voter: VoterView.Voter?, at place: Int) {
        state.withLock { view in
            guard view.voters[place] != voter else { return }
            var voters = view.voters
            voters[place] = voter
            view = VoterView(voters)
        }
    }
}
