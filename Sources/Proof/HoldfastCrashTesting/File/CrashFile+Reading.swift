import Foundation
import HoldfastAgentFiles
import HoldfastAgents
package import HoldfastChaos
import HoldfastHTTP
import HoldfastYAML

extension CrashFile {
    /// Whether a text is an agent file, and not a crash file.
    package static func isAgentFile(_ yaml: String) -> Bool {
        guard let names = (try? FileNode.parse(yaml))?.names else { return false }
        return !names.contains("start") && !names.contains("effects") && names.contains("name")
    }

    /// - Parameter path: Names the file in errors. Its folder is the working directory of the commands.
    /// - Throws: `ChaosError` that names the line and the fix.
    package init(yaml: String, path: String) throws(ChaosError) {
        let root: FileNode?
        do { root = try FileNode.parse(yaml) } catch {
            throw ChaosError("\(path):\(error.mistakes[0].line): \(error.mistakes[0].message)", isUsage: true)
        }
        guard let root else {
            throw ChaosError("\(path) is empty; 'holdfast verify agent --new' writes a first file", isUsage: true)
        }
        var fields: FieldReader = try FieldReader(root, file: path, path: "")
        self.init(path: path, directory: URL(filePath: path).deletingLastPathComponent().path, commands: [:])
        race = try Race(&fields)
        agentPath = try fields.text("agent").map { $0.hasPrefix("/") ? $0 : "\(directory)/\($0)" }
        if agentPath == nil {
            for role in Role.allCases { commands[role] = try fields.command(role.rawValue) }
            if var model = try fields.fields("model") { self.model = try Model(&model, in: directory, isRace: isRace) }
            waitStatus = try fields.number("waits", in: 1...255).map { Int32($0) } ?? waitStatus
        } else if !isRace {
            throw fields.complaint("agent", Race.advice)
        }
        if race?.a.calls.isEmpty == false || agentPath != nil { model = model ?? Model() }
        for var entry in try fields.records("effects") {
            if agentPath == nil, let count = try entry.command("count") {
                counts.append(count)
                try entry.finish()
            } else {
                try add(&entry, isEffect: true)
            }
        }
        for var entry in try fields.records("reads") { try add(&entry, isEffect: false) }
        timeout = try fields.limit("timeout") ?? timeout
        takeover = try fields.limit("takeover") ?? takeover
        try fields.finish()
        guard commands[.start] != nil || agentPath != nil else {
            throw fields.complaint("start", "is missing; write the command that runs your program: python app.py {run}")
        }
        commands[.resume] = commands[.resume] ?? commands[.start]
        guard routes.contains(where: \.isEffect) || !counts.isEmpty else {
            let example: String = agentPath == nil ? "variable: BANK_URL, request: POST /transfer" : "tool: transfer"
            throw fields.complaint("effects", "list what must not happen twice: - {\(example)}")
        }
        if let race { try check(race, fields) }
    }

    private func check(_ race: Race, _ fields: FieldReader) throws(ChaosError) {
        if model != nil, race.a.calls.isEmpty {
            throw fields.complaint(
                "race", "give each task the model's calls: calls: [{read: get_order, with: {id: 7}}]")
        }
        let listed: [String] = routes.map(\.title)
        if agentPath != nil, let call = race.calls.first(where: { !listed.contains($0.tool) }) {
            let field: String = call.isWrite ? "effects" : "reads"
            throw fields.complaint(field, "a task calls \(call.tool); list it: - {tool: \(call.tool), record: NAME}")
        }
        if commands[.cancel] != nil { throw fields.complaint("cancel", "a race cancels no run; delete this field") }
        let around: [(field: String, line: String?)] =
            [("setup", commands[.setup]), ("teardown", commands[.teardown])] + counts.map { ("effects", $0) }
        if let field = around.first(where: { $0.line?.contains("{run}") == true })?.field {
            throw fields.complaint(field, "each task has its own {run}; write {race} for the id that both share")
        }
    }

    private mutating func add(_ fields: inout FieldReader, isEffect: Bool) throws(ChaosError) {
        let route: Route =
            try agentPath == nil ? Route(&fields, isEffect: isEffect) : Route(tool: &fields, isEffect: isEffect)
        if let listing = route.listing {
            if isRace { throw fields.complaint("lists", "a race has no faults, so nothing is looked up; delete this") }
            let effects: [String] = routes.filter { $0.isEffect && $0.variable == route.variable }.map(\.title)
            guard effects.contains(listing.effect) else {
                let known: String = effects.isEmpty ? "none" : effects.joined(separator: ", ")
                throw fields.complaint("lists", "must name an effect of \(route.variable), which has: \(known)")
            }
        }
        if let field = route.state.givenField {
            guard isRace else { throw fields.complaint(field, Race.advice) }
            guard route.forward == nil, isEffect || route.answer == nil else {
                let other: String = route.forward == nil ? "answer" : "forward"
                throw fields.complaint(field, "does not go with '\(other)', which replaces the record; delete one")
            }
        }
        if model?.variables.contains(route.variable) == true {
            throw fields.complaint("variable", "\(route.variable) is the model's; give the service its own variable")
        }
        for other in routes where other.variable == route.variable {
            if other.title == route.title {
                throw fields.complaint(agentPath == nil ? "request" : "tool", "\(route.title) is listed twice")
            }
            if other.forward != route.forward {
                throw fields.complaint("forward", "must be the same in all entries of \(route.variable)")
            }
        }
        routes.append(route)
    }
}

extension CrashFile.Model {
    fileprivate init(_ fields: inout FieldReader, in directory: String, isRace: Bool) throws(ChaosError) {
        self.init()
        variables += try fields.variable().map { [$0] } ?? []
        if let node = fields.node("answers") {
            guard let given = node.json.object else {
                throw fields.complaint("answers", "give each answer the name of its schema: {Route: {next: refund}}")
            }
            answers = given
        }
        if isRace {
            refusals = (try fields.list("refusals") ?? []).map { $0.lowercased() }
            try fields.finish()
            return
        }
        lookups = Set(try fields.list("lookups") ?? [])
        vary = Set(try fields.list("vary") ?? [])
        let path: String? = try fields.text("script")
        try fields.finish()
        guard let path, !path.isEmpty else {
            throw fields.complaint("script", "is missing; name the file with the model's answers: script: plan.json")
        }
        script = path.hasPrefix("/") ? path : "\(directory)/\(path)"
    }
}

extension Route {
    fileprivate init(_ fields: inout FieldReader, isEffect: Bool) throws(ChaosError) {
        let variable: String? = try fields.variable()
        let (request, tool): (String?, String?) = (try fields.text("request"), try fields.text("mcp"))
        let same: [String]? = isEffect ? try fields.list("same") : nil
        let keys: String? = isEffect ? try fields.text("keys") : nil
        let (answer, forward): (FileNode?, String?) = (fields.node("answer"), try fields.text("forward"))
        var listing: Listing? = isEffect ? nil : try fields.text("lists").map { Listing(effect: $0) }
        if let given = listing {
            listing = Listing(
                effect: given.effect, field: try fields.text("under"),
                landsWithin: try fields.limit("lands_within") ?? given.landsWithin)
        }
        let state: State = try State(&fields, isEffect: isEffect)
        try fields.finish()
        guard let variable else {
            throw fields.complaint("variable", "is missing; name the variable with the service's address: BANK_URL")
        }
        let pattern: Pattern
        switch (request, tool) {
        case (let request?, nil): pattern = try Self.pattern(request, fields)
        case (nil, let tool?): pattern = .mcp(tool: tool)
        default: throw fields.complaint("request", "give either request: POST /transfer, or mcp: with a tool's name")
        }
        if let keys, ["", "true", "false", "yes", "no"].contains(keys.lowercased()) {
            throw fields.complaint("keys", "name the header or field, such as Idempotency-Key, or delete this field")
        }
        if let forward, !forward.hasPrefix("http://"), !forward.hasPrefix("https://") {
            throw fields.complaint("forward", "an address is expected, such as http://localhost:8000")
        }
        if listing != nil, answer != nil {
            throw fields.complaint("answer", "the list of effects is the answer; delete answer or lists")
        }
        if forward != nil, answer != nil {
            throw fields.complaint("answer", "the real service answers forwarded requests; delete answer or forward")
        }
        self.init(
            variable: variable, pattern: pattern, isEffect: isEffect, same: same, keys: keys, answer: answer?.json,
            forward: forward, state: state, listing: listing)
    }

    /// The entry of a tool of an agent file.
    fileprivate init(tool fields: inout FieldReader, isEffect: Bool) throws(ChaosError) {
        let name: String? = try fields.text("tool")
        let same: [String]? = isEffect ? try fields.list("same") : nil
        let answer: FileNode? = fields.node("answer")
        let state: State = try State(&fields, isEffect: isEffect)
        try fields.finish()
        guard let name else { throw fields.complaint("tool", "is missing; name a tool of the agent file") }
        if state.record == nil, isEffect ? state.givenField != nil : answer == nil {
            throw fields.complaint("record", "is missing; name the entry of 'data' that \(name) uses: \"order/{id}\"")
        }
        if state.version.map(State.isIfMatch) == true {
            throw fields.complaint(
                "version", "the stand-in of a tool has no headers; to test If-Match, use 'start' instead of 'agent'")
        }
        self.init(
            variable: StandInTool.variable, pattern: .agentTool(name), isEffect: isEffect, same: same,
            answer: answer?.json, state: state)
    }

    private static func pattern(_ text: String, _ fields: FieldReader) throws(ChaosError) -> Pattern {
        let words: [Substring] = text.split(separator: " ")
        guard words.count == 2, let method = HTTPMethod(rawValue: words[0].uppercased()), words[1].hasPrefix("/"),
            !words[1].contains("?")
        else {
            throw fields.complaint(
                "request", "a method and a path without host and query are expected, such as POST /transfer")
        }
        return .http(method: method.rawValue, segments: words[1].split(separator: "/").map(String.init))
    }
}

extension FieldReader {
    fileprivate mutating func command(_ field: String) throws(ChaosError) -> String? {
        guard let node = node(field) else { return nil }
        guard let line = node.text, !line.allSatisfy(\.isWhitespace) else {
            throw complaint(field, "a command line for the shell is expected; put it in quotes if it begins with {")
        }
        return line
    }

    fileprivate mutating func variable() throws(ChaosError) -> String? {
        guard let name = try text("variable") else { return nil }
        guard !name.isEmpty, name.allSatisfy({ $0.isASCII && ($0.isLetter || $0.isNumber || $0 == "_") }) else {
            throw complaint("variable", "the name of a variable is expected, without $, such as BANK_URL; not \(name)")
        }
        return name
    }

    mutating func limit(_ field: String) throws(ChaosError) -> Duration? {
        guard let span = try span(field) else { return nil }
        guard (.milliseconds(100) ... .seconds(3600)).contains(span) else {
            throw complaint(field, "must be from 100ms to 1h")
        }
        return span
    }
}
