import Checkout
import Foundation
import HoldfastAgents
import HoldfastYAML
import TestWorld
import Testing

@testable import HoldfastAgentFiles

/// Every mistake of a file is reported at once, with its line and what to do about it.
@Suite struct FileProblemTests {
    private func problems(_ data: Data) throws -> [String] {
        let folder = try TemporaryDirectory()
        defer { folder.remove() }
        let path = folder.path + "/a.yml"
        try data.write(to: URL(filePath: path))
        do {
            _ = try AgentFile(path: path)
            return []
        } catch {
            return error.problems.map { "\($0.line) \($0.text)" }
        }
    }

    private func problems(_ text: String) throws -> [String] { try problems(Data(text.utf8)) }

    @Test func allAtOnce() throws {
        let found = try problems(
            """
            nam: clerk
            model: opneai:gpt
            limits:
              turns: many
            tools:
              - name: refund order
                description: Pays money back.
                command: /bin/sh
                efect: idempotent
                arguments:
                  order: sting
                  cents: {type: integer, minimum: 5, maximum: 1}
                lock: ["order/{oder}"]
                approve: {euros: {minimum: 5}}
              - name: get
                description: Looks.
                http: GTE https://shop.example/orders
                headers: {Authorization: Bearer 123}
              - name: twice
                comand: /bin/sh
            """)
        let expected = [
            "1 'name' is missing", "1 nam: there is no such field; did you mean 'name'?",
            "2 model: 'opneai:gpt' is none of openai:NAME, openai-responses:NAME, anthropic:NAME, scripted:FILE; "
                + "did you mean 'openai:'?",
            "4 limits.turns: a whole number from 1 to 1000 is expected, not 'many'",
            "6 tools[0].name: 'refund order' has other characters",
            "9 tools[0].efect: there is no such field; did you mean 'effect'?",
            "11 tools[0].arguments.order: 'sting' is not known; did you mean 'string'?",
            "12 tools[0].arguments.cents: its least value is above its greatest",
            "13 tools[0].lock: there is no argument 'oder'; did you mean 'order'?",
            "14 tools[0].approve.euros: there is no such argument",
            "17 tools[1].http: 'GTE' is not a method; did you mean 'GET'?",
            "18 tools[1].headers.Authorization: put the secret into a variable",
            "20 tools[2].comand: there is no such field; did you mean 'command'?",
        ]
        for expected in expected {
            #expect(found.contains { $0.hasPrefix(expected) }, "\(expected) is not in \(found.joined(separator: "\n"))")
        }
        #expect(found.count == expected.count, "\(found.joined(separator: "\n"))")
    }

    @Test(arguments: [
        ("amqp://me:${PASSWORD}@mq/", "rpc://", nil), ("${BROKER}", "redis://cache:6379/1", nil),
        ("redis://cache", "rpc://", "7 tools[0].results: rpc:// needs RabbitMQ; name the Redis server"),
        ("redis://:word@cache", "${R}", "6 tools[0].broker: put the password into a variable and write ${NAME}"),
        ("sqs://", "${R}", "6 tools[0].broker: a URL with one of redis://, rediss://, amqp://"),
        ("redis://{host}", "${R}", "6 tools[0].broker: no argument may stand here; write ${NAME} for a variable"),
        ("${R}", "cache:6379", "7 tools[0].results: a URL with one of redis://, rediss://, rpc:// is expected"),
    ])
    func celery(_ broker: String, _ results: String, _ expected: String?) throws {
        let found = try problems(
            """
            name: a
            model: openai:m
            tools:
              - {name: a, description: A.,
                 celery: billing.a,
                 broker: "\(broker)",
                 results: "\(results)"}
            """)
        #expect(found.count == (expected == nil ? 0 : 1), "\(found)")
        if let expected { #expect(found.first?.hasPrefix(expected) == true, "\(found)") }
    }

    @Test(arguments: [
        ("#!/bin/sh\n", nil), ("#!/usr/bin/env -S sh -e\n", nil), ("#!/usr/bin/env sh", nil), ("\u{7F}ELF\u{1}", nil),
        ("import json\n", "needs a first line that says what runs it, such as #!/usr/bin/env python3"),
        ("", "needs a first line"), ("\u{FEFF}#!/bin/sh\n", "byte-order mark"),
        ("#!/bin/sh\r\necho\r\n", "ends as on Windows"),
        ("#!/opt/no/python\n", "names /opt/no/python, which is not here"),
        ("#!/usr/bin/env nopython\n", "names nopython, which is not here"),
    ])
    func scriptsThatDoNotStart(_ script: String, _ expected: String?) throws {
        let folder = try TemporaryDirectory()
        defer { folder.remove() }
        let path = folder.path + "/tool"
        try Data(script.utf8).write(to: URL(filePath: path))
        try FileManager.default.setAttributes([.posixPermissions: 0o755], ofItemAtPath: path)
        let found = try problems("name: a\nmodel: openai:m\ntools: [{name: a, description: A., command: \(path)}]")
        #expect(found.count == (expected == nil ? 0 : 1), "\(found)")
        if let expected { #expect(found.first?.contains(expected) == true, "\(found)") }
    }

    @Test(arguments: [
        ("name: a\nmodel: openai:m\nlimits:\n\tturns: 5\n", "4 a tab is used to indent this line; YAML wants spaces"),
        ("name: a\nmodel:\u{A0}openai:m\ntools:\n", "2 a no-break space stands here where YAML wants a space"),
        ("```yaml\nname: a\nmodel: openai:m\n```\n", "1 delete this line: ``` belongs to Markdown, not to YAML"),
        ("name: a\nmodel: openai:m\nname: b\n", "3 given twice: name"), ("", "1 the file is empty"),
        ("- a\n", "1 a mapping of names to values is expected, not a list"),
        ("name: [a\nmodel: b\n", "2 this is not YAML"),
        ("lock: [order/{order}]\n", "1 this is not YAML: did not find expected ',' or ']'; within [ ], put texts"),
    ])
    func notYAML(_ text: String, _ expected: String) throws {
        let found = try problems(text)
        #expect(found.first?.hasPrefix(expected) == true, "\(found)")
    }

    /// As editors on any system save them.
    @Test func encodings() throws {
        let text = "name: kassenwart\r\nmodel: openai:m\r\ninstructions: Grüße\r\n"
        let (little, big) = (text.data(using: .utf16LittleEndian), text.data(using: .utf16BigEndian))
        for data in [
            Data(text.utf8), Data([0xEF, 0xBB, 0xBF]) + Data(text.utf8), Data([0xFF, 0xFE]) + (little ?? Data()),
            Data([0xFE, 0xFF]) + (big ?? Data()), little ?? Data(), big ?? Data(),
        ] {
            #expect(try problems(data) == [])
        }
        #expect(
            try problems(Data("name: a\nmodel: b\ninstructions: Gr".utf8) + [0xFC, 0x0A]).first?.hasPrefix("3 ") == true
        )
    }

    /// A few lines may stand for millions of values.
    @Test func aliasesAreBounded() throws {
        var text = "name: a\nmodel: openai:m\nl0: &l0 [x, x, x, x, x, x, x, x, x, x]\n"
        for level in 1...8 {
            let parts = Array(repeating: "*l\(level - 1)", count: 10).joined(separator: ", ")
            text += "l\(level): &l\(level) [\(parts)]\n"
        }
        #expect(try problems(text).first?.contains("more than 100000 values") == true)
    }

    @Test func agentsInACircle() throws {
        let folder = try TemporaryDirectory()
        defer { folder.remove() }
        for (name, other) in [("a", "b"), ("b", "a")] {
            let text = """
                name: \(name)
                model: openai:m
                tools: [{name: ask, description: Asks., agent: ./\(other).yml}]
                """
            try text.write(toFile: "\(folder.path)/\(name).yml", atomically: true, encoding: .utf8)
        }
        #expect(throws: AgentFileError.self) { try AgentFile(path: folder.path + "/a.yml") }
    }

    /// Editors read it from the repository. `holdfast agent check --schema` writes it.
    @Test func theSchemaFileIsCurrent() throws {
        let root = Checkout.root
        let stored = try Data(contentsOf: root.appending(path: "docs/agent.schema.json"))
        // Through the text, as 5.0 is read as 5.
        #expect(try JSONValue(bytes: Array(stored)) == JSONValue(text: AgentFile.schema.text))
    }

    @Test(arguments: [
        ("{maximum: 5}", "never", "a.maximum: this is for the type integer or number, and the type here is string"),
        ("{type: integer, enum: [1, 2]}", "never", "a.enum: this is for the type string"),
        ("{type: array, items: {type: integer, maximun: 5}}", "never", "did you mean 'maximum'?"),
        ("{properties: {b: {type: integer, maximum: '5 €'}}}", "never", "b.maximum: a number from"),
        ("{enum: [dev, prod]}", "{a: {enum: [production]}}", "the argument is never 'production'"),
        ("string", "{a: {enum: [“prod”]}}", "curly quotes"),
        ("string", "{a: {enum: ”prod”}}", "curly quotes"),
        ("{properties: {b: {type: integer, maximum: 5, default: 9}}}", "never", "b.default: "),
        ("{properties: {b: {optional: yes}}}", "never", "true or false is expected"),
        ("{enum: []}", "never", "at least one text"), ("integer", "{a: string}", "never of the type string"),
        ("string", "{a: {minimum: 5}}", "approve.a.minimum: this is for the type integer or number"),
        ("array", "{a: {items: {enum: [prod]}}}", "cannot look at single elements"),
        ("{properties: {cents: integer}}", "{a: {properties: {cent: {minimum: 5}}}}", "did you mean 'cents'?"),
    ])
    func limitsAndRulesWithoutEffect(_ argument: String, _ rule: String, _ expected: String) throws {
        let tool = "{name: t, description: T., command: echo, arguments: {a: \(argument)}, approve: \(rule)}"
        let found = try problems("name: a\nmodel: openai:m\ntools: [\(tool)]")
        #expect(found.count == 1 && found[0].contains(expected), "\(found)")
    }

    @Test(arguments: ["", "~", "null", "# Be brief."]) func aTextWithoutAValueIsRefused(_ value: String) throws {
        let found = try problems("name: clerk\nmodel: openai:gpt\ninstructions: \(value)\n")
        #expect(found == ["3 instructions: it has no value; give one, or remove the field"])
    }

    @Test(arguments: [
        ("transfer,balance", "write a list as"), ("\n  - a, b", "its own line"), ("\n  - # a", "no value"),
    ])
    func aMistypedListIsRefused(_ list: String, _ reason: String) throws {
        let found = try problems("name: a\nmodel: openai:m\ntools:\n- ledger: main\n  approve: \(list)\n")
        #expect(found.contains { $0.contains(reason) }, "\(found)")
    }

    @Test func textsStayTextsAtAnyDepth() throws {
        let node = try #require(try FileNode.parse("{properties: {a: {items: {enum: [0042, 3.10]}}}}"))
        var check = FormCheck()
        #expect(
            check.value(node, ToolFormat.argument, "")?["properties"]?["a"]?["items"] == ["enum": ["0042", "3.10"]])
    }

    @Test func aChoiceMayHaveAComma() throws {
        #expect(try problems("name: a\nmodel: openai:m\nanswer:\n  city:\n    enum:\n    - Paris, Texas\n") == [])
    }

    @Test(arguments: [
        ("job: billing send\n  queue: q", "job: "), ("job: a\n  queue: “mail”", "curly quotes"),
        ("http: GET http://a/\n  headers:\n    X-Channel: #sales", "X-Channel: it has no value"),
        ("command: >\n    echo a \\\n    --dry-run", "remove the backslash"),
        ("command: |\n    echo a\n      # --force", "the comment as arguments"),
        (
            "command: echo\n  arguments: {x: string}\n  approve:\n    x:\n      enum:\n      - a\n        - b",
            "one text 'a - b'"
        ),
        ("command: echo\n  effect: >\n    pure\n  lock:\n    a\n    b", "one text 'a b'"),
        ("command:\n  - echo\n  - a\n    - --dry-run", "one text 'a - --dry-run'"),
        ("command: echo “a b”", "curly quotes"),
        ("command: touch refund-{order}\n  arguments: {order: string}", "{order} is not filled in"),
        ("command: >\n    echo a\n\n    touch b", "would be one command"),
        ("command: echo --title=“a b”", "curly quotes"),
        ("command: >\n    echo a\\\n    b", "remove the backslash"),
        ("command: |\n    echo a\n    touch b", "these lines would be one command"),
        ("http: GET http://a/\n  headers: {Reply To: a}", "headers.Reply To: "),
    ])
    func whatCanNeverWorkIsRefused(_ fields: String, _ expected: String) throws {
        let found = try problems(
            "name: a\nmodel: openai:m\ntools:\n- name: t\n  description: “T” does it.\n  \(fields)\n")
        #expect(found.count == 1 && found[0].contains(expected), "\(found)")
    }

    @Test(arguments: [("temperature: 0,7", 1), ("temperature:0.7", 1), ("a: {b:1}", 1), ("stop: null", 0)])
    func anOptionNeedsAValue(_ options: String, _ count: Int) throws {
        #expect(try problems("name: a\nmodel: {name: m, options: {\(options)}}\n").count == count)
    }

    @Test func onlyProseKeepsTheLineFeedOfABlock() throws {
        let node = try #require(try FileNode.parse("description: >\n  Money.\nenum:\n- >\n  EUR\n- \"a\\n\"\n"))
        var check = FormCheck()
        #expect(check.value(node, ToolFormat.argument, "") == ["description": "Money.\n", "enum": ["EUR", "a\n"]])
    }

    @Test(arguments: [
        "|\n    echo a \\\n    b", "|\n    echo\n      a\n    -n", "|\n    sh -c 'echo a “b”\n    echo b'",
        ">\n    echo\n      -n\n    a",
    ])
    func aCommandMayHaveSeveralLines(_ lines: String) throws {
        #expect(
            try problems("name: a\nmodel: openai:m\ntools:\n- name: t\n  description: T.\n  command: \(lines)\n")
                == [])
    }

    @Test func anAddressNeedsItsScheme() throws {
        let found = try problems("name: a\nmodel: {name: m, base_url: localhost:11434/v1}\n")
        #expect(found.count == 1 && found[0].contains("model.base_url: ") && found[0].contains("http://"), "\(found)")
    }
}
