import HoldfastHistory
import HoldfastJobs
import HoldfastProcess

/// A user's own programs, which a scenario runs in place of a workload. Each is a command line for a shell.
package struct Application: Sendable, Hashable {
    /// Runs once, before the workers start.
    var setup: String?
    /// Runs until SIGTERM. Faults strike it together with all that it has started.
    var worker: String
    /// Starts runs. It is started again whenever it ends, until the time is over.
    var load: String?
    /// An operator's routine work, such as a migration. Each runs once under the load, in an order from the seed.
    var operations: [String] = []
    /// Judges the application's data after the workers have stopped: 0 is right, and 1 is wrong.
    var check: String
    /// Queues whose jobs must end before the workers are stopped, besides those that the workers say they serve.
    var queues: [QueueName] = []
    /// The percentage of the runs that must complete.
    var completing: Int?
    /// Where the commands run; nil for the current directory.
    var directory: String?
    /// The aimed faults of the run that this one replays.
    var recorded: [WorkLog.Hit] = []

    static let checkName: String = "check"

    /// Variables that could lead a command to other servers than the run's, or give it their passwords.
    private static let hidden: Set<String> = [
        "HOLDFAST_ARCHIVE", "HOLDFAST_DIR", "HOLDFAST_NODES_PASSWORD_FILE", "HOLDFAST_NODES_PASSWORD_COMMAND",
        "HOLDFAST_STORE_PASSWORD_FILE", "HOLDFAST_STORE_PASSWORD_COMMAND", "RQ_KEY_PREFIX",
    ]

    init(_ fields: inout FieldReader) throws(ChaosError) {
        func line(_ field: String, _ fields: inout FieldReader) throws(ChaosError) -> String? {
            let text: String? = try fields.text(field)
            if text?.allSatisfy(\.isWhitespace) == true { throw fields.complaint(field, "a command is expected") }
            return text
        }
        setup = try line("setup", &fields)
        load = try line("load", &fields)
        operations = try fields.list("operations") ?? []
        let (worker, check): (String?, String?) = (try line("worker", &fields), try line("check", &fields))
        for name in try fields.list("queues") ?? [] {
            do { queues.append(try QueueName(name)) } catch { throw fields.complaint("queues", "\(error)") }
        }
        if let text = try fields.text("completed") {
            guard let percentage = text.wholeMatch(of: /([0-9]+) ?%/).flatMap({ Int($0.1) }),
                (1...100).contains(percentage)
            else { throw fields.complaint("completed", "a share from 1% to 100% is expected, not \(text)") }
            completing = percentage
        }
        try fields.finish()
        guard let worker else { throw fields.complaint("worker", "is missing; name the command of your worker") }
        guard let check else {
            throw fields.complaint("check", "is missing; name a command that ends with 1 if your data is wrong")
        }
        self.worker = worker
        self.check = check
    }

    /// - Parameters:
    ///   - name: The name of the process in the run's logs and history.
    ///   - run: The directory of the run.
    func command(
        _ line: String, as name: String, run: String, nodes: [String], store: String, seed: UInt64,
        adding further: [String: String] = [:]
    ) -> Command {
        var command: Command = Command("sh", ["-c", line])
        var variables: [String: String] = [
            "HOLDFAST_NODES": nodes.joined(separator: ","), "HOLDFAST_STORE": store, "HOLDFAST_CHAOS_SEED": "\(seed)",
        ]
        // The runs have been read when the check begins, so one that it starts would look lost.
        if name != Self.checkName {
            variables[ApplicationWitness.runVariable] = run
            variables[ApplicationWitness.processVariable] = name
        }
        command.environment = .inheritBut(Self.hidden, variables.merging(further) { $1 })
        command.directory = directory
        command.output = .file("\(run)/logs/\(name).log")
        command.error = command.output
        command.grouping = .ownGroup
        command.keepsGroup = true
        command.leavesTerminal = true
        return command
    }
}

extension Application {
    /// The file that `holdfast chaos new` writes.
    package static let example: String = """
        # Run it with: holdfast chaos run FILE --report chaos-report
        about: Workers are killed and paused, and a lock node and the store restart.

        # A shell runs these in the folder of this file. HOLDFAST_NODES and HOLDFAST_STORE name the run's own servers.
        # Give them a database for tests, and no real services: the commands have their real effects.
        application:
          setup: python shop.py setup    # optional; runs first, for example to empty the tables
          worker: python shop.py work    # hf.serve, holdfast worker, rq or celery; a short lease saves time
          load: python shop.py load      # starts runs or jobs; it is repeated until the time is over
          check: python shop.py check    # runs last, and ends with 0 if your data is right, and with 1 if not
          # completed: 90%               # the share of the runs that must complete

        topology: {nodes: 3, workers: 3}

        # An aimed fault hits each job and step between its effects, and after its work, before that is recorded.
        # An aimed pause lasts until another worker has repeated the work. One at step.inside prefers code under a lock.
        faults:
          - {fault: kill, on: worker, every: 3s, points: [aimed]}
          - {fault: pause, on: worker, every: 10s, for: 1s, points: [aimed]}
          - {fault: pause, on: worker, every: 5s, for: 4s..5s, points: [step.inside]}
          - {fault: kill, on: node, every: 10s, for: 500ms..1s}
          - {fault: kill, on: store, every: 20s, for: 500ms..1s}
          # - {fault: drop-replies, on: store, every: 10s}    # the store executes requests, and their replies are lost

        # After these seconds, aimed faults go on until they have tested each place.
        budget: {seconds: 20, drain: 90s}

        """
}
