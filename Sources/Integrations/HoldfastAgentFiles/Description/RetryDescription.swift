/// The pauses between the attempts of a tool's call, as an agent file describes them.
struct RetryDescription: Codable, Sendable, Hashable {
    var firstPause: Span?
    var factor: Double?
    var longestPause: Span?
    var totalTime: Span?

    enum CodingKeys: String, CodingKey {
        case factor
        case firstPause = "first_pause"
        case longestPause = "longest_pause"
        case totalTime = "total_time"
    }
}
