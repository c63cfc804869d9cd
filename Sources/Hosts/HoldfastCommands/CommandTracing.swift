import Foundation
import HoldfastHTTP
import HoldfastProcess
import HoldfastRuntime
import HoldfastTraces
import Tracing

/// Traces of a command, where OpenTelemetry's variables ask for them.
enum CommandTracing {
    /// The exporter's configuration; nil if no variable names a collector.
    static func configuration(variable: (String) -> String? = GivenVariable.text) -> OTLPExporter.Configuration? {
        func given(_ name: String) -> String? { variable(name).flatMap { $0.isEmpty ? nil : $0 } }
        guard let endpoint = given("OTEL_EXPORTER_OTLP_ENDPOINT"), given("OTEL_SDK_DISABLED") != "true" else {
            return nil
        }
        var configuration = OTLPExporter.Configuration(endpoint: endpoint)
        if let service = given("OTEL_SERVICE_NAME") { configuration.service = service }
        for pair in (given("OTEL_EXPORTER_OTLP_HEADERS") ?? "").split(separator: ",") {
            let parts = pair.split(separator: "=", maxSplits: 1).map { $0.trimmingCharacters(in: .whitespaces) }
            // Values are percent-encoded, as in W3C's baggage.
            if parts.count == 2 { configuration.headers[parts[0]] = parts[1].removingPercentEncoding ?? parts[1] }
        }
        return configuration
    }

    /// Runs a command, and sends its spans if they are wanted.
    static func around(_ body: () async throws -> Void) async throws {
        guard let configuration = configuration() else { return try await body() }
        let client = HTTPClient()
        let exporter = OTLPExporter(configuration, client: client)
        InstrumentationSystem.bootstrap(OTLPTracer(exporter))
        let sending = LiveRuntime().own { await exporter.run() }
        try await withCleanUp {
            await sending.end()
            await client.close()
        } after: {
            try await body()
        }
    }
}
