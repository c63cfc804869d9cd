import Foundation

/// An HTTP request that is sent when a job has ended: RQ's `Webhook`.
///
/// Holdfast's workers send it as a separate job; see ``WebhookDelivery``.
public struct Webhook: Sendable, Hashable, Codable {
    /// An `http` or `https` URL of at most ``maximumURLLength`` bytes.
    public var url: String
    public var event: Event
    public var method: Method
    /// Additional headers, at most ``maximumHeaders``.
    public var headers: [String: String]?
    /// The time limit for one attempt, in whole seconds, as in RQ.
    public var timeout: Int

    public enum Event: String, Sendable, Hashable, Codable { case finished, failed }

    public enum Method: String, Sendable, Hashable, Codable {
        /// Has no body, as in RQ.
        case get = "GET"
        case post = "POST"
    }

    public static let maximumURLLength = 2048
    public static let maximumHeaders = 32

    public init(
        _ url: String, on event: Event, method: Method = .post, headers: [String: String]? = nil,
        timeout: Duration = .seconds(10)
    ) {
        self.url = url
        self.event = event
        self.method = method
        self.headers = headers
        self.timeout = Int(timeout.secondsRoundedUp)
    }

    enum CodingKeys: String, CodingKey {
        case url
        case event = "job_status"
        case method, headers, timeout
    }

    /// Python also takes a number as the value of a header.
    private struct HeaderValue: Decodable {
        let text: String

        init(from decoder: any Decoder) throws {
            text = try (try? Int64(from: decoder)).map { "\($0)" } ?? String(from: decoder)
        }
    }

    public init(from decoder: any Decoder) throws {
        let fields = try decoder.container(keyedBy: CodingKeys.self)
        url = try fields.decode(String.self, forKey: .url)
        event = try fields.decode(Event.self, forKey: .event)
        method = try fields.decode(Method.self, forKey: .method)
        headers = try fields.decodeIfPresent([String: HeaderValue].self, forKey: .headers)?.mapValues(\.text)
        timeout = try fields.decode(Int.self, forKey: .timeout)
    }

    package func validate() throws(JobsError) {
        let parts = URLComponents(string: url)
        guard url.utf8.count <= Self.maximumURLLength, let scheme = parts?.scheme?.lowercased(),
            ["http", "https"].contains(scheme), parts?.host?.isEmpty == false, !url.contains(where: \.isWhitespace)
        else {
            throw JobsError(
                .invalid,
                "\"\(url.prefix(80))\" is not a webhook URL: use http:// or https://, no spaces, and at most "
                    + "\(Self.maximumURLLength) bytes")
        }
        guard timeout > 0, headers?.count ?? 0 <= Self.maximumHeaders else {
            throw JobsError(
                .invalid, "a webhook's timeout must be positive, and its headers at most \(Self.maximumHeaders)")
        }
    }
}
