import HoldfastRuntime

/// A time as people write it: `500ms`, `30s`, `10m`, `2h`, `7d`. See `Duration(written:)`.
struct Span: Sendable, Hashable, Codable {
    let text: String
    let duration: Duration

    init?(_ text: String) {
        guard let duration = Duration(written: text), duration > .zero else { return nil }
        self.text = text
        self.duration = duration
    }

    init?(_ duration: Duration) {
        let milliseconds = duration.components.seconds * 1000 + duration.components.attoseconds / 1_000_000_000_000_000
        self.init("\(milliseconds)ms")
    }

    init(from decoder: any Decoder) throws {
        let container = try decoder.singleValueContainer()
        let text = try container.decode(String.self)
        guard let span = Span(text) else {
            throw DecodingError.dataCorruptedError(in: container, debugDescription: "'\(text)' is not a time")
        }
        self = span
    }

    func encode(to encoder: any Encoder) throws {
        var container = encoder.singleValueContainer()
        try container.encode(text)
    }
}
