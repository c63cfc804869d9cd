import HoldfastRuntime

extension NewJob {
    /// The job's placement for the enqueue script, in JSON. Empty if the job simply goes to the end of its queue.
    func placement() throws(JobsError) -> [UInt8] {
        var placement = Placement()
        if options.atFront { placement.front = true }
        let isChosen = options.id != nil && options.isIDChosen
        if isChosen { placement.chosen = true }
        if options.keepsEndedID { placement.once = true }
        if options.generation > 0 { placement.generation = options.generation }
        placement.ttl = options.queueTTL?.secondsRoundedUp
        switch options.start {
        case .at(let time): placement.at = Double(time.microseconds) / 1e6
        case .after(let span): placement.delay = Double(span.nanoseconds) / 1e9
        case nil: break
        }
        if let unique = options.unique {
            placement.unique = unique.text
            if unique.whenLive == .adopt { placement.adopt = true }
        }
        if !options.dependencies.isEmpty {
            placement.after = options.dependencies.map(\.text)
            if options.toleratesFailedDependencies { placement.tolerant = true }
            let loose = options.looseDependencies.map { ($0.text, true) }
            if !loose.isEmpty { placement.loose = Dictionary(uniqueKeysWithValues: loose) }
        }
        placement.reservation = options.reservation
        placement.group = options.group?.text
        placement.limit = options.limit?.key
        if placement == Placement() { return [] }
        return try JobPayload.encode(placement, as: "a job's options")
    }

    /// ``JobScripts/enqueue`` reads this.
    private struct Placement: Encodable, Equatable {
        var front: Bool?
        var chosen: Bool?
        var once: Bool?
        var generation: Int?
        var ttl: Int64?
        var at: Double?
        var delay: Double?
        var unique: String?
        var adopt: Bool?
        var after: [String]?
        var tolerant: Bool?
        var loose: [String: Bool]?
        var group: String?
        var limit: String?
        var reservation: String?
    }
}

extension JobOptions {
    /// Whether an earlier job with this id prevents the new one, even if it has ended.
    var keepsEndedID: Bool { isOnce || id != nil && isIDChosen && !isAgain }
}
