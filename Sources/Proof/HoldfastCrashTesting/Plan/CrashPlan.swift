import HoldfastChaos
import HoldfastRuntime

/// The runs of a test: every fault at every boundary, or a seeded sample of the boundaries.
struct CrashPlan: Sendable {
    let injections: [Injection]
    /// The runs that are wanted, but for which the number of runs has no room.
    let leftOut: [Injection]
    /// A sentence about the runs that are not made.
    let omission: String?

    /// - Parameter boundaries: Those of the clean run.
    /// - Throws: `ChaosError` if `options.only` names something that this program does not have.
    init(boundaries: [Boundary], canCancel: Bool, hasLookUps: Bool, options: CrashTest.Options) throws(ChaosError) {
        let places: [Boundary?] = boundaries + [nil]
        let all: [Injection] = places.flatMap { place in
            Fault.all(at: place?.kind).filter { $0 == .cancel ? canCancel : hasLookUps || !$0.testsLookUp }.map {
                Injection(fault: $0, boundary: place)
            }
        }
        if let unknown = options.only.first(where: { word in !all.contains { $0.isNamed(word) } }) {
            let faults: [String] = Fault.allCases.filter { fault in all.contains { $0.fault == fault } }.map(\.rawValue)
            throw ChaosError(
                "--only: this program has no run \(unknown). Its faults are \(faults.joined(separator: ", ")); its "
                    + "boundaries are \(Self.names(boundaries))", isUsage: true)
        }
        let wanted: [Injection] = all.filter { options.only.isEmpty || options.only.contains(where: $0.isNamed) }
        let omitted: [Boundary] = Self.omitted(of: boundaries, wanted, options)
        let dropped: Set<Boundary?> = Set(omitted)
        injections = wanted.filter { !dropped.contains($0.boundary) }
        leftOut = wanted.filter { dropped.contains($0.boundary) }
        let share: String = "\(all.count - injections.count) of \(all.count) runs were left out"
        if !omitted.isEmpty {
            omission = "\(share): \(Self.names(omitted)). Raise --runs, or sample others with another --seed."
        } else {
            omission = wanted.count < all.count ? "\(share) by --only." : nil
        }
    }

    /// The boundaries for which the number of runs has no room. The kinds take turns, so that each is sampled.
    private static func omitted(of boundaries: [Boundary], _ wanted: [Injection], _ options: CrashTest.Options)
        -> [Boundary]
    {
        var generator: SeededGenerator = SeededGenerator(seed: options.seed)
        let costs: [Boundary?: Int] = Dictionary(wanted.map { ($0.boundary, 1) }, uniquingKeysWith: +)
        var queues: [[Boundary]] = [Boundary.Kind.effect, .approval, .model].map { kind in
            boundaries.filter { $0.kind == kind }.shuffled(using: &generator)
        }
        var room: Int = options.runs - costs[nil, default: 0]
        var omitted: Set<Boundary> = []
        while queues.contains(where: { !$0.isEmpty }) {
            for index in queues.indices {
                guard let boundary = queues[index].popLast(), let cost = costs[boundary] else { continue }
                if cost <= room { room -= cost } else { omitted.insert(boundary) }
            }
        }
        return boundaries.filter(omitted.contains)
    }

    private static func names(_ boundaries: [Boundary]) -> String {
        boundaries.prefix(40).map(\.name).joined(separator: ", ")
            + (boundaries.count > 40 ? " and \(boundaries.count - 40) more" : "")
    }
}

extension Injection {
    fileprivate func isNamed(_ word: String) -> Bool {
        word == name || word == fault.rawValue || word == boundary?.name
    }
}
