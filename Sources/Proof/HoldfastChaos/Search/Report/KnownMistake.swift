/// The mistake that usually leads to a story, with its repair. It explains a finding, and decides nothing.
struct KnownMistake: Sendable {
    let what: String
    let repair: String

    var sentence: String { "\(what). Usual repair: \(repair)" }

    private init(_ what: String, repair: String) {
        self.what = what
        self.repair = repair
    }

    /// - Parameter seen: The names of the commands in the story. The advice blames no other command.
    init(breaking rule: LockRule, in scene: Scene, seen: Set<String>) {
        self =
            switch rule {
            case .twoHolders where scene.situation.hasLocalRival, .formerHolder where scene.situation.hasLocalRival:
                Self(
                    "the lock did not tell two owners in one process apart",
                    repair: "give each acquisition an identity of its own, not that of its process or connection")
            case .twoHolders: Self.twoHolders(in: scene)
            case .formerHolder: Self.formerHolder(in: scene, seen)
            case .tokenOrder:
                Self(
                    "a later holder got no larger token",
                    repair: "issue the token in the same step as the grant, from a counter that never expires")
            case .lapsedWrite:
                Self(
                    "the register accepted a write with a smaller token than it had seen",
                    repair:
                        "raise its fence at each read and write, and compare the token in the same step as the write"
                )
            case .noTokens:
                Self(
                    "a lock without fencing tokens cannot stop a holder that was paused beyond its lease",
                    repair: "issue a growing token with each grant; if the lock does not promise that, accept this")
            case .freeLock: Self.freeLock(in: scene, seen)
            case .minority:
                Self(
                    "no lock was granted while a minority of the nodes was away",
                    repair: "count a node that fails as one refusal, and go on with the others")
            case .keptLock:
                Self(
                    "the lock stayed taken after its release",
                    repair:
                        "release at every node, also after an error at one; let no client write or renew another's key"
                )
            case .shortExtension:
                Self(
                    "an extension succeeded, but the lock did not last until the new end",
                    repair: "set the new expiry at a majority of the nodes, and report success only then")
            case .stuckLock:
                Self(
                    "the lock stayed taken after its lease had ended",
                    repair: "set the value and its expiry in one command"
                        + (seen.contains("SETNX") ? ", as SET … NX PX does" : "") + ", and let only the holder renew it"
                )
            case .missedTurn:
                Self(
                    "a waiting client did not get the lock when it became free",
                    repair: "try again after subscribing to the signal, and when the holder's lease ends")
            }
    }

    private static func twoHolders(in scene: Scene) -> Self {
        switch (scene.outage, scene.strike?.disturbance) {
        case (.split?, _):
            Self(
                "two clients that reach different nodes both got the lock",
                repair: "require more than half of all configured nodes, also of those that do not answer")
        case (.restart?, _), (.amnesia?, _):
            Self(
                "a node that restarted granted a lock that was still held",
                repair: "set appendonly yes and appendfsync always, or keep a restarted node out for the longest lease")
        case _ where scene.situation.mode == .shared && scene.situation.rivalMode == .shared:
            Self(
                "a writer got the lock while a reader still held it",
                repair: "give each reader an entry with its own end, and let no reader change that of another")
        case (_, .pause?):
            Self(
                "a client that was paused in its operation relied on a lock that another one had got meanwhile",
                repair: "count the lease from before the first request, and test and take the lock in one step")
        case (_, .loss?), (_, .delay?):
            Self(
                "a command or reply that was lost or late led to a second holder",
                repair:
                    "count a node without an answer as a refusal, trust or delete only your own value, and count "
                    + "the lease from before the first request"
            )
        case (_, .some):
            Self(
                "a rival came between two commands, and one client too many got the lock",
                repair: "test and take the lock in one command or script")
        case (_, nil):
            Self(
                "the lock was granted while another client held it",
                repair: "test and take it in one step for the whole lease, and let a client delete only its own value")
        }
    }

    private static func formerHolder(in scene: Scene, _ seen: Set<String>) -> Self {
        func blame(_ commands: String...) -> String {
            commands.first(where: seen.contains).map { ", as a plain \($0) does" } ?? ""
        }
        return switch (scene.situation.operation, scene.strike) {
        case (.extend, _):
            Self(
                "a holder whose lease had ended extended a lock that was no longer its own"
                    + blame("PEXPIRE", "EXPIRE"),
                repair: "compare the lease's value and extend it in one step, and fail if the key is gone")
        case (_, nil):
            Self(
                "a holder whose lease had ended released the lock of the next holder" + blame("DEL", "UNLINK"),
                repair: "store a random value for each lease, and compare and delete it in one step")
        default:
            Self(
                "a release that was interrupted freed the lock of the next holder"
                    + (seen.isSuperset(of: ["GET", "DEL"]) ? ", as GET and then DEL do" : blame("DEL", "UNLINK")),
                repair: "compare the lease's value and delete it in one step")
        }
    }

    private static func freeLock(in scene: Scene, _ seen: Set<String>) -> Self {
        if scene.isLossless {
            return Self(
                "a free lock was not granted", repair: "let a refused client give back the parts that it has got")
        }
        return Self(
            "a client could not take and release a lock after an error",
            repair: "connect again after an error"
                + (seen.contains("EVALSHA") ? ", and send a script's source after NOSCRIPT" : ""))
    }
}
