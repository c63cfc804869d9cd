extension WorkLog {
    private static let mostStories: Int = 3

    /// The ids of the interrupted jobs and steps. Those at which a fault was aimed come first.
    private var interrupted: [String] {
        var seen: Set<String> = []
        let hit = executions.filter { !$0.interruptions.isEmpty }
        let aimed = hit.filter { $0.interruptions.contains { $0.place != nil } }
        return (aimed + hit).map(\.id).filter { seen.insert($0).inserted }
    }

    /// The interrupted jobs and steps whose id or argument is among the words of a complaint. A word that most of
    /// them have, such as a price, names none. Nor does a single digit, because complaints count with them.
    func interrupted(namedBy words: Set<Substring>) -> [String] {
        var owners: [Substring: Set<String>] = [:]
        for execution in executions {
            for word in ApplicationCheck.possibleIDs(in: execution.arguments) + [execution.id[...]]
            where words.contains(word) && (word.count > 1 || word.first?.isNumber == false) {
                owners[word, default: []].insert(execution.id)
            }
        }
        let most = max(3, Set(executions.map(\.id)).count / 4)
        let named = Set(owners.values.filter { $0.count <= most }.joined())
        return interrupted.filter(named.contains)
    }

    /// What happened to the work that a failed check names, or else to the first work that faults have hit.
    func story(ofNamed named: [String]) -> [String] {
        let ids = named.isEmpty ? interrupted : named
        if ids.isEmpty { return [] }
        let preface = "The check prints no id or argument of an interrupted job or step. These were interrupted:"
        let rest = ids.count - Self.mostStories
        var lines = named.isEmpty ? [preface] : []
        for id in ids.prefix(Self.mostStories) { lines += story(of: id) }
        if rest > 0 { lines.append("and \(rest) more") }
        return lines
    }

    /// A title, and an indented line for each event of one job or step.
    func story(of id: String) -> [String] {
        let own = executions(of: id)
        var events: [(time: Int64, text: String)] = []
        for (index, execution) in own.enumerated() {
            let worker = execution.worker
            events.append((execution.from, "\(worker) began execution \(index + 1)"))
            for interruption in execution.interruptions {
                let place = interruption.place.map { "at \($0)" } ?? "during it"
                events.append(
                    (interruption.time, "\(worker) was \(interruption.isKill ? "killed" : "paused") \(place)"))
            }
            if execution.hasEnded, let end = execution.to {
                events.append((end, "\(worker) ended execution \(index + 1)"))
            }
        }
        var lines = own.prefix(1).map(\.title)
        for event in events.sorted(by: { $0.time < $1.time }) {
            let seconds = Double(event.time / 10_000_000) / 100
            lines.append("  \(seconds) s: \(event.text)")
        }
        if own.last?.wasKilled == true { lines.append("  it did not begin again") }
        return lines
    }
}
