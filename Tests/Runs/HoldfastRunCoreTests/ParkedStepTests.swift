import HoldfastRuntime
import HoldfastValues
import Testing

@testable import HoldfastRunCore

@Suite struct ParkedStepTests {
    private let place = CallPlace(step: 1, index: 0)

    private func claiming(_ claim: String) -> RunEvent {
        var observation = CallObservation()
        observation.write = CallObservation.Write(claims: [claim], before: [:], needs: [], after: .lost)
        return .observed(place, observation)
    }

    private func isOpen(_ claim: String, after events: [RunEvent], isOwner: Bool) -> Bool {
        let entries = events.map { RunEntry(number: 1, at: WallTime(microseconds: 0), event: $0) }
        return ClaimStanding(of: claim, at: place, entries, isOwner: isOwner) == .open
    }

    @Test func theRepeatedStepKeepsTheReadsWithWhichItWasAskedFor() {
        let call = ToolCall(id: "", tool: "put", arguments: "{}")
        let events: [RunEvent] = [
            .planned([call]), .joined([call], seen: 0), .ended(place, .failed("a bug"), spent: TokenUsage()),
            .parked(reason: "a bug", repeating: [place]),
        ]
        let table = CallTable(events.map { RunEntry(number: 1, at: WallTime(microseconds: 0), event: $0) })
        #expect(table[place].outcome == nil && table[place].basis != nil)
    }

    @Test func onlyTheClaimOfTheRepeatedStepIsOpen() {
        let parked: [RunEvent] = [
            .planned([ToolCall(id: "", tool: "put", arguments: "{}")]), claiming("1"),
            .ended(place, .failed("a bug"), spent: TokenUsage()), .parked(reason: "a bug", repeating: [place]),
        ]
        #expect(!isOpen("1", after: parked, isOwner: false))
        #expect(isOpen("2", after: parked, isOwner: true))
        #expect(isOpen("2", after: parked + [claiming("2")], isOwner: false))
    }
}
