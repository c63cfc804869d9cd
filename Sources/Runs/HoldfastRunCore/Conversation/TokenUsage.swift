/// The tokens of a request, as the model's server counts them. They are estimated if it reports none.
public struct TokenUsage: Sendable, Hashable, Codable {
    public var input: Int
    public var output: Int
    /// The part of ``input`` that the server read from its cache.
    public var cacheRead: Int = 0
    /// The part of ``input`` that the server wrote to its cache.
    public var cacheWrite: Int = 0

    public init(input: Int = 0, output: Int = 0) {
        self.input = input
        self.output = output
    }

    public init(input: Int, output: Int, cacheRead: Int, cacheWrite: Int = 0) {
        self.init(input: input, output: output)
        (self.cacheRead, self.cacheWrite) = (cacheRead, cacheWrite)
    }

    private enum CodingKeys: String, CodingKey { case input, output, cacheRead, cacheWrite }

    /// Earlier releases encoded no counts of the cache.
    public init(from decoder: any Decoder) throws {
        let members: KeyedDecodingContainer<CodingKeys> = try decoder.container(keyedBy: CodingKeys.self)
        self.init(
            input: try members.decode(Int.self, forKey: .input), output: try members.decode(Int.self, forKey: .output),
            cacheRead: try members.decodeIfPresent(Int.self, forKey: .cacheRead) ?? 0,
            cacheWrite: try members.decodeIfPresent(Int.self, forKey: .cacheWrite) ?? 0)
    }

    public func encode(to encoder: any Encoder) throws {
        var members: KeyedEncodingContainer<CodingKeys> = encoder.container(keyedBy: CodingKeys.self)
        try members.encode(input, forKey: .input)
        try members.encode(output, forKey: .output)
        if cacheRead > 0 { try members.encode(cacheRead, forKey: .cacheRead) }
        if cacheWrite > 0 { try members.encode(cacheWrite, forKey: .cacheWrite) }
    }

    /// A count in a server's answer. A wrong one must not make sums overflow.
    package static func count(_ value: JSONValue?) -> Int { Int(min(max(0, value?.integer ?? 0), 1 << 40)) }

    /// Counts four bytes as a token, which is about right for English.
    fileprivate static func estimate(bytes: Int) -> Int { (bytes + 3) / 4 }

    package static func += (left: inout TokenUsage, right: TokenUsage) {
        left.input = left.input.addingReportingOverflow(right.input).partialValue
        left.output = left.output.addingReportingOverflow(right.output).partialValue
        left.cacheRead &+= right.cacheRead
        left.cacheWrite &+= right.cacheWrite
    }
}

/// The price of a million tokens, in any currency.
public struct ModelPrice: Sendable, Hashable {
    public var input: Double
    public var output: Double
    /// For input that is read from the server's cache. Nil means ``input``, or a tenth of it for Anthropic's API.
    public var cacheRead: Double?
    /// For input that is written to the cache. Nil means ``input``, or 1.25 times as much for Anthropic's API.
    public var cacheWrite: Double?

    public init(input: Double, output: Double) {
        self.input = input
        self.output = output
    }

    public init(input: Double, output: Double, cacheRead: Double?, cacheWrite: Double? = nil) {
        self.init(input: input, output: output)
        (self.cacheRead, self.cacheWrite) = (cacheRead, cacheWrite)
    }

    public func cost(of usage: TokenUsage) -> Double {
        let (read, written): (Double, Double) = (Double(usage.cacheRead), Double(usage.cacheWrite))
        let plain: Double = max(0, Double(usage.input) - read - written)
        let cached: Double = read * (cacheRead ?? input) + written * (cacheWrite ?? input)
        return (plain * input + cached + Double(usage.output) * output) / 1_000_000
    }
}

extension ModelResponse {
    /// The usage with an estimate for each count that is missing, so that no answer is free for a budget.
    package func completeUsage(inputBytes: @autoclosure () -> Int) -> TokenUsage {
        var complete = usage
        if usage.input == 0 { complete.input = TokenUsage.estimate(bytes: inputBytes()) }
        if usage.output == 0 {
            let thoughts = echo ?? calls.first?.echo
            let texts = [text ?? "", thoughts?.text ?? ""] + calls.flatMap { [$0.tool, $0.arguments] }
            complete.output = TokenUsage.estimate(bytes: texts.reduce(0) { $0 + $1.utf8.count })
        }
        return complete
    }
}
