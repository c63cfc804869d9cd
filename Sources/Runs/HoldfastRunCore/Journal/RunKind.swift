/// The sort of code that executes a run. Its starter may declare it, and its first worker records it.
package struct RunKind: Sendable, Hashable {
    package enum Form: String, Sendable {
        /// A model asks for the calls.
        case agent
        /// Code asks for the steps, and is executed from its beginning each time.
        case replayed
        /// Code asks for the steps, and continues from checkpoints of its own.
        case checkpointed
    }

    package var form: Form
    /// The name of the agent framework whose adapter is the code.
    package var framework: String?
    /// The module of a workflow that is named after its function. Another module may have a function of that name.
    package var module: String?
    /// Tells the client which calls of the code are steps. It is 0 for runs of releases that recorded no kind.
    package var revision: Int
    /// Whether the code may ask for steps while a cancellation unwinds it.
    package var cleansUp: Bool = false
    /// The parameters of the code that has written the run's input. Nil if its starter knew only the workflow's name.
    package var parameters: [String]?
    /// Whether a message of a web page has started the run. Nil without a framework, and before 0.5.0.
    package var isOfPage: Bool?

    package init(_ form: Form, framework: String? = nil, module: String? = nil, revision: Int = 1) {
        self.form = form
        self.framework = framework
        self.module = module
        self.revision = revision
    }

    package var isCode: Bool { form != .agent }

    /// Why `other` must not execute a run of this kind; nil if it may.
    /// - Parameter formerModules: The modules that had the function of `other` before.
    package func mismatch(with other: RunKind, formerModules: [String]) -> String? {
        if isCode != other.isCode || framework != other.framework {
            return "it belongs to \(owner), and this process has \(other.owner) of that name. Give each its own name"
        }
        guard let module, let own = other.module else { return nil }
        if ([own] + formerModules).contains(where: { Self.areSameModule($0, module) }) { return nil }
        return "it belongs to the workflow of the module \(module), and this process has that of \(own). If the "
            + "function has moved, declare it with moved_from=\"\(module)\". Otherwise give each its own name"
    }

    private var owner: String { framework.map { "an agent of \($0)" } ?? (isCode ? "a workflow" : "an agent") }

    /// Two processes may import one file from different roots, as `shop.tasks` and as `tasks`.
    private static func areSameModule(_ one: String, _ other: String) -> Bool {
        ".\(one)".hasSuffix(".\(other)") || ".\(other)".hasSuffix(".\(one)")
    }
}

/// The stored form.
extension RunKind {
    var json: JSONValue {
        var members: [String: JSONValue] = ["form": .string(form.rawValue), "revision": .integer(Int64(revision))]
        members["framework"] = framework.map(JSONValue.string)
        members["module"] = module.map(JSONValue.string)
        if cleansUp { members["cleanup"] = true }
        if let parameters { members["parameters"] = .texts(parameters) }
        members["page"] = isOfPage.map(JSONValue.bool)
        return .object(members)
    }

    package init?(stored json: JSONValue?) {
        guard let form = json?["form"]?.string.flatMap(Form.init(rawValue:)) else { return nil }
        self.init(
            form, framework: json?["framework"]?.string, module: json?["module"]?.string,
            revision: Int(json?["revision"]?.integer ?? 0))
        cleansUp = json?["cleanup"]?.bool == true
        parameters = json?["parameters"]?.array?.compactMap(\.string)
        isOfPage = json?["page"]?.bool
    }
}
