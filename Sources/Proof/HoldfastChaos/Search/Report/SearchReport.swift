package import HoldfastHistory

/// Lists what the search of a lock has tried, and what it has not. Its verdicts are among those of the run.
package struct SearchReport: Sendable, Hashable, Codable {
    /// A command of an operation, and the disturbances that it has met.
    package struct Point: Sendable, Hashable, Codable {
        package var operation: String
        package var command: String
        /// From 1.
        package var node: Int
        /// The command's place among those that the operation sends to this node, from 1.
        package var position: Int
        package var disturbances: [String]
    }

    package var points: [Point]
    package var untested: [String]
    /// The findings that the user has accepted.
    package var accepted: [Violation]
    /// The names that the user has accepted, but that were not found.
    package var gone: [String]

    /// The points of each operation, for a table: its commands in their order, and the number of disturbances.
    package var operations: [(name: String, commands: String, points: Int, disturbances: Int)] {
        var names: [String] = []
        for point in points where !names.contains(point.operation) { names.append(point.operation) }
        return names.map { name in
            let own: [Point] = points.filter { $0.operation == name }
            var steps: [Point] = []
            for point in own where !steps.contains(where: { $0.position == point.position }) { steps.append(point) }
            let commands: String = steps.sorted { $0.position < $1.position }.map(\.command).joined(separator: ", ")
            return (name, commands, own.count, own.reduce(0) { $0 + $1.disturbances.count })
        }
    }

    /// A line for each accepted name, and one for each thing that was not tested.
    package var remarks: [String] {
        accepted.map { "Accepted: \($0.finding ?? ""), \($0.sentence)." }
            + gone.map { "Gone: \($0) was not found. You can take it out of --accept." }
            + untested.map { "Not tested: \($0)." }
    }
}
