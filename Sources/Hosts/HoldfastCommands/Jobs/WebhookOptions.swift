import ArgumentParser
import Foundation
import HoldfastHTTP
import HoldfastJobs
import HoldfastProcess

/// Whether and how a worker delivers webhooks.
struct WebhookOptions: ParsableArguments {
    static let secretVariable = "HOLDFAST_WEBHOOK_SECRET"

    @Flag(
        help: ArgumentHelp(
            "Also deliver webhooks; see 'holdfast enqueue --webhook'. Internal addresses (loopback, private, …) are "
                + "refused."))
    var deliverWebhooks = false

    @Option(
        help: ArgumentHelp(
            "Sign webhooks with the secret in this file (whsec_…). To replace a secret, list the old and the new one, "
                + "one per line. Default: \(Self.secretVariable).",
            valueName: "file"), completion: .file())
    var webhookSecretFile: String?

    @Flag(help: "Also deliver webhooks to internal addresses. Then anyone who can enqueue can reach your network.")
    var internalWebhooks = false

    func validate() throws {
        if !deliverWebhooks, webhookSecretFile != nil || internalWebhooks {
            throw ValidationError("--webhook-secret-file and --internal-webhooks need --deliver-webhooks.")
        }
    }

    /// Makes workers with these handlers deliver, if they shall.
    ///
    /// - Throws: `CommandFailure` for a file that cannot be read, or a secret that is none.
    func register(in registry: inout HandlerRegistry, variable: (String) -> String? = GivenVariable.text) throws {
        guard deliverWebhooks else { return }
        let secrets = try secrets(variable)
        let http = HTTPClient(WebhookDelivery.configuration(allowsInternalAddresses: internalWebhooks))
        registry.deliver(WebhookDelivery(http: http) { _ in secrets })
    }

    private func secrets(_ variable: (String) -> String?) throws -> [WebhookSecret] {
        let (source, text) = try source(variable)
        var secrets: [WebhookSecret] = []
        for (index, line) in text.split(omittingEmptySubsequences: false, whereSeparator: \.isNewline).enumerated() {
            let line = line.trimmingCharacters(in: .whitespaces)
            if line.isEmpty || line.hasPrefix("#") { continue }
            do { secrets.append(try WebhookSecret(line)) } catch {
                let place = webhookSecretFile == nil ? source : "\(source), line \(index + 1)"
                throw CommandFailure("\(place): \(error.message)", code: .usage)
            }
        }
        if secrets.isEmpty {
            throw CommandFailure(
                "there is no webhook secret in \(source), and a receiver cannot trust an unsigned request: make one "
                    + "with 'echo whsec_$(openssl rand -base64 32)', and give it to the receiver too", code: .usage)
        }
        return secrets
    }

    private func source(_ variable: (String) -> String?) throws -> (name: String, text: String) {
        guard let webhookSecretFile else { return (Self.secretVariable, variable(Self.secretVariable) ?? "") }
        return (webhookSecretFile, try GivenFile.text(webhookSecretFile))
    }

    /// Each worker of a pool reads the file, which a pipe does not allow.
    func checkSharing() throws(CommandFailure) {
        var status: stat = stat()
        guard let path = webhookSecretFile,
            path == "-" || stat(path, &status) == 0 && status.st_mode & S_IFMT != S_IFREG
        else { return }
        throw CommandFailure(
            "each worker reads the webhook secret again: give a regular file, or set \(Self.secretVariable)",
            code: .usage)
    }

    /// The same options again, for a worker process; the variable is inherited.
    var arguments: [String] {
        (deliverWebhooks ? ["--deliver-webhooks"] : []) + (internalWebhooks ? ["--internal-webhooks"] : [])
            + (webhookSecretFile.map { ["--webhook-secret-file", $0] } ?? [])
    }
}
