import HoldfastRuntime

@testable import HoldfastAgents
@testable import HoldfastRunCore

/// Checks the journals of a tree that has come to its end.
struct SearchAudit {
    let outside: SearchWorld

    func check() async throws {
        var journals: [String: [RunEntry]] = [:]
        for run in try await outside.runs.list(limit: 1000) where run.id.hasPrefix(SearchWorld.root) {
            journals[run.id] = try await outside.runs.entries(of: run.id)
        }
        checkCancellations(journals)
        checkBudget(journals)
        for (run, entries) in journals { checkApprovals(run, entries.map(\.event).filter { $0.kind != "lookup" }) }
        let unused = try await outside.runs.end(of: SearchWorld.root)?.unused.joined() ?? ""
        for text in outside.messages where !outside.read.contains(text) && !unused.contains(text) {
            world.violate(.input, "\(text) was neither read nor reported as unused")
        }
        guard let last = outside.thread.last, outside.thread.count > 1 else { return }
        if try await outside.runs.info(last.id)?.status != .completed {
            world.violate(.input, "\(last.id) had no answer")
        }
    }

    /// From a cancellation until the root is resumed, nothing begins in the tree.
    private func checkCancellations(_ journals: [String: [RunEntry]]) {
        let root = journals[SearchWorld.root] ?? []
        let pure = Set(outside.plan.root.family.flatMap(\.intents).filter { $0.effect == .pure }.map(\.name))
        for (index, cancellation) in root.enumerated() where cancellation.event.kind == "cancelled" {
            let end = root[index...].first { $0.event.kind == "reopened" }?.at ?? WallTime(microseconds: .max)
            if case .finished(let ended)? = root[index...].first(where: { $0.event.kind == "finished" })?.event,
                ended.status != .cancelled
            {
                world.violate(.cancel, "the cancelled root is \(ended.status)")
            }
            for (run, entries) in journals {
                var (replay, answers) = (RunReplay(run: run), 0)
                for entry in entries {
                    _ = replay.events(entry.event)
                    guard cancellation.at < entry.at, entry.at < end else { continue }
                    switch entry.event {
                    // A workflow writes a pure step after it has begun.
                    case .called(let place, _) where pure.contains(replay.call(place)?.tool ?? ""): break
                    case .called, .created:
                        world.violate(.cancel, "\(run) has \(entry.event.kind) after the cancellation")
                    case .answered: answers += 1
                    default: break
                    }
                }
                if answers > 1 { world.violate(.cancel, "\(run) had \(answers) answers after the cancellation") }
            }
        }
    }

    /// When the limit is reached, each run gets at most the answer that it has asked for.
    private func checkBudget(_ journals: [String: [RunEntry]]) {
        guard let limit = outside.plan.answers, !outside.plan.root.isWorkflow else { return }
        let answers = journals.flatMap { run, entries in
            entries.filter { $0.event.kind == "answered" }.map { (run: run, at: $0.at) }
        }
        let beyond = answers.sorted { $0.at < $1.at }.dropFirst(limit).map(\.run)
        if Set(beyond).count < beyond.count {
            world.violate(.budget, "\(beyond) had answers beyond the limit of \(limit)")
        }
    }

    private func checkApprovals(_ run: String, _ events: [RunEvent]) {
        for case (let index, .decided(let place, let decision)) in events.enumerated() {
            guard case .approve = decision.verdict else { continue }
            let next = events[(index + 1)...].first { $0.json["call"]?.string == "\(place)" || $0.kind == "finished" }
            if case .finished(let end)? = next, end.unused.contains(where: { $0.contains("(\(place))") }) { continue }
            if next?.kind != "called" { world.violate(.input, "the approval \(run):\(place) led to \(next as Any)") }
        }
    }
}
