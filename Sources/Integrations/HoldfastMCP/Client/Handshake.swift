import HoldfastAgents

/// What a client and a server have agreed on.
struct Agreement: Sendable, Hashable {
    var revision: String
    /// The server says when its tools change.
    var announcesTools: Bool

    var isStateless: Bool { revision == Revision.stateless }
}

/// Finds out which revision a server speaks: first the stateless one is tried, then `initialize`.
struct Handshake: Sendable, Hashable {
    enum Step: Sendable, Hashable {
        case discover
        case initialize
        case agreed(Agreement)
    }

    private(set) var step = Step.discover
    /// The server did not answer `server/discover` in time. It may only have been slow to start.
    private var wasSilent = false
    private var isSecondTry = false

    /// Takes the answer to the present step.
    /// - Throws: Why the server cannot be used.
    mutating func receive(_ answer: Result<JSONValue, MCPError>) throws(MCPError) {
        switch (step, answer) {
        case (.discover, .success(let result)):
            try choose(from: result["supportedVersions"], result["capabilities"])
        case (.discover, .failure(let error)):
            if error.answer?.code.isStateless == true {
                try choose(from: error.answer?.data?["supported"], nil)
            } else if !isSecondTry, [.refused, .timedOut, .ended].contains(error.kind) {
                wasSilent = error.kind == .timedOut
                step = .initialize
            } else {
                throw error
            }
        case (.initialize, .success(let result)):
            let revision = result["protocolVersion"]?.string ?? "none"
            guard Revision.withSession.contains(revision) else { throw Self.unknown([revision]) }
            step = .agreed(Agreement(revision: revision, announcesTools: Self.announces(result["capabilities"])))
        case (.initialize, .failure(let error)):
            guard wasSilent, !isSecondTry, error.kind == .refused else { throw error }
            isSecondTry = true
            step = .discover
        case (.agreed, _): preconditionFailure("an agreement needs no more answers")
        }
    }

    private mutating func choose(from versions: JSONValue?, _ capabilities: JSONValue?) throws(MCPError) {
        let offered = (versions?.array ?? []).compactMap(\.string)
        if capabilities != nil, offered.contains(Revision.stateless) {
            step = .agreed(Agreement(revision: Revision.stateless, announcesTools: Self.announces(capabilities)))
        } else if offered.contains(where: Revision.withSession.contains) {
            step = .initialize
        } else {
            throw Self.unknown(offered)
        }
    }

    private static func announces(_ capabilities: JSONValue?) -> Bool {
        capabilities?["tools"]?["listChanged"]?.bool ?? false
    }

    private static func unknown(_ offered: [String]) -> MCPError {
        MCPError(
            .notUnderstood,
            "the MCP server speaks \(offered.joined(separator: ", ")), but this client speaks "
                + Revision.all.joined(separator: ", "), mayHaveActed: false)
    }
}
