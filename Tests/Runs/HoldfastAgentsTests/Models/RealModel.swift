import Foundation
import HoldfastHTTP

@testable import HoldfastAgents
@testable import HoldfastModels

/// The model that `make test-llm` names (scripts/test-llm.sh).
enum RealModel {
    static let url = variable("URL")
    static let apis = (variable("APIS") ?? "openai").split(separator: " ").map { name in
        guard let api = ModelAPI(rawValue: String(name)) else { preconditionFailure("there is no API \(name)") }
        return api
    }

    /// A small machine reads long lists of tools for many minutes.
    static let patience = Duration.seconds(3000)
    /// An end for small models, which may not find one.
    static let outputLimit = variable("TOKENS").flatMap(Int.init) ?? 256

    static func model(_ api: ModelAPI, streams: Bool, _ client: HTTPClient) throws -> any Model {
        var address = ModelAddress(api, variable("MODEL") ?? "default", baseURL: url)
        address.streams = streams
        address.timeout = patience
        address.options = try variable("OPTIONS").map { try JSONValue(text: $0).object ?? [:] }
        return address.model(key: variable("KEY").map { APIKey($0) }, client: client)
    }

    private static func variable(_ name: String) -> String? {
        ProcessInfo.processInfo.environment["HOLDFAST_LLM_\(name)"].flatMap { $0.isEmpty ? nil : $0 }
    }
}
