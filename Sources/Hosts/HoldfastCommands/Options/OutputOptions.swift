import ArgumentParser
import HoldfastProcess

/// The form and the amount of a command's output.
struct OutputOptions: ParsableArguments {
    @Flag(name: .long, help: "Print JSON.")
    var json = false

    @Flag(name: .shortAndLong, help: "Print only the result. Errors are still reported.")
    var quiet = false

    func validate() throws {
        if json, quiet { throw ValidationError("Give --json or --quiet, not both.") }
    }

    /// Whether the log tells of events. Otherwise only the command itself does.
    var logsEvents: Bool { quiet || Environment.variable("HOLDFAST_LOG") != nil }

    /// Tells what a command has changed: `text` to people, `facts` with --json.
    func done(_ text: String, _ facts: some Encodable) throws {
        if json { try Output.standard.json(facts) } else { try remark(text) }
    }

    /// Says that a list is not complete. Programs that read only the list must not take it for the whole.
    func remarkOnRest(_ text: String) throws {
        if json || quiet { try Output.error.line(text) } else { try remark(text) }
    }

    /// Prints a remark for people, not a result. With --json and --quiet it prints nothing.
    func remark(_ text: String) throws {
        if !json, !quiet { try Output.standard.line(text.visible) }
    }
}
