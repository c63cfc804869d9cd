import FoundationEssentials
package import HoldfastProcess

/// The Python that runs jobs and tools.
package enum PythonCommand {
    /// - Parameters:
    ///   - modules: The process imports them before it takes calls.
    ///   - variables: Added to those of this process.
    package static func host(modules: [String], directory: String? = nil, variables: [String: String] = [:]) -> Command
    {
        let program: String? = try? FileManager.default.destinationOfSymbolicLink(atPath: "/proc/self/exe")
        var variables: [String: String] = variables
        variables["HOLDFAST_PROGRAM"] = program
        var command: Command = Command(interpreter(beside: program), ["-m", "holdfast_agents._host"] + modules)
        command.environment = WorkerSecrets.forPython(adding: variables)
        command.directory = directory
        (command.input, command.output, command.leavesTerminal) = (.pipe, .pipe, true)
        return command
    }

    /// Whether this is a name such as `shop.tools`.
    package static func isModule(_ name: String) -> Bool {
        name.split(separator: ".", omittingEmptySubsequences: false).allSatisfy { part in
            part.first?.isNumber == false && part.allSatisfy { $0.isLetter || $0.isNumber || $0 == "_" }
        }
    }

    /// A program that pip has installed belongs to the Python of its environment, whether or not that is activated.
    package static func interpreter(beside program: String?) -> String {
        if let chosen = Environment.variable("HOLDFAST_PYTHON"), !chosen.isEmpty { return chosen }
        guard let folder = program.map({ $0.split(separator: "/").dropLast().joined(separator: "/") }),
            FileManager.default.fileExists(atPath: "/\(folder)/../pyvenv.cfg")
        else { return "python3" }
        return "/\(folder)/python3"
    }
}
