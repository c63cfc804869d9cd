/// Why a run is parked. The runs of one name with the same obstacle form a group, which goes on together.
package struct Obstacle: Sendable, Hashable {
    package enum Kind: String, Sendable, CaseIterable {
        /// A server or a provider is away. The runs go on when an attempt succeeds.
        case outage
        /// The code does not fit the run, or has a bug. The runs go on with a new worker, or when they are resumed.
        case code
        /// An operator's switch holds an effect.
        case hold
    }

    package let kind: Kind
    /// The tool or step whose call waits. Empty if the run waits for its code or its model.
    package let tool: String

    package init(_ kind: Kind, tool: String = "") {
        self.kind = kind
        self.tool = tool
    }
}
