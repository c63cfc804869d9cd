import HoldfastRedis
import Synchronization

/// The replies of the nodes to a script that is not a step of a lock, in the order in which they arrive.
final class NodeReplies: ReplySink {
    typealias Reply = (node: Int, result: Result<RedisReply, RedisError>)

    let stream: AsyncStream<Reply>
    private let continuation: AsyncStream<Reply>.Continuation
    private let servers: [String]
    /// By node: sends the call again with the script's source.
    private let repeats: Mutex<[Int: @Sendable (NodeReplies) -> Void]> = Mutex([:])

    init(servers: [String]) {
        self.servers = servers
        (stream, continuation) = AsyncStream.makeStream()
    }

    /// Sends a call by its digest, and once more with its source if the node has forgotten the script.
    func send(_ call: ScriptCall, to node: LockNode, onlyTo runID: String?) {
        @Sendable func submit(bySource: Bool, to replies: NodeReplies) {
            let encoded: [UInt8] = call.script.encodeCall(
                keys: call.keys, arguments: RedisArguments(call.arguments), bySource: bySource)
            node.client.submit(encoded, onlyTo: runID, to: replies, tag: node.index)
        }
        repeats.withLock { $0[node.index] = { submit(bySource: true, to: $0) } }
        submit(bySource: false, to: self)
        call.script.requestDigest(from: node.client)
    }

    func receive(_ outcome: ReplyOutcome, tag: Int) {
        switch outcome {
        case .failed(let error): continuation.yield((tag, .failure(error)))
        case .reply(let cursor) where cursor.kind == .error:
            let error: RedisError = RedisError(.server, .answered, cursor.text, server: servers[tag])
            if error.serverPrefix == "NOSCRIPT", let again = repeats.withLock({ $0.removeValue(forKey: tag) }) {
                return again(self)
            }
            continuation.yield((tag, .failure(error)))
        case .reply(let cursor): continuation.yield((tag, .success(cursor.materialized())))
        }
    }

    /// Ends the stream. Later replies are dropped.
    func finish() { continuation.finish() }
}

/// A call of a script for ``NodeReplies``.
struct ScriptCall: Sendable {
    let script: RedisScript
    let keys: [RedisArgument]
    let arguments: [RedisArgument]
}

extension LockCluster {
    /// Sends a command to each node that may vote, and only to that incarnation. The other nodes fail at once.
    /// - Parameter call: Makes the call for a node's index, and its run id with the ``VoterView``.
    func sendToVoters(_ call: (Int, String) -> ScriptCall) -> NodeReplies {
        let replies: NodeReplies = NodeReplies(servers: nodes.map(\.client.server))
        let view = rounds.dispatcher.view.value
        for node in nodes {
            guard let runID = view.voters[node.index]?.runID else {
                let reason: String = standings[node.index].reason
                replies.receive(
                    .failed(RedisError(.unreachable, .notSent, reason, server: node.client.server)), tag: node.index)
                continue
            }
            replies.send(call(node.index, runID + view.text), to: node, onlyTo: runID)
        }
        return replies
    }
}
