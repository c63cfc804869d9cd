import ArgumentParser
import Glibc
import HoldfastAgents
import HoldfastBridge
import HoldfastChaos
import HoldfastCluster
import HoldfastConnection
import HoldfastDocuments
import HoldfastJobs
import HoldfastLocks
import HoldfastMetrics
import HoldfastProcess
import HoldfastRedis
import HoldfastRuntime
import HoldfastWorkflows
import NIOCore
import NIOPosix

struct BridgeCommand: AsyncParsableCommand, ProgramRunner {
    static let configuration = CommandConfiguration(
        commandName: "bridge", abstract: "Serve locks and durable runs to a program in another language.",
        discussion: """
            A library, such as the Python package holdfast-agents, starts this command as its child and talks to it \
            over standard input and output, in lines of JSON. docs/reference/bridge.md describes the messages.

            The locks and runs belong to the parent process. They are free at once when it ends, and after their lease \
            when it is paused. This command ends with its input, and ignores SIGTERM, SIGINT and SIGHUP so that the \
            parent can stop in order.

            If nothing names servers, the first request starts the embedded cluster in the project's .holdfast.

            Examples:
              holdfast bridge --dir ./cluster
              holdfast bridge --store redis://s
              holdfast bridge --nodes redis://a,redis://b,redis://c --store redis://s \\
                --keep-for 7d
            """)

    /// The parent's main file, whose project has the embedded cluster.
    @Option(help: .private) var mainFile: String?
    /// The parent's file that has imported the client.
    @Option(help: .private) var importingFile: String?

    var program: String? {
        ProjectDirectory.program(main: mainFile, importer: importingFile, home: Environment.variable("HOME"))
    }

    @OptionGroup var connection: ConnectionOptions
    @OptionGroup var retention: RetentionOptions

    func run() async throws {
        // A signal to all processes of a service must not free a lock under a running block. A person who types the
        // messages can still press control-C.
        let isTyped = isatty(STDIN_FILENO) == 1
        Interruption.current?.ignore { $0 == .terminate || !isTyped }
        let parent: Int32 = getppid()
        let loop: any EventLoop = MultiThreadedEventLoopGroup.singleton.next()
        let strand: any Strand = NIOTransport(group: loop).makeStrand()
        let channel: StandardChannel = try await StandardChannel(on: loop)
        let witness: ApplicationWitness? = try ApplicationWitness.ofThisProcess()
        let plain: any Runtime = witness?.runtime ?? StrandRuntime(strand)
        let runtime: any Runtime = try TestClock.path.map { try TestClock(plain, path: $0) } ?? plain
        let session: BridgeSession = BridgeSession(
            servers: servers(on: loop, runtime, witness), release: Version.release,
            person: ConnectionOptions.person, executor: strand.executor, runtime: LiveRuntime()
        ) { activity in
            switch activity {
            case .accepted(let run): witness?.accepted(run)
            case .unprotectedCall(let call): witness?.began(call)
            case .entered(let run): witness?.entered(run)
            case .left(let run): witness?.left(run)
            }
        }
        try await session.run(read: channel.read, write: channel.write) {
            // A fork of the parent may keep the input open after the parent's end.
            if getppid() != parent { return .ended }
            return ProcessStat(pid: parent)?.isStopped == true ? .paused : .running
        }
    }

    private func servers(on loop: any EventLoop, _ runtime: any Runtime, _ chaos: ApplicationWitness?) -> BridgeServers
    {
        // A worker may ask for them long after the first meters were made.
        let metrics: PrometheusMetrics = .bootstrapped()
        return BridgeServers { [connection] in
            try await Self.joinEmbeddedCluster(connection)
            let nodes: LockClusterConfiguration = try Self.explained { try connection.lockConfiguration() }
            return try await connection.openLocks(nodes, runtime: chaos?.runtime ?? LiveRuntime()) {
                chaos?.record($0)
            } transport: {
                NIOTransport(tls: try connection.tls.provider(for: $0), group: loop)
            }
        } runs: { [connection, retention = retention.retention] in
            try await Self.joinEmbeddedCluster(connection)
            let store: RedisConfiguration = try Self.explained { try connection.storeConfiguration() }
            let keys: RQKeys = try RQKeys.configured()
            let client: RedisClient = RedisClient(
                store, scripts: JobScripts.all,
                transport: NIOTransport(tls: try connection.tls.provider(for: [store]), group: loop), runtime: runtime)
            do { try await keys.checkStore(of: client) } catch {
                await client.close()
                throw error
            }
            var runs: AgentRuns = AgentRuns(client, keys: keys)
            runs.workerRetention = retention
            return runs
        } witness: { [connection] runs, servers in
            let hasNodes: Bool = try Self.explained { try connection.canLock() }
            let locks: LockCluster? = hasNodes ? try await servers.locks() : nil
            return try Self.explained { try runs.witnessed(by: locks) }
        } monitor: { worker, runs, host, port, announce in
            do {
                try await MetricsEndpoint(metrics: metrics, host: host, port: port)
                    .serve(worker, runs.client, locks: runs.locks, announce: announce) { try await worker.run() }
            } catch let failure as CommandFailure { throw BridgeError(.unavailable, failure.sentence) }
        } erase: { runs, owner, namespaces, force, patience, person in
            let library: DocumentLibrary = DocumentLibrary(DocumentLibrary.directory(nil) { Environment.variable($0) })
            return try await runs.erase(
                owner, libraries: [library.factDirectory], namespaces: namespaces, force: force, patience: patience,
                by: person)
        }
    }

    private static func joinEmbeddedCluster(_ connection: ConnectionOptions) async throws {
        do { try await connection.joinEmbeddedCluster(creating: true) } catch let error as ClusterError {
            throw BridgeError(.unavailable, error.description)
        } catch {
            try explained { throw error }
        }
    }

    private static func explained<Value>(_ body: () throws -> Value) throws -> Value {
        do { return try body() } catch let failure as CommandFailure {
            throw BridgeError(failure.code == .usage ? .invalid : .unavailable, failure.sentence)
        } catch let error as SettingsError {
            throw BridgeError(error.isUsage ? .invalid : .unavailable, error.description)
        }
    }
}
