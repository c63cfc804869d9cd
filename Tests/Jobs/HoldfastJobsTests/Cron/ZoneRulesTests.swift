import Foundation
import Testing

@testable import HoldfastJobs

@Suite struct ZoneRulesTests {
    private static func bytes(_ number: some FixedWidthInteger) -> [UInt8] {
        withUnsafeBytes(of: number.bigEndian, Array.init)
    }

    /// A file with an offset of one hour until the first change.
    private static func file(_ changes: [(time: Int64, offset: Int32)] = [], _ footer: String) -> [UInt8] {
        func part(_ changes: [(time: Int64, offset: Int32)]) -> [UInt8] {
            var part = Array("TZif2".utf8) + [UInt8](repeating: 0, count: 15)
            for count in [0, 0, 0, changes.count, changes.count + 1, 1] { part += bytes(Int32(count)) }
            for change in changes { part += bytes(change.time) }
            part += changes.indices.map { UInt8($0 + 1) }
            for offset in [3600] + changes.map(\.offset) { part += bytes(offset) + [0, 0] }
            return part + [0]
        }
        return part([]) + part(changes) + Array("\n\(footer)\n".utf8)
    }

    @Test(arguments: [
        ("Europe/Vienna", "CET-1CEST,M3.5.0,M10.5.0/3"), ("Australia/Sydney", "AEST-10AEDT,M10.1.0,M4.1.0/3"),
        ("America/Nuuk", "<-02>2<-01>,M3.5.0/-1,M10.5.0/0"), ("Europe/Dublin", "IST-1GMT0,M10.5.0,M3.5.0/1"),
        ("Australia/Lord_Howe", "<+1030>-10:30<+11>-11,M10.1.0,M4.1.0"),
        ("Asia/Jerusalem", "IST-2IDT,M3.4.4/26,M10.5.0"),
        ("America/St_Johns", "NST3:30NDT,M3.2.0,M11.1.0"),
    ])
    func yearlyRulesAgreeWithFoundation(_ name: String, _ footer: String) throws {
        let (rules, zone) = (
            try #require(ZoneRules(file: Self.file([], footer))), try #require(TimeZone(identifier: name))
        )
        // The two changes of 2025, which every Foundation knows.
        var time: Int64 = 1_735_689_600
        for _ in 0..<2 {
            let known = zone.nextDaylightSavingTimeTransition(after: Date(timeIntervalSince1970: Double(time)))
            time = try #require(rules.nextChange(after: time))
            #expect(Double(time) == known?.timeIntervalSince1970)
            for near in [time - 1, time] {
                #expect(rules.offset(at: near) == zone.secondsFromGMT(for: Date(timeIntervalSince1970: Double(near))))
            }
        }
    }

    @Test func theLastOffsetStaysIfSummerTimeIsAbolished() throws {
        let rules = try #require(ZoneRules(file: Self.file([(-5, -28_800), (2000, -25_200)], "MST7")))
        #expect([-6, -5, 1999, 2000, 1 << 33].map(rules.offset) == [3600, -28_800, -28_800, -25_200, -25_200])
        #expect([-6, -5, 2000].map(rules.nextChange) == [-5, 2000, nil])
    }

    @Test func aDamagedFileDoesNotCrash() {
        let file = Self.file([(1000, 0), (2000, 7200)], "CET-1CEST,M3.5.0,M10.5.0/3")
        for end in 0..<file.count - 28 { #expect(ZoneRules(file: Array(file[..<end])) == nil) }
        for place in file.indices {
            var damaged = file
            damaged[place] = 0xFF
            #expect(ZoneRules(file: damaged)?.nextChange(after: 1 << 31) ?? .max > 1 << 31)
        }
    }
}
