import Testing

@testable import HoldfastRunCore

@Suite("Derived names are recognised") struct RunNamesTests {
    @Test(arguments: ["r", "-", "ü/7:1", "0123456789ab", String(repeating: "a-", count: 90)])
    func theNamesOfARun(_ run: String) {
        let (stem, work) = (RunNames.stem(of: run), ToolContext(runID: run, step: 1, index: 0).workName)
        let ids = [work, ToolContext.taskID(work, 2), RunNames.id(forKey: run, of: "ann")]
        for id in ids + ["-3", "-t4", "-w5", "-j1-0", "-j1-0w", "-j1-0t2w"].map({ stem + $0 }) {
            #expect(RunNames.isDerived(id: id), "\(id)")
        }
    }

    @Test(arguments: ["run-7", "run-0123456789ab", "run-report-202601011200-v2", "run-a-0123456789ab-", "http-7"])
    func theIDsOfUsersStayFree(_ id: String) { #expect(!RunNames.isDerived(id: id)) }
}
