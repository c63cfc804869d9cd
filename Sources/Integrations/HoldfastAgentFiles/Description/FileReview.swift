import Foundation
import HoldfastAgents
import HoldfastHTTP
import HoldfastYAML

/// Reads an agent file and checks what a form alone cannot: names that refer to each other, and other files.
struct FileReview {
    let path: String
    /// The full paths of this file and of the files that lead to it.
    let parents: [String]
    private(set) var problems: [FileProblem] = []
    /// Those that the file declares.
    private(set) var contextNames: RunContext.Names = RunContext.Names()

    var directory: String { URL(filePath: path).standardizedFileURL.deletingLastPathComponent().path }

    /// - Parameter parents: The full paths of the files that lead to this one.
    static func read(_ path: String, parents: [String]) throws(AgentFileError) -> AgentDescription {
        let root = try FileNode.parse(try FileText.read(path), path: path)
        var check = FormCheck()
        let json = check.value(root, AgentFormat.file, "")
        let full = URL(filePath: path).standardizedFileURL.path
        var review = FileReview(path: path, parents: parents + [full], problems: check.problems)
        let description = review.agent(json ?? [:], root)
        guard review.problems.isEmpty, let description else {
            let unexplained = FileProblem(line: 1, place: "", message: "this describes no agent")
            throw AgentFileError(path, review.problems.isEmpty ? [unexplained] : review.problems)
        }
        return description
    }

    /// A finding about a part of the file.
    ///
    /// - Parameter steps: From `node` to the part, as far as it exists.
    mutating func note(_ node: FileNode, _ place: String, _ steps: [String] = [], _ message: String) {
        var (part, path) = (node, place)
        for step in steps {
            path = FormCheck.join(path, step)
            if let next = part[step] { part = next }
        }
        problems.append(FileProblem(line: part.line, place: path, message: message))
    }

    private mutating func agent(_ json: JSONValue, _ root: FileNode) -> AgentDescription? {
        var members = json.object ?? [:]
        if let name = members["name"]?.string { checkName(name, root, "") }
        members["model"] = members["model"].flatMap { model($0, root, "model") }
        members["fallback"] = members["fallback"]?.array.map { models in
            .array(models.compactMap { model($0, root, "fallback") })
        }
        contextNames = RunContext.Names(
            values: members["context"]?.array?.compactMap(\.string) ?? [],
            secrets: members["secrets"]?.array?.compactMap(\.string) ?? [])
        checkContext(of: json, root)
        var tools: [JSONValue] = []
        var names: [String: Int] = [:]
        for (index, tool) in (members["tools"]?.array ?? []).enumerated() where tool != .null {
            let list = root["tools"] ?? root
            let node = list[index] ?? list
            let place = "tools[\(index)]"
            for var described in self.tools(tool, node, place) {
                if let written = node["arguments"], let arguments = described.arguments {
                    described.layout = written.writer.layout(of: .object(arguments))
                }
                checkContext(of: described, node, place)
                for name in described.names {
                    guard let first = names.updateValue(index, forKey: name) else { continue }
                    note(node, place, ["name"], "tools[\(first)] has a tool '\(name)' already; names must be unique")
                }
                if let json = try? JSONValue(encoding: described) { tools.append(json) }
            }
        }
        members["tools"] = tools.isEmpty ? nil : .array(tools)
        if let answer = members["answer"]?.object { checkArguments(answer, root, "", "answer") }
        members["directory"] = .string(directory)
        members["file"] = .string(URL(filePath: path).lastPathComponent)
        var description: AgentDescription? = try? JSONValue.object(members).decoded()
        description?.layout = root["answer"]?.writer.layout(of: members["answer"] ?? .null)
        return description
    }

    mutating func checkName(_ name: String, _ node: FileNode, _ place: String) {
        if !ToolSet.isName(name) {
            note(node, place, ["name"], "'\(name)' has other characters than a-z, A-Z, 0-9, _ and -, or over 64")
        }
    }

    mutating func checkArguments(_ arguments: [String: JSONValue], _ node: FileNode, _ place: String, _ member: String)
    {
        // One at a time, so that each of them is reported.
        for (name, value) in arguments.sorted(by: { $0.key < $1.key }) {
            do throws(ArgumentSchema.Mistake) {
                let schema = try ArgumentSchema.read(value)
                // Users cannot correct the OpenAPI document of a service, and its server checks the arguments.
                if member != "openapi" { try ArgumentSchema.checkWords(value) }
                try ArgumentSchema.checkDefaults(schema, isDeep: member != "openapi")
            } catch {
                note(node, place, [member, name] + error.place, error.message)
            }
        }
    }

    mutating func checkAddress(in server: JSONValue, _ node: FileNode, _ place: String, _ member: String) {
        guard let url = server["base_url"]?.string else { return }
        do { try HTTPRequest.check(url: url) } catch { note(node, place, [member, "base_url"], "\(error)") }
    }

    /// The model as runs carry it.
    private mutating func model(_ json: JSONValue, _ root: FileNode, _ member: String) -> JSONValue? {
        var members = json.object ?? [:]
        let place = json.object == nil ? [member] : [member, "name"]
        let text = json.string ?? members["name"]?.string ?? ""
        let parts = text.split(separator: ":", maxSplits: 1).map { String($0.drop { $0 == " " }) }
        if parts.count == 2, parts[0] == "scripted" {
            do {
                let script: String = try ScriptedModel(path: Self.resolve(parts[1], in: directory)).json
                return .object(
                    members.filter { $0.key == "requests_per_minute" }.merging(["script": .string(script)]) { $1 })
            } catch {
                note(root, "", place, "\(error)")
                return nil
            }
        }
        var api = ModelAPI.chatCompletions
        if parts.count == 2, let named = ModelAPI(rawValue: parts[0]) {
            api = named
            members["name"] = .string(parts[1])
        } else if json.object == nil {
            let kinds = ModelAPI.allCases.map(\.rawValue) + ["scripted"]
            let advice = Spelling.nearest(to: parts.first ?? "", in: kinds).map { "; did you mean '\($0):'?" }
            note(
                root, "", place,
                "'\(text)' is none of \(ModelAPI.forms.joined(separator: ", "))\(advice ?? "")")
            return nil
        }
        members["api"] = .string(api.rawValue)
        checkAddress(in: json, root, "", member)
        let hasTools = root["tools"].map { FormCheck.json($0) != [] } ?? false
        for (name, reason) in ModelOptions(members["options"]?.object ?? [:]).mistakes(hasTools: hasTools) {
            note(root, "", [member, "options", name], reason)
        }
        // A key is not sent to where it was not meant for.
        if members["base_url"] == nil, members["api_key_env"] == nil {
            members["api_key_env"] = .string(api.keyVariable)
        }
        return .object(members)
    }

    /// The path of a file that another file names.
    static func resolve(_ path: String, in directory: String) -> String {
        path.hasPrefix("/") ? path : URL(filePath: directory).appending(path: path).standardizedFileURL.path
    }

    /// The path of a program, or its name if it is to be looked for in PATH.
    static func resolve(program: String, in directory: String) -> String {
        program.contains("/") ? resolve(program, in: directory) : program
    }
}
