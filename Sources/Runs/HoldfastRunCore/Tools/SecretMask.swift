import Foundation

/// Replaces secrets by their names in what tools answer. A server that repeats a request's headers would otherwise put
/// a secret into the journal, and with it into pages, webhooks and the model's requests.
package struct SecretMask: Sendable {
    /// A shorter value is no secret, and would be found within ordinary words and numbers.
    static let shortest: Int = 8

    /// The longest come first, because one value may contain another.
    package let forms: [(text: String, mask: String)]

    /// The value of a variable becomes `${NAME}`, and a secret of the context `{context.NAME}`.
    package init(
        _ names: [String] = [], context: RunContext = RunContext(), variable: (String) -> String? = { _ in nil }
    ) {
        let secrets: [(value: String, mask: String)] =
            names.map { (variable($0) ?? "", "${\($0)}") } + context.secrets.map { ($0.value, "{context.\($0.key)}") }
        forms = secrets.flatMap { value, mask in Self.forms(of: value).map { (text: $0, mask: mask) } }
            .sorted { ($0.text.utf8.count, $0.mask) > ($1.text.utf8.count, $1.mask) }
    }

    /// The value as it is, and as URLs, JSON and Base64 write it. Servers also repeat the part after a scheme such as
    /// `Bearer`, and the password of a URL.
    private static func forms(of value: String) -> Set<String> {
        let afterScheme: String? = value.wholeMatch(of: /\w+ (\S+)/).map { String($0.output.1) }
        let password: String? = value.firstMatch(of: /:\/\/[^:\/@]*:([^\/@]+)@/).map { String($0.output.1) }
        let secrets: [String] = [value, afterScheme, password].compactMap(\.self).filter { $0.utf8.count >= shortest }
        return Set(
            secrets.flatMap { secret -> [String] in
                let plain: CharacterSet = CharacterSet.alphanumerics.union(CharacterSet(charactersIn: "-._~"))
                let json: String = String(JSONValue.string(secret).text.dropFirst().dropLast())
                return [
                    secret, json, json.replacing("/", with: "\\/"), Data(secret.utf8).base64EncodedString(),
                    secret.addingPercentEncoding(withAllowedCharacters: plain) ?? secret,
                ]
            })
    }

    package func masked(_ text: String) -> String {
        if forms.isEmpty { return text }
        // Bytes are searched many times faster than characters, and a result may have many megabytes.
        var bytes: Data = Data(text.utf8)
        for (secret, mask) in forms { bytes = bytes.replacingAll(Data(secret.utf8), with: Data(mask.utf8)) }
        let whole: String = bytes.withUnsafeBytes { String(decoding: $0, as: UTF8.self) }
        // A long answer is cut, perhaps within a secret.
        for (secret, mask) in forms where whole.utf8.count > 1000 {
            let lengths: StrideThrough<Int> = stride(from: secret.utf8.count - 1, through: Self.shortest, by: -1)
            guard let length = lengths.first(where: { whole.utf8.suffix($0).elementsEqual(secret.utf8.prefix($0)) })
            else {
                continue
            }
            return String(decoding: whole.utf8.dropLast(length), as: UTF8.self) + mask
        }
        return whole
    }

    package func masked(_ value: JSONValue) -> JSONValue {
        switch value {
        case .string(let text): return .string(masked(text))
        case .array(let elements): return .array(elements.map(masked))
        case .object(let members):
            return .object(Dictionary(members.map { (masked($0.key), masked($0.value)) }) { first, _ in first })
        case .integer(let number):
            return forms.first { $0.text == String(number) }.map { .string($0.mask) } ?? value
        default: return value
        }
    }

    /// An error without secrets. It still tells whether the call took effect.
    package func masked(_ error: any Error) -> any Error {
        if var error = error as? ToolError {
            (error.message, error.body) = (masked(error.message), error.body.map(masked))
            return error
        }
        if case .until(let time, let reason?)? = error as? ToolWait {
            return ToolWait.until(time, because: masked(reason))
        }
        let text: String = "\(error)"
        if error is ToolWait || masked(text) == text { return error }
        var substitute = ToolError.outcomeUnknown(masked(text))
        substitute.thrownType = ToolError.name(of: type(of: error))
        return substitute
    }

    package func protect(_ tool: AnyTool) -> AnyTool {
        guard !forms.isEmpty else { return tool }
        var rules: ToolRules = tool.rules
        rules.lookUp = tool.lookUp?.wrapped { body, arguments, context in
            do {
                switch try await body(arguments, context) {
                case .found(let result): return .found(masked(result))
                case .notFound: return .notFound
                case .uncertain(let reason): return .uncertain(masked(reason))
                }
            } catch {
                throw masked(error)
            }
        }
        return tool.with(rules: rules) { arguments, context in
            context.output?.protect(with: self)
            do { return masked(try await tool.call(arguments, context: context)) } catch { throw masked(error) }
        }
    }
}

extension Data {
    fileprivate func replacingAll(_ old: Data, with new: Data) -> Data {
        var (result, start): (Data, Int) = (Data(), startIndex)
        while let found = range(of: old, in: start..<endIndex) {
            result.append(self[start..<found.lowerBound])
            result.append(new)
            start = found.upperBound
        }
        if start == startIndex { return self }
        result.append(self[start...])
        return result
    }
}
