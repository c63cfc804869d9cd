import HoldfastMeasurement
import Testing

@testable import HoldfastBench

@Suite struct ContestTableTests {
    @Test func aReportGivesItsNumbersAndPercentiles() throws {
        let json = #"{"cycles": 7, "names": "own", "kept": true, "bulk": null, "acquire_us": {"p50": 1.5, "max": 9}}"#
        let figures = try FigureSet(json: Array(json.utf8))
        #expect(figures.values == ["cycles": 7, "acquire_p50_us": 1.5, "acquire_max_us": 9])
    }

    @Test func ratiosAreTakenWithinEachRound() {
        var table = ContestTable("locks", columns: ["rate": "rate"])
        for (ours, floor) in [(10.0, 20.0), (90, 180), (30, 30)] {
            table.add(FigureSet(["rate": ours]).compared(with: FigureSet(["rate": floor])), of: "ours", clients: 1)
        }
        table.add(FigureSet(["rate": 5]).compared(with: FigureSet(["rate": 0])), of: "ours", clients: 2)
        #expect(table.medians[0].figures == ["clients": 1, "rate": 30, "rate_ratio": 0.5])
        #expect(table.medians[1].figures == ["clients": 2, "rate": 5])
    }
}
