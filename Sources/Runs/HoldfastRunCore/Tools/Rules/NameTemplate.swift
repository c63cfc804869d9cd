/// The name of a lock with places to fill in: `{order}` for an argument of the call, `{request.id}` for a field of one,
/// and `{context.customer}` for a value of the run's context. A list gives a name for each of its items. An
/// interpolated value is taken as it is, even if it contains braces or a star.
public struct NameTemplate: Sendable, Hashable, ExpressibleByStringInterpolation {
    fileprivate enum Part: Sendable, Hashable {
        case text(String)
        case value(String)
        case argument(String)
        case context(String)
        case function(Function)
    }

    fileprivate final class Function: Sendable, Hashable {
        let names: @Sendable (JSONValue) throws -> [String]

        init(_ names: @escaping @Sendable (JSONValue) throws -> [String]) { self.names = names }

        static func == (left: Function, right: Function) -> Bool { left === right }

        func hash(into hasher: inout Hasher) { hasher.combine(ObjectIdentifier(self)) }
    }

    public struct StringInterpolation: StringInterpolationProtocol {
        fileprivate var parts: [Part] = []

        public init(literalCapacity: Int, interpolationCount: Int) {}

        public mutating func appendLiteral(_ literal: String) { parts += NameTemplate(literal).parts }

        public mutating func appendInterpolation(_ value: some CustomStringConvertible) {
            parts.append(.value(value.description))
        }
    }

    private var parts: [Part] = []

    public init(_ template: String) {
        var rest: Substring = template[...]
        while let open = rest.firstIndex(of: "{"), let close = rest[open...].firstIndex(of: "}") {
            // Other braces are text.
            let start: String.Index = rest[..<close].lastIndex(of: "{") ?? open
            let name: String = String(rest[start..<close].dropFirst())
            let place: Part = name.hasPrefix("context.") ? .context(String(name.dropFirst(8))) : .argument(name)
            parts += [.text(String(rest[..<start])), name.isEmpty ? .text("{}") : place]
            rest = rest[close...].dropFirst()
        }
        parts.append(.text(String(rest)))
    }

    public init(stringLiteral template: String) { self.init(template) }

    public init(stringInterpolation: StringInterpolation) { parts = stringInterpolation.parts }

    /// The names that a function gives for the call's arguments. If it throws, the call is refused.
    ///
    ///     SharedNames(writes: [.computed { ["customer/\($0["email"]?.string?.lowercased() ?? "")"] }])
    public static func computed(_ names: @escaping @Sendable (JSONValue) throws -> [String]) -> NameTemplate {
        var template: NameTemplate = NameTemplate("")
        template.parts = [.function(Function(names))]
        return template
    }

    /// A value of the context as a part of a name. With a slash, one customer's name could lie below another's.
    package static func segment(_ value: String) -> String {
        value.replacing("%", with: "%25").replacing("/", with: "%2F")
    }

    var arguments: [String] {
        parts.compactMap { if case .argument(let path) = $0 { String(path.prefix { $0 != "." }) } else { nil } }
    }

    /// The template without its star, if it ends in `/*`.
    var prefix: NameTemplate? {
        guard case .text(let end)? = parts.last, end.hasSuffix("/*") else { return nil }
        var template: NameTemplate = self
        template.parts[parts.count - 1] = .text(String(end.dropLast()))
        return template
    }

    var hasStar: Bool { parts.contains { if case .text(let text) = $0 { text.contains("*") } else { false } } }

    /// The template in which a star is a character like any other.
    var withPlainStars: NameTemplate {
        var template: NameTemplate = self
        template.parts = parts.map { if case .text(let text) = $0 { .value(text) } else { $0 } }
        return template
    }

    /// - Throws: A refusal if a place has no text or number. A name such as `order/null` would protect nothing.
    func filled(with arguments: JSONValue, _ context: RunContext) throws(ToolError) -> [String] {
        var names: [String] = [""]
        for part in parts {
            let words: [String] = try Self.words(for: part, arguments, context)
            if names.count * words.count > CallNames.most { throw CallNames.excess }
            names = names.flatMap { name in words.map { name + $0 } }
        }
        return names
    }

    /// Whether some arguments give this name. Nothing is known of a function's names.
    func mayGive(_ name: String) -> Bool {
        var rest: Substring = name[...]
        var isOpen: Bool = false
        for part in prefix?.parts ?? parts {
            switch part {
            case .function: return false
            case .argument, .context: isOpen = true
            case .text(let text), .value(let text):
                if text.isEmpty { continue }
                guard let found = rest.firstRange(of: text), isOpen || found.lowerBound == rest.startIndex else {
                    return false
                }
                rest = rest[found.upperBound...]
                isOpen = false
            }
        }
        // A place at the end stands for one segment, unless nothing else is known of the name.
        return prefix != nil || (isOpen ? rest.count == name.count || !rest.contains("/") : rest.isEmpty)
    }

    func fixing(_ fixed: [String: JSONValue], _ context: RunContext) -> NameTemplate {
        var template: NameTemplate = self
        template.parts = parts.map { part in
            if case .context(let key) = part, let value = context.values[key] { return .value(Self.segment(value)) }
            guard case .argument(let name) = part, let word = try? JSONValue.object(fixed).word(name) else {
                return part
            }
            return .value(word)
        }
        return template
    }

    private static func words(
        for part: Part, _ arguments: JSONValue, _ context: RunContext
    ) throws(ToolError) -> [String] {
        switch part {
        case .text(let text), .value(let text): return [text]
        case .argument(let path):
            let steps: [Substring] = arguments[path] != nil ? [path[...]] : path.split(separator: ".")
            guard let words = arguments.words(at: steps[...]) else {
                throw .notMade("the argument \(path) must be a text or a number here")
            }
            return words
        case .context(let key):
            // Names are recorded and shown, so they hold no secrets.
            guard let value = context.values[key] else {
                throw .notMade("a name needs the context value \(key), which the run was not started with")
            }
            return [segment(value)]
        case .function(let function):
            do { return try function.names(arguments) } catch { throw .notMade("its names are not known: \(error)") }
        }
    }
}

extension JSONValue {
    /// An argument as a text has it.
    package func word(_ name: String) throws(ToolError) -> String {
        switch self[name] {
        case .string(let text)?: text
        case .integer, .number, .bool: self[name]?.text ?? ""
        default: throw .notMade("the argument \(name) must be a text or a number here")
        }
    }

    /// The texts and numbers at a path, through all items of the lists on the way. Nil if one is something else.
    fileprivate func words(at path: ArraySlice<Substring>) -> [String]? {
        if let items = array {
            let found: [[String]] = items.compactMap { $0.words(at: path) }
            return found.count == items.count ? Array(found.joined()) : nil
        }
        if let field = path.first { return self[String(field)]?.words(at: path.dropFirst()) }
        switch self {
        case .string(let text): return [text]
        case .number(let number): return [Int64(exactly: number).map { "\($0)" } ?? text]
        case .integer, .bool: return [text]
        default: return nil
        }
    }
}
