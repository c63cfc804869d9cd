import HoldfastAgents

/// What a crash test needs to know about a program: its commands, its model and its effects.
package struct CrashFile: Sendable {
    struct Model: Sendable {
        /// The variables that get the address of the stand-in model.
        var variables: [String] = ["OPENAI_BASE_URL", "OPENAI_API_BASE", "ANTHROPIC_BASE_URL"]
        /// The path of the script.
        var script: String = ""
        /// Tools that change nothing. The model may call them once more when it is asked again.
        var lookups: Set<String> = []
        /// Arguments of free text, which the model words differently when it is asked again.
        var vary: Set<String> = []
        /// The answers to requests that are no turns of the script, by the name of their schema, or under `text`.
        var answers: [String: JSONValue] = [:]
        /// Further words with which the program tells the model of a race that a write was refused.
        var refusals: [String] = []
    }

    /// The file, as the user named it.
    package var path: String
    /// The working directory of all commands.
    var directory: String
    var commands: [Role: String]
    var model: Model?
    var routes: [Route] = []
    /// With a race, the test tries interleavings and no faults.
    var race: Race?
    /// The agent file that a race tests, instead of a program with commands.
    package var agentPath: String?
    /// Commands that print how often each effect has happened.
    var counts: [String] = []
    /// More variables for all commands.
    package var variables: [String: String] = [:]
    /// The exit status with which the program says that it waits for a person.
    var waitStatus: Int32 = 77
    /// How long a command may take.
    var timeout: Duration = .seconds(120)
    /// How long a second copy may need to take a run over, for example until a lease ends.
    var takeover: Duration = .seconds(10)
    /// Remarks for the report.
    var notes: [String] = []

    /// The path of the model's script; nil for a program without a model.
    package var scriptPath: String? { race == nil ? model?.script : nil }

    package var isRace: Bool { race != nil }

    /// Whether the program can look its effects up, which further faults then test.
    var hasLookUps: Bool { routes.contains { $0.listing != nil } }

    /// The variables whose requests reach real services.
    package var forwardedVariables: [String] { Set(routes.filter { $0.forward != nil }.map(\.variable)).sorted() }

    /// Whether the commands can tell runs apart, so that several may go at once.
    var separatesRuns: Bool {
        // The tasks of a race use the same names in every run, for their data and for their locks.
        if isRace, !forwardedVariables.isEmpty { return false }
        return ([commands[.start] ?? ""] + counts).allSatisfy {
            $0.contains(isRace ? "{race}" : "{run}") || $0.contains("{dir}")
        }
    }
}

/// The commands of a crash file, by the names of their fields.
enum Role: String, Sendable, CaseIterable {
    case start, resume, approve, cancel, setup, teardown
}
