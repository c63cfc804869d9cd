import Foundation

extension Rule {
    /// The simulator runs many machines on one thread of one process, and a seed must repeat there. So the modules that
    /// it runs take threads and the process's identity from `Runtime`, share nothing, and order nothing by address.
    static let processState = Rule(name: "process-state") { file in
        guard file.isSwift, simulated.contains(file.module ?? ""), excused[String(file.components.last ?? "")] == nil
        else { return [] }
        let suspects = processWide.filter { file.contains($0.word) }
        return file.lines.enumerated().compactMap { index, line in
            let breach = suspects.first { word, pattern, _ in
                line.contains(word) && SourceFile.code(line).range(of: pattern, options: .regularExpression) != nil
            }
            return breach.map { (index + 1, $0.instead) }
        }
    }

    private static let simulated: Set<String> = Set(
        "Redis Locks Fencing Resources JobSchema Jobs RunCore Models RunStore Agents Workflows Bridge"
            .split(separator: " ").map { "Holdfast\($0)" })

    private static let processWide: [(word: String, pattern: String, instead: String)] = [
        ("Dispatch", #"\bDispatch(Queue|Source)"#, "call `runtime.dispatch`"),
        ("Thread", #"\bThread[.( ]"#, "call `runtime.dispatch`"),
        ("getpid", #"\bgetpid\("#, "take `runtime.processID`"),
        ("Linux.", #"Linux\.(processID|hostName)"#, "take `runtime.processID` or `runtime.hostName`"),
        ("ProcessInfo", #"processInfo\.(processIdentifier|hostName)"#, "take that from the runtime"),
        ("LiveRuntime", #"LiveRuntime\(\)\."#, "use the runtime that was passed in"),
        ("Mutex", #"(static |^(private )?)(let|var) .*\bMutex\b"#, "keep it in `client.storage`, or in its owner"),
        ("Atomic", #"(static |^(private )?)(let|var) .*\bAtomic\b"#, "keep it in `client.storage`, or in its owner"),
        ("nonisolated", #"nonisolated\(unsafe\).* static var"#, "keep it in `client.storage`, or in its owner"),
        ("ObjectIdentifier", #"(\[|Set<)ObjectIdentifier[:>]"#, "use `IdentityMap`, whose order is no address"),
    ]

    /// Why these files may keep to the real process.
    private static let excused: [String: String] = [
        "Audit.swift": "it only logs who has acted, and when",
        "OneTimeWarning.swift": "it only decides whether a line is logged",
        "ServerWaits.swift": "it only feeds the metrics of the process",
        "ChaosProbe.swift": "it reports to chaos with real processes",
        "ProcessWatch.swift": "it reads /proc, and the simulator passes in another",
        "LockClusterConfiguration.swift": "it has the default of a label, which the simulator sets",
        "RedisPasswordSource.swift": "it reads a real file, which may block",
        "ClientStorage.swift": "its keys are types, and it never lists them",
        "LocalRepeaters.swift": "it finds closures, which exist once in a process",
        "AgentRuns+CommittedRuns.swift": "it knows PostgreSQL's outboxes, which are not simulated",
    ]
}
