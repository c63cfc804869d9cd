import HTTPTypes
import Hummingbird

extension Call {
    /// Cancels `body` if the client closes its connection, so that nobody waits for something on its behalf.
    ///
    /// The server reads the connection to find this out, and cannot use it for another request afterwards. The answer
    /// says so.
    func whileClientListens(_ body: @escaping @Sendable () async throws -> Response) async throws -> Response {
        var response = try await request.body.consumeWithCancellationOnInboundClose { _ in try await body() }
        response.headers[.connection] = "close"
        return response
    }
}
