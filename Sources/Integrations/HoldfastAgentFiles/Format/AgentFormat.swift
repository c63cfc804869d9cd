import HoldfastAgents

/// The format of agent files.
enum AgentFormat {
    static let file = Form.record(
        Form.Record([
            .required("name", .text, "The agent's name, 1 to 64 of a-z, A-Z, 0-9, _ and -."),
            Form.Field("description", .prose, "What the agent does, for other agents that may ask it."),
            .required(
                "model", .either(.text, or: .record(Form.Record(model + [rate]))),
                "openai:NAME for chat completions, openai-responses:NAME, anthropic:NAME, or scripted:FILE."),
            Form.Field(
                "fallback", .list(.either(.text, or: .record(Form.Record(model)))),
                "Models that are asked, in this order, when the one before gives no answer."),
            Form.Field(
                "context", .list(.text), "The values that a run is started with. Tools use them as {context.NAME}."),
            Form.Field("secrets", .list(.text), "The same for values that must not be recorded, such as credentials."),
            Form.Field("concurrency", concurrency, "How many runs all workers together execute at once."),
            Form.Field("retention", retention, "How long the store keeps ended runs, and how many."),
            Form.Field("schedule", schedule, "When the agent starts by itself, while 'holdfast cron run' runs."),
            Form.Field("instructions", .prose, "What the model is told before everything else."),
            Form.Field("tools", .list(.kinds(ToolFormat.kinds)), "What the model may do."),
            Form.Field("limits", limits, "The bounds of a run."),
            Form.Field("price", price, "What the model costs for a million tokens, for the limit 'cost'."),
            Form.Field("conversation", conversation, "How runs of one conversation follow each other."),
            Form.Field(
                "answer", ToolFormat.arguments,
                "The fields of the last answer, which is JSON then; any text if not given."),
        ]))

    private static let concurrency: Form = .record(
        Form.Record([
            Form.Field("runs", .integer(1...1_000_000), "Runs of this agent."),
            Form.Field(
                "per", .map(.integer(1...1_000_000)), "Runs with the same context value, such as {customer: 2}."),
        ]))

    private static let retention: Form = .record(
        Form.Record([
            Form.Field("age", .span, "How long a run is kept after its end; 30d if not given."),
            Form.Field("runs", .integer(1...1_000_000_000), "The most ended runs in each state. The oldest go first."),
        ]))

    private static let schedule: Form = .record(
        Form.Record([
            .required("cron", .text, "Crontab's five fields, or @daily and the like."),
            Form.Field("zone", .text, "The time zone, such as Europe/Berlin; UTC if not given."),
            .required("input", .prose, "The task."),
            Form.Field("thread", .text, "The conversation that the runs continue."),
            Form.Field("context", .map(.text), "The context of the runs."),
        ]))

    private static let rate: Form.Field = Form.Field(
        "requests_per_minute", .integer(1...1_000_000), "How often all workers together may ask this model.")

    private static let model: [Form.Field] = [
        .required("name", .text, "As in the short form: anthropic:NAME. A name alone means chat completions."),
        Form.Field("base_url", .text, "The API's address, such as http://localhost:11434/v1."),
        Form.Field("api_key_env", .text, "The variable that holds the API key."),
        Form.Field("stream", .boolean, "Whether the answer is streamed; true if not given."),
        Form.Field("timeout", .span, "How long the server may be silent; 10m if not given."),
        Form.Field("options", .map(.anything), "More fields of each request, such as {reasoning_effort: low}."),
    ]

    private static let limits = Form.record(
        Form.Record([
            Form.Field("turns", .integer(1...1000), "Answers of the model; 20 if not given."),
            Form.Field("tool_calls", .integer(1...100_000), "Tool calls; 100 if not given."),
            Form.Field("parallel_calls", .integer(1...1000), "Tool calls at the same time; 8 if not given."),
            Form.Field("time", .span, "The whole run, not counting the time that it waits; 10m if not given."),
            Form.Field("tokens", .integer(1...Int64(1 << 53)), "Tokens of the run and of the runs that it starts."),
            Form.Field("cost", .number(0...1e12), "What the run and the runs that it starts may cost, by 'price'."),
            Form.Field(
                "total_tool_calls", .integer(1...1 << 40),
                "Tool calls of the run and of all runs below it; 100,000 if not given."),
            Form.Field("children", .integer(0...1 << 40), "Runs below it in all; 1000 if not given."),
            Form.Field("depth", .integer(0...1000), "Levels of runs below it; 16 if not given."),
        ]))

    private static let price = Form.record(
        Form.Record([
            .required("input", .number(0...1e9), "For a million tokens that the model reads."),
            .required("output", .number(0...1e9), "For a million tokens that the model writes."),
            Form.Field("cache_read", .number(0...1e9), "For a million tokens of input from the server's cache."),
            Form.Field("cache_write", .number(0...1e9), "For a million tokens of input that it writes to its cache."),
        ]))

    private static let conversation = Form.record(
        Form.Record([
            Form.Field(
                "on_conflict", .choice(["reject", "queue", "interrupt", "replace"]),
                "What happens to a new run while the conversation has an active one; reject if not given."),
            Form.Field("memory_tokens", .integer(0...10_000_000), "What is kept of earlier runs; 8000 if not given."),
            Form.Field("summarize", .boolean, "Whether the model sums up what is not kept."),
        ]))

    /// The format as a JSON schema, for editors.
    static var schema: JSONValue {
        var members = file.schema.object ?? [:]
        members["$schema"] = "http://json-schema.org/draft-07/schema#"
        members["definitions"] = ["argument": ToolFormat.argument.schema, "look_up": ToolFormat.lookUpKinds.schema]
        members["title"] = "Holdfast agent file"
        return .object(members)
    }
}
