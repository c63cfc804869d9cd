import ArgumentParser
import HoldfastAgentFiles
import HoldfastAgents

/// Which model a command asks, and how to reach it.
struct ModelOptions: ParsableArguments {
    @Option(
        name: .customLong("model"),
        help: ArgumentHelp(
            "openai:NAME for a model with OpenAI's chat completions, which most servers have, openai-responses:NAME "
                + "for its Responses API, anthropic:NAME, or scripted:FILE for a script (see docs/swift/agents.md).",
            valueName: "kind:name"),
        transform: ModelChoice.init(written:))
    var choice: ModelChoice?

    @Option(
        help: ArgumentHelp(
            "The URL of the model's API, such as http://localhost:11434/v1. Default: that of OpenAI or Anthropic.",
            valueName: "url"))
    var baseURL: String?

    @Option(
        help: ArgumentHelp(
            "The environment variable with the API key. Default: OPENAI_API_KEY or ANTHROPIC_API_KEY; with --base-url, "
                + "no key is sent.", valueName: "name"))
    var apiKeyEnv: String?

    @Option(
        help: ArgumentHelp(
            "How long the model's server may be silent before it is asked again, such as 90s. Default: 10m.",
            valueName: "time"))
    var modelTimeout: SpanArgument?

    func validate() throws {
        if choice == nil, baseURL != nil || apiKeyEnv != nil {
            throw ValidationError(
                "--base-url and --api-key-env describe the model that --model names, but there is no --model.")
        }
        if case .scripted = choice, baseURL != nil || apiKeyEnv != nil || modelTimeout != nil {
            throw ValidationError(
                "--base-url, --api-key-env and --model-timeout are not for a scripted model; leave them out.")
        }
        if let modelTimeout, modelTimeout.duration < .seconds(1) {
            throw ValidationError("--model-timeout must be at least 1s.")
        }
    }

    /// The model that `--model` names. Everything that is wrong here is found now.
    ///
    /// - Returns: nil without `--model`.
    /// - Throws: `ScriptError`, `CommandFailure` when the variable with the key is empty.
    func source() throws -> CommandAgent.Source? {
        switch choice {
        case nil: return nil
        case .scripted(let path): return .scripted(json: try ScriptedModel(path: path).json)
        case .served(let api, let name):
            // A key is not sent to where it was not meant for.
            let variable = apiKeyEnv ?? (baseURL == nil ? api.keyVariable : nil)
            _ = try ModelChoice.key(variable)
            var address = ModelAddress(api, name, baseURL: baseURL, keyVariable: variable)
            address.timeout = modelTimeout?.duration
            return .served(address)
        }
    }
}
