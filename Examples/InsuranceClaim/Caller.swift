import Holdfast
import HoldfastHTTP

/// The customers' program: it sends claims to the gateway.
struct Caller: Sendable {
    let gateway: String
    let token: String
    let http: HTTPClient

    private var headers: HTTPHeaders { ["Authorization": "Bearer \(token)", "Content-Type": "application/json"] }

    /// Sends a claim. If the answer is lost, the same request can be sent again: the number of the claim names the run.
    func send(_ form: ClaimForm) async throws {
        let body: JSONValue = [
            "agent": "claim", "id": .string(form.number), "input": .string(try JSONValue(encoding: form).text),
        ]
        _ = try await post("/v1/runs", body)
    }

    /// Answers the open questions as a clerk would who does not trust doubtful claims.
    func decide() async throws {
        let answer = try await http.send(HTTPRequest(.get, gateway + "/v1/approvals", headers: headers))
        for question in try JSONValue(bytes: answer.body)["approvals"]?.array ?? [] {
            let isDoubtful = question["arguments"]?["doubts"]?.array?.isEmpty == false
            let decision: JSONValue =
                isDoubtful ? ["decision": "deny", "reason": "the claim is doubtful"] : ["decision": "approve"]
            _ = try await post("/v1/approvals/\(question["id"]?.string ?? "")", decision)
        }
    }

    private func post(_ path: String, _ body: JSONValue) async throws -> HTTPResponse {
        let response = try await http.send(
            HTTPRequest(.post, gateway + path, headers: headers, body: Array(body.text.utf8)))
        guard (200..<300).contains(response.status) else {
            throw Mistake("POST \(path) was answered with \(response.status): \(response.text)")
        }
        return response
    }
}

struct Mistake: Error, CustomStringConvertible {
    let description: String
    init(_ description: String) { self.description = description }
}
