import HoldfastJSON

extension ClientCall {
    /// Says whether a call may be sent again, and so which effect its step has.
    package enum Repetition: String, Sendable {
        case pure
        case idempotent
        case unprotected
    }

    /// The calls that become steps in a workflow's code, in every language.
    package static let repetitions: [String: Repetition] = {
        let names: [Repetition: [String]] = [
            .pure: [
                "effects.list", "effects.plan", "effects.status", "job.result", "job.status", "map.range", "map.read",
                "run.count", "run.find", "run.id", "run.info", "run.published", "run.questions", "run.result",
                "run.unfinished", "run.value", "run.wait", "schedule.list", "value.read",
            ],
            .idempotent: [
                "effects.cap", "effects.switch", "effects.uncap", "effects.undo", "job.cancel", "job.delete",
                "job.enqueue", "map.write", "run.cancel", "run.delete", "run.dismiss", "run.erase", "run.fork",
                "run.request", "run.send", "run.start", "schedule.backfill", "schedule.pause", "schedule.remove",
                "schedule.set", "schedule.trigger", "thread.make_way", "thread.send",
            ],
            .unprotected: ["job.requeue", "run.decide", "run.reopen"],
        ]
        return Dictionary(uniqueKeysWithValues: names.flatMap { repetition, names in names.map { ($0, repetition) } })
    }()

    /// A repeated answer is harmless if it names the time of its question.
    package var repetition: Repetition {
        arguments["asked"]?.integer == nil ? Self.repetitions[name] ?? .unprotected : .idempotent
    }
}
