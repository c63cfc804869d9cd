/// The format of an agent file's tools. Each kind has a field that only this kind has.
enum ToolFormat {
    static let effects = ["pure", "idempotent", "fenced", "unprotected"]
    static let types = ["string", "integer", "number", "boolean", "array", "object"]

    static let kinds = [
        kind(
            "command", .either(.text, or: .list(.text)),
            "A program in any language, relative to this file. No shell reads it.",
            called + effected + shared + [lookUp]),
        kind(
            "http", .text, "A request, such as POST https://shop.example/orders/{order}/refunds.",
            called + effected + shared + [ifMatch, headers, idempotencyKey, lookUp]),
        kind(
            "job", .text, "A function of the workers of a queue, in any language.",
            called + unfenced + delegated + [
                .required("queue", .text, "The queue where the function's workers listen."),
                Form.Field("time_limit", .span, "When the worker ends the job; 3m if not given."), lookUp,
            ]),
        kind(
            "celery", .text, "A task of Celery workers, such as billing.send_invoice.",
            called + unfenced + delegated + [
                Form.Field("queue", .text, "The queue where the workers listen; celery if not given."),
                .required("broker", .text, "The workers' broker_url, such as ${CELERY_BROKER_URL}."),
                .required("results", .text, "The workers' result_backend, such as ${CELERY_RESULT_BACKEND} or rpc://."),
                Form.Field("expires", .span, "How long the task may wait for a worker; 1d if not given."),
                Form.Field("time_limit", .span, "When the worker ends the task; the task's own limit if not given."),
                Form.Field("global_keyprefix", .text, "The global_keyprefix of the workers' broker in Redis."),
                Form.Field("results_keyprefix", .text, "That of their result backend; the same if not given."),
                Form.Field(
                    "link_result", .boolean, "Gets the result of a task with ignore_result from workers before 5.6."),
                lookUp,
            ]),
        kind(
            "agent", .text, "Another agent: its file, or the name under which workers know it.",
            named + delegated + [
                Form.Field("takes_over", .boolean, "Whether its answer is that of the whole run."), onUnknown, onRepeat,
                Form.Field("time_limit", .span, "How long its run may be executed; its own limit if not given."),
            ]),
        kind(
            "openapi", .text, "The operations of this OpenAPI document, each a tool.",
            [
                Form.Field("server", .text, "The server's URL, if it is not the document's."),
                Form.Field("only", .list(.text), "The ids of the operations to take; all if not given."),
                Form.Field(
                    "effects", .map(.choice(["pure", "idempotent", "unprotected"])),
                    "What a second call does, by operation or by method, such as {GET: pure}."),
                Form.Field(
                    "header_arguments", .list(.text), "Optional header parameters that the model may set, by name."),
                headers, idempotencyKey, fixed, asked, ifMatch,
            ] + ofSet),
        kind(
            "mcp", .either(.text, or: .list(.text)), "The tools of an MCP server: its command line, or its URL.",
            [
                Form.Field("only", .list(.text), "The tools to take, by name; all if not given."),
                Form.Field(
                    "effects", .map(.choice(["pure", "idempotent", "unprotected"])), "What a second call does, by tool."
                ),
                Form.Field(
                    "trust_annotations", .boolean, "Whether the effects that the server itself declares count."),
                Form.Field("refusals", .list(.text), "An error with one of these texts says that nothing happened."),
                Form.Field("variables", .list(.text), "Variables of the worker that the program gets, by name."),
                Form.Field("shared", .boolean, "Whether all runs of a worker use one session; false if not given."),
                headers, fixed, asked,
            ] + ofSet),
        kind(
            "python", .text, "The functions with @hf.tool in this Python module, such as shop.tools.",
            [
                Form.Field("only", .list(.text), "The tools to take, by name; all if not given."),
                Form.Field("processes", .integer(1...1000), "How many calls a worker makes at once; 8 if not given."),
                keyLifetime, onRepeat, fixed, asked,
            ]),
        kind("ledger", .text, "The tools accounts, balance and transfer of this ledger.", [asked]),
        kind("values", .text, "The tools read_value and write_value for fenced values whose names begin so.", [asked]),
        kind("locks", .text, "The tool lock_holder, for locks whose names begin so.", [asked]),
        kind(
            "documents", .text, "The tool search_NAME for this collection of documents.",
            [
                Form.Field(
                    "load", .list(.text),
                    "Adds the tool add_to_NAME for documents whose URLs begin so, or that are in these folders."),
                library, asked,
            ]),
        kind(
            "memory", .text, "The tools recall, remember and forget, for facts in this namespace.",
            [
                Form.Field(
                    "embeddings", .either(.text, or: embeddings),
                    "An embedding model, to find facts of a similar meaning; by their words alone if not given."),
                library, asked,
            ]),
        kind("jobs", .list(.text), "The tools count_jobs and show_job for these queues.", [asked]),
    ]

    private static func kind(_ mark: String, _ form: Form, _ summary: String, _ fields: [Form.Field]) -> Form.Kind {
        Form.Kind(mark: mark, record: Form.Record([.required(mark, form, summary)] + fields + approvers))
    }

    private static let approvers: [Form.Field] = [
        Form.Field("approvers", .integer(1...10), "How many different people must approve a call; 1 if not given."),
        Form.Field(
            "starter_may_approve", .boolean,
            "Whether the person who started the run may approve. If not given, their token may not."),
    ]

    private static let named = [
        Form.Field.required("name", .text, "What the model calls it, 1 to 64 of a-z, A-Z, 0-9, _ and -."),
        .required("description", .prose, "Tells the model what it does and when to use it."),
        Form.Field(
            "approve", .either(.choice(["always", "never"]), or: .map(anyArgument)),
            "Which calls need a person's permission: always, never, or those whose arguments fit all of these."),
        Form.Field("approve_within", .span, "How long a person may take; then the call is denied."),
    ]

    private static let called =
        named + [Form.Field("arguments", arguments, "What the model must say, by name."), fixed]

    private static let fixed: Form.Field = Form.Field(
        "fixed", .map(.text),
        "Arguments that the model neither sees nor sets, such as customer: \"{context.customer}\".")

    private static let idempotencyKey: Form.Field = Form.Field(
        "idempotency_key",
        .record(
            Form.Record([
                Form.Field("header", .text, "The header for the key, such as PayPal-Request-Id."),
                Form.Field("field", .text, "Or the field of the body, or of the query if there is no body."),
                Form.Field(
                    "max_length", .integer(20...10_000), "A longer key is replaced by a digest; 255 if not given."),
            ])), "Where the server expects the key, if not in the header Idempotency-Key.")

    private static let effected: [Form.Field] = [
        Form.Field(
            "effect", .choice(effects),
            "What a second call does. pure: there is no effect; idempotent: the other side recognises the key; fenced: "
                + "it also checks the lock's token; unprotected, if not given: the effect happens again."),
        onUnknown, keyLifetime, onRepeat, attempts, retry, lock, timeLimit,
    ]

    /// For tools that get no token of a lock.
    private static let unfenced: [Form.Field] = [
        Form.Field(
            "effect", .choice(["pure", "idempotent", "unprotected"]),
            "What a second call does. pure: there is no effect; idempotent: the other side recognises the key; "
                + "unprotected, if not given: the effect happens again."),
        onUnknown, keyLifetime, onRepeat, attempts, retry,
    ]

    /// The shared state of a tool whose work another worker does, which cannot be repeated under a lock.
    private static let delegated: [Form.Field] = [
        Form.Field(
            "reads", .list(.text),
            "The names that a pure call reads, as order/{order} or order/*. With an effect: names to keep unchanged."),
        Form.Field(
            "writes", .list(.text), "The names that a call changes. It is refused if one has changed since its read."),
        mustRead, commutative, turn,
    ]

    private static let shared: [Form.Field] =
        delegated + [
            Form.Field(
                "recheck", recheck,
                "Repeats this read before a write, and compares these fields of the result, or all of it if true.")
        ]

    private static let recheck: Form = .either(.boolean, or: .list(.text))

    private static let mustRead: Form.Field = Form.Field(
        "must_read", .boolean, "Whether a write of a name that the run has not read is refused; false if not given.")

    private static let commutative: Form.Field = Form.Field(
        "commutative", .boolean, "Whether the write is right in any order, and so is compared with no read.")

    private static let turn: Form.Field = Form.Field(
        "turn", .span, "How long a run keeps the names after a conflict, to read and write again; 60s if not given.")

    private static let ifMatch: Form.Field = Form.Field(
        "if_match", .boolean,
        "Whether a write sends the ETag of its read as If-Match; if not given, only a strong one, to the same address.")

    private static let attempts: Form.Field = Form.Field(
        "attempts", .integer(1...1000), "How often a call with an unknown outcome is tried at most.")

    private static let retry: Form.Field = Form.Field(
        "retry",
        .record(
            Form.Record([
                Form.Field("first_pause", .span, "The longest pause after the first attempt; 100ms if not given."),
                Form.Field("factor", .number(1...100), "How that limit grows with each attempt; 2 if not given."),
                Form.Field("longest_pause", .span, "Where the growth ends; 20s if not given."),
                Form.Field("total_time", .span, "How long the call is tried; 2m without this and 'attempts'."),
            ])), "The random pauses between the attempts of a call whose outcome is unknown.")

    /// They hold for all tools of a set.
    private static let ofSet: [Form.Field] =
        unfenced + [
            lock, timeLimit, mustRead, turn,
            Form.Field("reads", .map(.list(.text)), "The names that each tool reads, such as {get: 'order/{id}'}."),
            Form.Field("writes", .map(.list(.text)), "The names that each tool changes."),
            Form.Field("commutative", .map(.boolean), "For each write that is right in any order, true."),
            Form.Field("recheck", .map(recheck), "For each read, the fields to compare before a write, or true."),
            Form.Field("look_ups", .map(anyLookUp), "For each tool, how its effect is looked up."),
        ]
    static let ruleNames: Set<String> = Set((ofSet + [ifMatch]).map(\.name))

    private static let lookUp: Form.Field = Form.Field(
        "look_up", anyLookUp, "Asks the other side about a call with an unknown outcome, before a person is asked.")

    private static let anyLookUp: Form = .named("look_up") { lookUpKinds }

    static let lookUpKinds: Form = .kinds([
        Form.Kind(
            mark: "http",
            record: Form.Record(
                [
                    .required(
                        "http", .text,
                        "A request that lists the call's effects, such as GET ${BANK}/payments?ref={idempotency_key}."),
                    Form.Field(
                        "headers", .map(.text), "Those of the tool if not given, and if the server is the same."),
                    Form.Field(
                        "not_found", .integer(400...499),
                        "The status for 'not found', if the server answers with the effect itself and not a list."),
                ] + lookUpRules)),
        Form.Kind(
            mark: "command",
            record: Form.Record(
                [
                    .required(
                        "command", .either(.text, or: .list(.text)),
                        "A program that gets the call like a tool, and prints a JSON list of its effects.")
                ] + lookUpRules)),
    ])

    private static let lookUpRules: [Form.Field] = [
        Form.Field("list", .text, "The field of the answer that has the list, such as data."),
        Form.Field(
            "lands_within", .span,
            "The longest time until a request shows in the look-up. Without it, 'not found' repeats no call."),
        Form.Field(
            "fences", .boolean, "Whether the look-up makes the other side refuse the attempts that it has not found."),
        Form.Field("time_limit", .span, "The longest time for a look-up; 60s if not given."),
    ]

    private static let onUnknown: Form.Field = Form.Field(
        "on_unknown", .choice(["ask", "fail", "repeat"]),
        "If nobody knows whether an unprotected call had its effect: ask a person, fail the run, or call again.")

    private static let keyLifetime: Form.Field = Form.Field(
        "key_lifetime", .span, "How long the other side remembers an idempotency key; 23h if not given.")

    private static let onRepeat: Form.Field = Form.Field(
        "on_repeat", .choice(["allow", "ask", "first_result"]),
        "If the run has made an equal call: make this one too, ask a person, or return the first result.")

    private static let lock: Form.Field = Form.Field(
        "lock", .list(.text), "Locks that are held during the call, such as order/{order}.")

    private static let timeLimit: Form.Field = Form.Field(
        "time_limit", .span, "The longest time for a call; 60s if not given.")

    private static let library = Form.Field(
        "library", .text, "The directory or the postgresql:// URL of the library; that of the worker if not given.")

    private static let embeddings = Form.record(
        Form.Record([
            .required("name", .text, "The model's name, as its server has it."),
            Form.Field("base_url", .text, "The API's address, such as http://localhost:11434/v1."),
            Form.Field("api_key_env", .text, "The variable that holds the API key."),
        ]))

    private static let headers = Form.Field(
        "headers", .map(.text), "Sent with each request. ${NAME} stands for a variable of the worker.")

    private static let asked = Form.Field("approve", .list(.text), "The tools of this set that need permission.")

    static let arguments = Form.map(anyArgument)

    private static let anyArgument: Form = .named("argument") { argument }

    /// The name of a type, or fields with the words of JSON Schema.
    static let argument: Form = .either(.choice(types), or: fields)

    private static let fields: Form = .record(
        Form.Record([
            Form.Field("type", .choice(types), "Its type; string if not given."),
            Form.Field("description", .prose, "For the model."),
            Form.Field("optional", .boolean, "Whether it may be left out."),
            Form.Field("default", .anything, "Its value if it is left out."),
            Form.Field("enum", .list(.text), "The only texts that it may be."),
            Form.Field("minimum", .number(-1e18...1e18), "The least number."),
            Form.Field("maximum", .number(-1e18...1e18), "The greatest number."),
            Form.Field("minLength", .integer(0...1 << 40), "The least number of characters."),
            Form.Field("maxLength", .integer(0...1 << 40), "The greatest number of characters."),
            Form.Field("minItems", .integer(0...1 << 40), "The least number of elements."),
            Form.Field("maxItems", .integer(0...1 << 40), "The greatest number of elements."),
            Form.Field("items", anyArgument, "What each element of an array is, described like an argument."),
            Form.Field("properties", .map(anyArgument), "The fields of an object, each described like an argument."),
        ]))
}
