/// The result or the error that a read has shown to its caller.
struct Sighting: Sendable, Hashable {
    /// The digest of a read that has found that the thing does not exist.
    private static let absence: String = "absent"

    let digest: String
    var isError: Bool = false
    var tag: EntityTag?
}

extension Sighting {
    /// Nil after an outage or a refusal of Holdfast itself, from which the caller learns nothing.
    init?(_ result: Result<JSONValue, any Error>, _ found: CallAccess.Findings, comparing recheck: Recheck?) {
        switch result {
        case .success(let value):
            self.init(digest: (recheck ?? .wholeResult).digest(of: found.compared ?? value), tag: found.tag)
        case .failure where found.isAbsent: self.init(digest: Self.absence, tag: found.tag)
        case .failure(let error):
            guard found.hasEntered, !found.isOutage, found.compared != nil || Self.isAnswer(error) else { return nil }
            let compared: JSONValue = ["error": found.compared ?? .string("\(error)")]
            self.init(digest: Recheck.wholeResult.digest(of: compared), isError: true)
        }
    }

    private static func isAnswer(_ error: any Error) -> Bool {
        if let error = error as? ToolError { return error.outcome == .notApplied }
        return !(error is ToolWait || error is RetryRequest || error is CancellationError)
    }
}
