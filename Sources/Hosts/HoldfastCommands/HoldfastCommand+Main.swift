import ArgumentParser
import Foundation
import HoldfastAgents
import HoldfastProcess
import Logging
import Synchronization

extension Logger.Level {
    /// As other programs write them too: `INFO`, `warn`.
    init?(written: String) {
        let name = written.lowercased()
        self.init(rawValue: name == "warn" ? "warning" : name)
    }
}

extension HoldfastCommand {
    /// Runs the command line of this process and ends it with the exit status that `holdfast --help` describes.
    package static func runAndExit() async -> Never {
        // A reader that goes away (`| head`) must not end a command in the middle of its work.
        signal(SIGPIPE, SIG_IGN)
        // The usual 1024 are too few for a gateway's clients.
        OpenFiles.raiseLimit()
        let written = GivenVariable.text("HOLDFAST_LOG") ?? ""
        let level = Logger.Level(written: written)
        let audit = AuditLogHandler(destination: GivenVariable.text("HOLDFAST_AUDIT") ?? "")
        LoggingSystem.bootstrap { label -> any LogHandler in
            label == Audit.label ? audit : VisibleLogHandler(label: label, level: level ?? .warning)
        }
        if level == nil, !written.isEmpty {
            let known = Logger.Level.allCases.map(\.rawValue).joined(separator: ", ")
            Logger(label: "holdfast").warning("HOLDFAST_LOG is \(written), which is no log level; there are \(known)")
        }
        do {
            // As a container's first process it gets the children of processes that have ended.
            let collector = try OrphanCollector()
            defer { withExtendedLifetime(collector) {} }
            defer { for backlog in [OutputBacklog.standard, .error] { backlog.drain() } }
            try await withInterruption {
                let arguments = try GivenArguments.texts(GivenArguments.words)
                var command = try parseAsRoot(GivenArguments.prepared(arguments))
                let program = (command as? any ProgramRunner)?.program
                ConnectionOptions.program.withLock { $0 = program }
                // The bridge joins at its first request, so that its parent gets a failure as a reply.
                if !(command is BridgeCommand), let connection = ConnectionOptions.find(in: command) {
                    if (command as? any LockNodeStarter)?.canStartNodes != true || connection.namesUsableNodes {
                        try await connection.joinEmbeddedCluster(creating: false)
                    }
                    connection.tellChildren()
                }
                // That command hands its signals on.
                let suspension: SignalHandler? =
                    command is LockCommand ? nil : try SignalHandler.suspendingKeptGroups()
                defer { suspension?.remove() }
                if var asynchronous = command as? any AsyncParsableCommand {
                    try await ShardCoverage.around(type(of: command)) {
                        try await CommandTracing.around { try await asynchronous.run() }
                    }
                } else {
                    try command.run()
                }
            }
        } catch let ended as EndedBySignal {
            ended.signal.endThisProcess()
        } catch {
            var ending = Ending.of(error)
            if let text = ending.output {
                do { try Output.standard.line(text) } catch { ending = Ending.of(error) }
            }
            if let text = ending.complaint { try? Output.error.line(text.visible) }
            if ending.code == .interrupted { Interruption.endByControlC() }
            Foundation.exit(ending.code.rawValue)
        }
        Foundation.exit(ExitCode.ok.rawValue)
    }
}
