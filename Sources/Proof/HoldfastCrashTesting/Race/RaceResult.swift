import HoldfastAgents

/// What a run of a race leaves behind. The run is right if a serial order leaves the same.
struct RaceResult: Sendable, Equatable {
    /// The records of the stand-ins, by name.
    let data: [String: JSONValue]
    /// How often each effect has happened, and the changes that `count` commands saw.
    let effects: [String: Int]
    private let counted: Set<String>

    init(_ run: TrialRecord) {
        // Tasks that do not disturb each other may append to a list in turns.
        data = (run.race?.records.values ?? [:]).mapValues { value in
            value.array.map { .array($0.sorted { $0.text < $1.text }) } ?? value
        }
        counted = Set(run.counted.keys)
        effects = run.effects.entries.filter(\.isDone).reduce(into: run.counted) {
            $0[$1.call.outcomeName, default: 0] += 1
        }
    }

    /// A phrase for each record and effect in which this result differs from another, with what the other has there.
    func differences(from other: RaceResult) -> [(own: String, other: String)] {
        let records: [String] = data.keys.sorted().filter { data[$0] != other.data[$0] }
        let names: [String] = Set(effects.keys).union(other.effects.keys).sorted()
        return records.map { ("\($0) ends as \(data[$0]?.text.brief ?? "")", other.data[$0]?.text.brief ?? "") }
            + names.filter { effects[$0] != other.effects[$0] }.map { name in
                let (own, theirs): (Int, Int) = (effects[name] ?? 0, other.effects[name] ?? 0)
                return counted.contains(name) || other.counted.contains(name)
                    ? ("\(name.brief) changed by \(own)", "\(theirs)")
                    : ("\(name.brief) happened \(own.times)", theirs.times)
            }
    }
}
