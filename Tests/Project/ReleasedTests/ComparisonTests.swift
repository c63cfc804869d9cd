import Testing

/// Each kind of break is shown to the comparison: one that it lets through protects nobody.
@Suite("A break of what is released is found") struct ComparisonTests {
    private static let released = """
        # As a release records it
        enum Mode: Hashable, Sendable
            needs case shared
        enum Code: Sendable
            case busy
        protocol Store
            needs func read() async throws -> Int
            var name: String { get }
        struct Lease: Hashable, Sendable
            func end(at: Instant) async
            init(_: String, ttl: Duration = .seconds(10))
            let token: Int
            var ttl: Duration
        worker
            --order: may be random
            --order: may be strict
            --order: strict if not given
            --order: takes a value
            needs argument 1

        """

    /// The breaks when one line of what was released is replaced.
    private func breaks(_ line: String, _ replacements: [String]) throws -> [Break] {
        let lines = Self.released.split(separator: "\n", omittingEmptySubsequences: false)
        let index = try #require(lines.firstIndex { $0.trimmingPrefix(while: \.isWhitespace) == line })
        let indentation = lines[index].prefix(while: \.isWhitespace)
        let present = lines[..<index] + replacements.map { indentation + $0 } + lines[(index + 1)...]
        return Interface(text: Self.released).breaks(
            in: Interface(text: present.joined(separator: "\n")), of: "area", serves: Declaration.serves)
    }

    @Test(arguments: [
        ("struct Lease: Hashable, Sendable", "struct Lease: Sendable", "struct Lease: Hashable"),
        ("struct Lease: Hashable, Sendable", "final class Lease: Hashable, Sendable", "struct Lease"),
        ("func end(at: Instant) async", "", "struct Lease: func end(at: Instant) async"),
        ("func end(at: Instant) async", "func end(at: Duration) async", "struct Lease: func end(at: Instant) async"),
        (
            "func end(at: Instant) async", "func end(at: Instant) async throws",
            "struct Lease: func end(at: Instant) async"
        ),
        (
            "func end(at: Instant) async", "func end(at: Instant, by: Int) async",
            "struct Lease: func end(at: Instant) async"
        ),
        ("var ttl: Duration", "var ttl: Duration { get }", "struct Lease: var ttl: Duration"),
        ("let token: Int", "let token: Int64", "struct Lease: let token: Int"),
        ("needs case shared", "", "enum Mode: case shared"),
        (
            "var name: String { get }", "needs var name: String { get }",
            "protocol Store: needs var name: String { get }"
        ),
        ("--order: may be random", "", "worker: --order: may be random"),
        ("--order: strict if not given", "--order: random if not given", "worker: --order: strict if not given"),
        ("needs argument 1", "", "worker: argument 1"),
    ])
    func isFound(_ line: String, _ replacement: String, _ name: String) throws {
        let found = try breaks(line, replacement.isEmpty ? [] : [replacement])
        #expect(found.map(\.name) == ["area, \(name)"])
    }

    @Test(arguments: [
        ("init(_: String, ttl: Duration = .seconds(10))", "init(_: String, ttl: Duration = .seconds(20))"),
        ("init(_: String, ttl: Duration = .seconds(10))", "init(_: String, ttl: Duration)"),
    ])
    func aDefaultIsPartOfThePromise(_ line: String, _ replacement: String) throws {
        let found = try breaks(line, [replacement])
        #expect(found.map(\.explanation) == ["is gone; now there is \(replacement)"])
    }

    @Test(arguments: [
        ("needs case shared", "needs case exclusive"), ("needs func read() async throws -> Int", "needs func write()"),
        ("needs argument 1", "needs --name: takes a value"),
    ])
    func aNewDemandIsFound(_ line: String, _ demand: String) throws {
        let found = try breaks(line, [line, demand])
        #expect(found.count == 1 && found.first?.name.hasSuffix(": \(demand)") == true, "\(found)")
    }

    @Test(arguments: [
        ("func end(at: Instant) async", ["func end(at: Instant, by: Set<String> = [], times: Int = 1 << 20) async"]),
        ("func end(at: Instant) async", ["@discardableResult func end(at: Instant) async"]),
        ("let token: Int", ["var token: Int { get }"]), ("let token: Int", ["var token: Int"]),
        ("enum Mode: Hashable, Sendable", ["enum Mode: Codable, Hashable, Sendable"]),
        ("enum Code: Sendable", ["indirect enum Code: Sendable"]),
        ("case busy", ["case busy", "case away"]), ("needs argument 1", ["argument 1", "argument 2"]),
        ("needs func read() async throws -> Int", ["func read() async throws -> Int", "func write()"]),
        ("--order: may be strict", ["--order: may be strict", "--order: may be weighted", "--name: takes a value"]),
        ("worker", ["pool", "worker"]),
    ])
    func anAdditionIsNone(_ line: String, _ replacements: [String]) throws {
        #expect(try breaks(line, replacements) == [])
    }

    @Test func aBreakPassesOnlyWithAStepOfItsUpgrade() throws {
        let found = try breaks("let token: Int", [])
        let name = "area, struct Lease: let token: Int"
        func steps(_ text: String) -> UpgradeSteps {
            UpgradeSteps(changelog: text.replacing("NOTE", with: "<!-- breaks: \(name) -->"), from: "0.8.0")
        }
        let told = steps("### Upgrade from 0.8.0\n\n1. **Use `fence`.**\n   NOTE\n")
        #expect(told.unexplained(found) == [] && told.idle(found, of: "area") == [])
        #expect(told.idle([], of: "area") == [name])
        for text in ["7.0\n1. Do.\n   NOTE", "8.0\n   NOTE", "8.0\n1. Do.\n### Else\n   NOTE"] {
            #expect(steps("### Upgrade from 0." + text).unexplained(found) == found)
        }
    }

    @Test func onlyWhatTheManualShowsIsPromised() {
        let modules = [
            "A": "struct Lock\n    func acquire() -> Lease\n    func inspect() -> Probe\n    init()\n",
            "B": "enum Lease: Sendable\n    needs case lost\n    var token: Int\nstruct Probe\n    var token: Int\n",
        ]
        let shown = Manual(text: "Lock().acquire().token").shown(modules.mapValues { Interface(text: $0) })
        #expect(shown["A"]?.text == "struct Lock\n    func acquire() -> Lease\n    init()\n")
        #expect(shown["B"]?.text == "enum Lease: Sendable\n    needs case lost\n    var token: Int\n")
    }

    @Test func aRenamedTypeIsFoundByItsAlias() throws {
        let old = Interface(text: "struct Old: Sendable\n    init()\nstruct Other\n    var old: Old\n")
        let new = Interface(text: old.text.replacing("Old", with: "New"))
        #expect(old.breaks(in: new, of: "area").count == 2)
        let aliases = ["Old": "New"]
        #expect(try old.resolving(aliases).breaks(in: new.resolving(aliases), of: "area") == [])
    }

    /// Another compiler may spell a type otherwise; the name must be there all the same.
    @Test func aChangeIsToldFromALoss() throws {
        let changed = try breaks("func end(at: Instant) async", ["func end(at: any Instant) async"])
        let lost = try breaks("func end(at: Instant) async", [])
        #expect(changed.map(\.isRespelled) == [true] && lost.map(\.isRespelled) == [false])
    }

    @Test func textIsReadAsItIsWritten() {
        let interface = Interface(text: Self.released)
        #expect(Interface(text: interface.text) == interface)
        #expect(interface.places.count == 5)
    }
}
