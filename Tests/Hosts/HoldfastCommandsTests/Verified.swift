import Checkout
import Foundation
import Testing

/// What `holdfast verify --json` tells.
struct Verified: Decodable {
    struct Fault: Decodable {
        var title: String
        var planned: Int
        var confirmed: Int
    }

    struct Judgement: Decodable {
        struct Figure: Decodable {
            var name: String
            var value: Int
        }

        var guarantee: String
        var verdict: String
        var doubt: String?
        var figures: [Figure]
    }

    struct Search: Decodable {
        struct Point: Decodable { var command: String }
        struct Finding: Decodable { var finding: String }

        var points: [Point]
        var untested: [String]
        var accepted: [Finding]
        var gone: [String]
    }

    var search: Search?
    var about: String
    var verdict: String
    var faults: [Fault]
    var judgements: [Judgement]

    /// The verdict on a guarantee; nil when it was not judged.
    func verdict(_ guarantee: String) -> String? { judgements.first { $0.guarantee == guarantee }?.verdict }

    init(_ outcome: Invocation) throws {
        self = try #require(
            try? JSONDecoder().decode(Verified.self, from: Data(outcome.output.utf8)), "\(outcome.error)")
    }

    static let repository = Checkout.root.path

    /// A Python with redis-py, which comes with rq, as a word for the shell.
    static var python: String {
        "'\(ProcessInfo.processInfo.environment["HOLDFAST_RQ_VENV"] ?? repository + "/.build/rq-venv")/bin/python'"
    }

    /// The command line of an adapter of this repository that needs redis-py only.
    static func adapter(_ name: String) -> String { "\(python) '\(repository)/chaos/adapters/\(name).py'" }
}
