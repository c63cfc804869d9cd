import Foundation
import HoldfastAgents
import HoldfastHTTP
import HoldfastProcess
import Testing

/// A token file, and the gateway that reads it.
extension Sample {
    private var tokenFile: String { "\(directory)/tokens" }

    mutating func storeTokenFile() async throws {
        var secrets: [String: String] = [:]
        for (name, scopes) in ["reader": ["read"], "ann": ["read", "run", "approve", "operate"]] {
            let secret = try await BuiltModules.output(
                of: ["serve", "token", name, "--file", tokenFile] + scopes.flatMap { ["--scope", $0] })
            secrets[name] = secret.trimmingCharacters(in: .newlines)
        }
        memo.secrets = secrets
    }

    /// Each token allows what it allowed, and no more. The gateway shows the stored runs.
    func checkTokenFile() async throws {
        let (reader, ann) = (try #require(memo.secrets?["reader"]), try #require(memo.secrets?["ann"]))
        try await withGateway { url, http in
            func send(_ method: HTTPMethod, _ path: String, _ secret: String) async throws -> HTTPResponse {
                try await http.send(HTTPRequest(method, url + path, headers: ["Authorization": "Bearer \(secret)"]))
            }
            let run = try await send(.get, "/v1/runs/completed", reader)
            #expect(try JSONValue(bytes: run.body)["status"] == "completed", "\(run.text)")
            #expect(try await send(.get, "/v1/runs/completed", reader + "0").status == 401)
            #expect(try await send(.post, "/v1/jobs/missing/cancel", reader).status == 403)
            #expect(try await send(.post, "/v1/jobs/missing/cancel", ann).status == 404)
        }
    }

    func openAPIDocument() async throws -> JSONValue {
        try await withGateway { url, http in
            try JSONValue(bytes: await http.send(HTTPRequest(.get, "\(url)/openapi.json")).body)
        }
    }

    private func withGateway<Value>(_ body: (String, HTTPClient) async throws -> Value) async throws -> Value {
        var command = Command(BuiltModules.holdfast)
        command.arguments = ["serve", "--quiet", "--port", "0", "--tokens", tokenFile] + storeOption + nodesOption
        command.arguments += ["--agents", "\(agentsPath)/cashier.yml", "--no-worker"]
        command.output = .pipe
        let gateway = try await ChildProcess.start(command)
        let http = HTTPClient()
        let result: Result<Value, any Error>
        do {
            var lines = try #require(gateway.output).lines().makeAsyncIterator()
            let url = try await lines.next()
            result = .success(try await body(try #require(url), http))
        } catch {
            result = .failure(error)
        }
        await http.close()
        gateway.signal(.kill)
        _ = await gateway.wait()
        return try result.get()
    }
}
