import ArgumentParser
import Foundation
import HoldfastJobs

/// The webhooks of an enqueued job.
struct WebhookArguments: ParsableArguments {
    enum End: String, ExpressibleByArgument, CaseIterable {
        case finished, failed, both

        var events: [Webhook.Event] {
            switch self {
            case .finished: [.finished]
            case .failed: [.failed]
            case .both: [.finished, .failed]
            }
        }
    }

    @Option(
        name: .customLong("webhook"),
        help: ArgumentHelp(
            "POST to this URL when the job has ended. Repeatable. A worker with --deliver-webhooks, or RQ's worker, "
                + "sends the request.", valueName: "url"))
    var urls: [String] = []

    @Option(help: ArgumentHelp("Which ends of the job --webhook reports.", valueName: "end"))
    var webhookOn = End.both

    var webhooks: [Webhook] {
        urls.flatMap { url in
            webhookOn.events.map { Webhook(url.trimmingCharacters(in: .whitespacesAndNewlines), on: $0) }
        }
    }
}
