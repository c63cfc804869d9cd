import HoldfastHistory

/// The outcomes of a search, and the verdicts that follow from them.
struct SearchRecord: Sendable {
    let library: LockLibrary
    let accepted: [FindingName]
    var outcomes: [ScenePlay.Outcome] = []
    /// Repetitions of undisturbed scenes. They tell a usual command from one that the library sends only at times.
    var controls: [ScenePlay.Outcome] = []
    /// The nodes that the library uses.
    var nodes: [Int] = []
    /// The number of scenes for which there was no time.
    var skipped: Int = 0
    var untested: [String] = []

    init(library: LockLibrary, accepted: [FindingName]) {
        self.library = library
        self.accepted = accepted
    }

    /// Whether each scene has passed, or shows a finding that the user accepts.
    var isClean: Bool { outcomes.allSatisfy { $0.doubt == nil } && findings.allSatisfy { isAccepted($0.name) } }

    var brokenRules: Set<LockRule> { Set(findings.map(\.name.rule)) }

    /// The rules that the library breaks, and that the user accepts.
    var acceptedRules: Set<LockRule> { Set(findings.map(\.name).filter(isAccepted).map(\.rule)) }

    private func isAccepted(_ name: FindingName) -> Bool { accepted.contains { $0.covers(name) } }

    /// Each finding once, with the story that has the fewest disturbances and then the fewest lines.
    private var findings: [(name: FindingName, outcome: ScenePlay.Outcome)] {
        var seen: Set<FindingName> = []
        return (outcomes + controls)
            .sorted { ($0.scene.disturbances, $0.story.count) < ($1.scene.disturbances, $1.story.count) }
            .compactMap { outcome in
                guard case .breach(let breach) = outcome.ending else { return nil }
                let name: FindingName = FindingName(breach.rule, in: outcome.scene.situation)
                return seen.insert(name).inserted ? (name, outcome) : nil
            }
    }

    var judgements: [Judgement] {
        let findings: [(name: FindingName, outcome: ScenePlay.Outcome)] = findings
        let unplayed: [Scene] = unplayed
        var judgements: [Judgement] = []
        for rule in LockRule.allCases {
            let broken: [(name: FindingName, outcome: ScenePlay.Outcome)] = findings.filter { $0.name.rule == rule }
            var judgement: Judgement = Judgement("search: \(rule.guarantee)")
            for (name, outcome) in broken where !isAccepted(name) {
                let mistake = KnownMistake(breaking: rule, in: outcome.scene, seen: outcome.seen)
                judgement.accuse(Violation(mistake.sentence, finding: name.description, story: outcome.story))
            }
            if broken.isEmpty, let scene = unplayed.first(where: { $0.rule == rule }),
                !isAccepted(FindingName(rule, in: scene.situation))
            {
                judgement.doubt(
                    "\(scene.situation.title): the library did not send its usual command in the scene that was to "
                        + "disturb it. If that depends on the length of the lease, declare min_ttl_ms")
            }
            if judgement.verdict != .valid || broken.isEmpty && wasTested(rule) { judgements.append(judgement) }
        }
        return judgements
    }

    func checklist(acceptsPartial: Bool) -> Checklist {
        var checklist: Checklist = .init(acceptsPartial: acceptsPartial)
        checklist.add(
            tested: outcomes.count { $0.wasReached && $0.doubt == nil },
            untested: outcomes.compactMap { outcome in outcome.doubt.map { "\(outcome.scene.situation.title): \($0)" } }
        )
        return checklist
    }

    /// The scenes that no node has played, although other scenes show that the operation usually sends their command.
    /// A waiter is left out, because the number of its commands depends on time.
    var unplayed: [Scene] {
        let single: [ScenePlay.Outcome] = outcomes.filter { $0.scene.strike != nil && $0.scene.disturbances == 1 }
        let played: [Scene] = single.filter(\.wasReached).map(\.scene)
        return single.filter { !$0.wasReached && $0.scene.situation.operation != .wait }.map(\.scene).filter { scene in
            let alike: [Scene] = played.filter {
                $0.situation == scene.situation && $0.strike?.point.ordinal == scene.strike?.point.ordinal
            }
            return !alike.isEmpty && !alike.contains { $0.rule == scene.rule && $0.isLossless == scene.isLossless }
                && !isOccasional(commandOf: scene)
        }
    }

    private func isOccasional(commandOf scene: Scene) -> Bool {
        controls.contains { control in
            control.hasPassed && control.scene.situation == scene.situation
                && !control.commands.contains { $0.ordinal == scene.strike?.point.ordinal }
        }
    }

    private func wasTested(_ rule: LockRule) -> Bool {
        outcomes.filter(\.hasPassed).map(\.scene).contains { scene in
            switch rule {
            case .twoHolders, .freeLock, .keptLock: scene.situation.start == .held
            case .stuckLock: scene.situation.start == .abandoned
            case .formerHolder: scene.situation.start == .overtaken
            case .tokenOrder: library.issuesTokens
            case .lapsedWrite: library.issuesTokens && scene.situation.operation == .write
            case .noTokens: false
            case .minority: scene.outage?.isAbsence == true
            case .shortExtension: scene.situation.operation == .extend
            case .missedTurn: scene.situation.operation == .wait
            }
        }
    }

    var report: SearchReport {
        let found: [(name: FindingName, outcome: ScenePlay.Outcome)] = findings
        // A search that has failed may have ended before it came to an accepted finding.
        let gone: [FindingName] = accepted.filter { name in
            isClean && !found.contains { name.covers($0.name) } && (name.rule != .noTokens || library.issuesTokens)
        }
        return SearchReport(
            points: points, untested: library.limits + untested + leftOut,
            accepted: found.filter { isAccepted($0.name) }.map { name, outcome in
                let mistake = KnownMistake(breaking: name.rule, in: outcome.scene, seen: outcome.seen)
                return Violation(mistake.what, finding: name.description, story: outcome.story)
            },
            gone: gone.map(\.description))
    }

    private var leftOut: [String] {
        let missed: Int = outcomes.count { !$0.wasReached && $0.scene.loss == nil }
        let kind: String = isClean ? "scenes at further nodes or with two disturbances" : "further scenes"
        let isLong: Bool = outcomes.contains { outcome in
            outcome.scene.disturbances == 0 && outcome.scene.situation.operation != .wait
                && outcome.commands.contains { $0.ordinal >= ScenePlan.mostCommandsPerNode }
        }
        return [
            skipped == 0 ? nil : "\(skipped) \(kind); more --seconds make time for them",
            missed == 0 ? nil : "\(missed) of the scenes, because the library did not send their command again",
            isLong ? "what an operation sends to a node after \(ScenePlan.mostCommandsPerNode) commands" : nil,
        ].compactMap(\.self)
            + outcomes.compactMap(\.unsupported)
    }

    private var points: [SearchReport.Point] {
        outcomes.filter { $0.scene.disturbances == 0 }.flatMap { plain in
            let struck: [Scene.Strike] = outcomes.filter {
                $0.scene.situation == plain.scene.situation && $0.scene.loss == nil && $0.wasReached
            }.compactMap(\.scene.strike)
            return plain.commands.compactMap { command -> SearchReport.Point? in
                let strikes: [Scene.Strike] = struck.filter {
                    $0.point.node == command.node && $0.point.ordinal == command.ordinal
                }
                let names: Set<String> = Set(
                    strikes.map { $0.disturbance.rawValue + ($0.point.direction == .reply ? " at the reply" : "") })
                guard !strikes.isEmpty else { return nil }
                return SearchReport.Point(
                    operation: plain.scene.situation.title, command: command.name, node: command.node + 1,
                    position: command.ordinal + 1, disturbances: names.sorted())
            }
        }
    }
}

extension ScenePlay.Outcome {
    var hasPassed: Bool {
        if case .passed = ending { true } else { false }
    }

    var unsupported: String? {
        if case .unsupported(let scene) = ending { scene } else { nil }
    }

    var wasReached: Bool {
        if case .unreached = ending { false } else { true }
    }

    var doubt: String? {
        if case .inconclusive(let reason) = ending { reason } else { nil }
    }
}
