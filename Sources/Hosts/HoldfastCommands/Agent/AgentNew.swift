import ArgumentParser
import Foundation
import HoldfastProcess
import HoldfastRuntime

/// `holdfast agent new`
struct AgentNew: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "new", abstract: "Write a first agent file, ready to run.",
        discussion: """
            Examples:
              holdfast agent new clerk.yml
              holdfast agent run clerk.yml "What day is it?"
            """)

    @Argument(help: "The new file. It must not exist; its folder is made if needed.", completion: .file())
    var file = "agent.yml"

    @OptionGroup var output: OutputOptions

    func run() async throws {
        let path = file.hasSuffix(".yml") || file.hasSuffix(".yaml") ? file : file + ".yml"
        let url = URL(filePath: path)
        do {
            try FileManager.default.createDirectory(
                at: url.deletingLastPathComponent(), withIntermediateDirectories: true)
            try Data(Self.text(name: url.deletingPathExtension().lastPathComponent).utf8)
                .write(to: url, options: .withoutOverwriting)
        } catch {
            let exists = FileManager.default.fileExists(atPath: path)
            throw CommandFailure(
                exists
                    ? "\(path) exists already; give another name"
                    : "\(path) cannot be written: \(error.systemReason)",
                code: .usage)
        }
        try output.done("Wrote \(path). Try: holdfast agent run \(path.shellWord) \"What day is it?\"", ["file": path])
    }

    static func text(name: String) -> String {
        let letters = name.unicodeScalars.map { scalar in
            scalar.isASCII && (scalar.properties.isAlphabetic || scalar.properties.numericType != nil)
                ? Character(scalar) : "-"
        }
        return """
            # Check this file with 'holdfast agent check'. docs/reference/agent-files.md lists all fields.
            name: \(letters.isEmpty ? "agent" : String(letters.prefix(64)))
            # It needs the variable OPENAI_API_KEY. Others: anthropic:NAME, or a model of your own server,
            # {name: llama3, base_url: "http://localhost:11434/v1"}
            model: openai:gpt-4.1-mini
            instructions: |
              You keep notes for the user. Answer in one or two sentences.
            tools:
              # Any program is a tool. It reads {"args": [], "kwargs": {...}} and writes its result.
              - name: today
                description: Tells the date and the time in UTC.
                command: date -u
                effect: pure
              # read_value and write_value, for values whose names begin with notes/. If another run changes a value
              # after this one has read it, the write is refused, and the model reads again.
              - values: notes/
              # Your own tools get that protection with 'reads' and 'writes'; see docs/python/shared-state.md.
              # - name: get_order
              #   description: Shows an order.
              #   command: ./order.py
              #   arguments: {order: string}
              #   effect: pure
              #   reads: order/{order}
              # - name: refund
              #   description: Pays an order back.
              #   command: ./refund.py
              #   arguments: {order: string}
              #   writes: order/{order}
            limits:
              turns: 20
              time: 10m

            """
    }
}
