import ArgumentParser
import Foundation
import HoldfastConnection
import HoldfastJobs
import HoldfastPrograms

struct EnqueueCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "enqueue", abstract: "Enqueue a job, and print its id or, with --wait, its result.",
        discussion: """
            Arguments are JSON. @FILE reads one from a file, and - from standard input. The job has \
            RQ's format: 'holdfast worker' and 'rq worker -S json' can both run it.

            Instead of a function you can give a command after --. A worker with --allow-commands runs it unchanged, \
            without a shell, and its output is the result.

            Exit status with --wait: 0 the job finished, 1 it failed, 75 it did not end within --patience.

            Examples:
              holdfast enqueue default holdfast.echo '"hello"' --wait
              holdfast enqueue reports tasks.build 2026 --kwargs '{"format": "pdf"}'
              holdfast enqueue reports tasks.build @order.json
              holdfast enqueue mail tasks.remind --in 2h --unique remind-7 --retries 3
              holdfast enqueue mail tasks.sum --depends-on report-2026 --or-failed
              holdfast enqueue reports tasks.build --webhook https://hooks.example/jobs
              holdfast enqueue default --timeout 1h --wait -- pg_dump --format=custom shop
            """)

    @Argument(help: "The queue's name.", completion: .queues)
    var queue: String

    @Argument(help: "The function to call, such as package.module.function.")
    var function: String?

    @Argument(help: ArgumentHelp("The positional arguments, each \(GivenJSON.help).", valueName: "json"))
    var arguments: [String] = []

    /// What stands behind `--`, as a JSON array; see ``marking(_:)``.
    @Option(help: .hidden)
    var behindTerminator: String?

    @Option(help: ArgumentHelp("The keyword arguments: an object, \(GivenJSON.help).", valueName: "json"))
    var kwargs: [String] = []

    @OptionGroup var enqueue: EnqueueOptions
    @OptionGroup var limits: LimitOptions

    @Flag(help: "Wait for the result and print it. With --result-ttl 0, the result is kept for 10 s.")
    var wait = false

    @Option(help: ArgumentHelp("How long --wait waits.", valueName: "time"))
    var patience = SpanArgument(.seconds(60))

    @OptionGroup var connection: ConnectionOptions
    @OptionGroup var output: OutputOptions

    /// The parser does not tell what stood before a `--` and what behind it. Here that makes the difference between a
    /// function's arguments and a command.
    static func marking(_ arguments: [String]) -> [String] {
        let arguments = protectingNumbers(in: arguments)
        guard arguments.first == configuration.commandName, let end = arguments.firstIndex(of: "--"),
            let words = try? JSONEncoder().encode(Array(arguments[(end + 1)...]))
        else { return arguments }
        return arguments[..<end] + ["--behind-terminator", String(decoding: words, as: UTF8.self)]
    }

    /// The parser takes a negative number for an option. A space in front, which JSON allows, prevents that. A number
    /// behind an option may be the option's value, and stays as it is.
    static func protectingNumbers(in arguments: [String]) -> [String] {
        // The words in front of the function's arguments: the command, the queue and the function, and an entry's name
        // and schedule.
        let head = arguments.first == configuration.commandName ? 3 : arguments.starts(with: ["cron", "set"]) ? 6 : nil
        guard let head else { return arguments }
        // The words of a command, such as `gzip -9`, stay as they are.
        let end = arguments.firstIndex(of: "--") ?? arguments.count
        let flags: Set<String> = ["--wait", "--json", "--quiet", "--adopt", "--or-failed", "--at-front", "--again"]
        func isNegative(_ word: String) -> Bool { word.first == "-" && word.dropFirst().first?.isNumber == true }
        return arguments.enumerated().map { place, argument in
            guard place >= head, place < end, isNegative(argument) else { return argument }
            let before = arguments[place - 1]
            let mayBeValue = before.hasPrefix("--") && !before.contains("=") && !flags.contains(before)
            return mayBeValue ? argument : " " + argument
        }
    }

    private var wordsBehind: [String] {
        behindTerminator.flatMap { try? JSONDecoder().decode([String].self, from: Data($0.utf8)) } ?? []
    }

    func validate() throws {
        if function == nil, wordsBehind.isEmpty {
            throw ValidationError("Give a function, or a command after --.")
        }
    }

    private func payload() throws -> JobPayload {
        if let function {
            // Behind -- a negative number is not taken for an option.
            return try JobPayload(
                function: function, argumentsJSON: (arguments + wordsBehind).map(GivenJSON.text),
                keywordsJSON: GivenJSON.keywords(kwargs))
        }
        guard kwargs.isEmpty else {
            throw CommandFailure("--kwargs is for functions; put a command's arguments after --", code: .usage)
        }
        return try JobPayload(function: CommandJob.function, arguments: wordsBehind)
    }

    func run() async throws {
        try function.map(GivenFunction.warn)
        let payload = try payload()
        var options = try enqueue.options()
        options.limit = limits.value
        // Without a record, an outcome would look like a job that does not exist.
        if wait, enqueue.resultTtl?.duration == .zero { options.resultTTL = .span(.seconds(10)) }
        if wait, enqueue.failureTtl?.duration == .zero { options.failureTTL = .span(.seconds(10)) }
        let job = NewJob(payload, options: options)
        let name = try QueueName(queue)
        try await connection.withJobsClient { client in
            let queue = try Queue(name, client: client, keys: .configured())
            let id = try await queue.enqueue([job])[0]
            guard wait else {
                if output.json { return try Output.standard.json(OutcomeReport(id: id.text, queue: name.text)) }
                return try Output.standard.line(id.text)
            }
            let result = try await queue.result(of: id, patience: patience.duration, output)
            try OutcomeReport(result, queue: name).show(output)
        }
    }
}
