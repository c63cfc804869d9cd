import Testing

@testable import HoldfastRunCore

@Suite("A page's message in a thread that has an active run") struct ThreadOccupantTests {
    static let permission = RunQuestion(reason: .permission, tool: "refund", arguments: [:])
    static let doubt = RunQuestion(reason: .unknownOutcome("no answer"), tool: "refund", arguments: [:])

    func occupant(
        _ status: RunStatus = .waiting, _ questions: [RunQuestion] = [], isUnattended: Bool = false,
        id: String = "order-1", isOfPage: Bool? = true, agent: String = "shop"
    ) -> ThreadOccupant {
        var request = RunRequest(agent: agent, input: "")
        request.kind = RunKind(.replayed, framework: "any")
        request.kind?.isOfPage = isOfPage
        request.kind = RunKind(stored: request.kind?.json)
        return ThreadOccupant(id, request, status, questions: questions, isUnattended: isUnattended, for: "shop")
    }

    @Test func replacesOnlyTheApprovalOfItsOwnPage() {
        #expect(occupant(.waiting, [Self.permission]).action(after: nil) == .cancel)
        for other in [
            occupant(.waiting, [Self.permission, Self.doubt]),
            occupant(.waiting, [Self.permission], agent: "audit"),
            occupant(.waiting, [Self.permission], id: "hf-page-1", isOfPage: false),
        ] {
            #expect(other.action(after: nil) == .blockedByQuestion)
        }
    }

    @Test func knowsThePagesOfEarlierReleases() {
        #expect(occupant(.waiting, [Self.permission], id: "hf-page-1", isOfPage: nil).action(after: nil) == .cancel)
        #expect(occupant(.waiting, [Self.permission], isOfPage: nil).action(after: nil) == .blockedByQuestion)
    }

    @Test func leavesARunToWorkersBeforeItActs() {
        let rows: [(ThreadOccupant, ThreadOccupant.Action)] = [
            (occupant(.running), .wait), (occupant(.waiting), .execute), (occupant(.waiting, isOfPage: false), .wait),
            (occupant(.queued, isUnattended: true), .execute),
            (occupant(.queued, isUnattended: true, isOfPage: false), .blockedByMissingWorker),
        ]
        for (found, action) in rows {
            #expect(found.action(after: nil) == .wait && found.action(after: occupant(.running)) == .wait)
            #expect(found.action(after: found) == action)
        }
    }
}
