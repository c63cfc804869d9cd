/// Decides which runs and jobs only Holdfast itself may start.
///
/// Their handlers trust their input: an undo takes back whatever effect its run names, past all switches. Every start
/// of a run passes ``check(_:)``, and every job of an outside caller passes `JobGuard`.
package enum InternalWork {
    private static let prefix: String = "holdfast."
    /// These only answer, and people try a new installation with them.
    package static let harmlessFunctions: Set<String> = ["holdfast.echo", "holdfast.sleep"]

    /// Other names that begin with `holdfast.` stay free, because released programs may use them.
    package static func includes(runNamed name: String) -> Bool {
        name == UndoOrder.runName || name.utf8.starts(with: "\(UndoOrder.runName)/".utf8)
    }

    package static func includes(function: String) -> Bool { function.utf8.starts(with: prefix.utf8) }

    /// The queues of webhooks, of callbacks, and of runs, with those that are private to one process.
    package static func includes(queue: String) -> Bool {
        queue.utf8.starts(with: prefix.utf8) || queue.hasSuffix(".callbacks") || RunNames.isOfRuns(queue: queue)
    }

    /// Checks a request that is about to start a run.
    package static func check(_ request: RunRequest) throws(RunError) {
        if includes(runNamed: request.agent), !request.isInternal { throw refusal(of: request) }
    }

    /// Checks the request of a stored run, which a gateway of release 0.5.0 may have accepted from anybody. Its clients
    /// could set neither of the two fields.
    package static func check(stored request: RunRequest) throws(RunError) {
        guard includes(runNamed: request.agent) else { return }
        let isGenuine = request.agent == UndoOrder.runName ? request.kind != nil : request.undoes != nil
        if !isGenuine || !request.originals.isEmpty { throw refusal(of: request) }
    }

    private static func refusal(of request: RunRequest) -> RunError {
        .invalid("only Holdfast starts runs of \(request.agent): to undo effects, use 'holdfast effects undo'")
    }
}
