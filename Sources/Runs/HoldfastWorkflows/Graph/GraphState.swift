/// What the nodes of a graph work on.
///
///     struct Claim: GraphState {
///         enum Update: Codable, Sendable { case scored(Double), read(document: String) }
///         var score = 0.0
///         var documents: [String] = []
///
///         mutating func apply(_ update: Update) {
///             switch update {
///             case .scored(let score): self.score = score
///             case .read(let document): documents.append(document)
///             }
///         }
///     }
///
/// A node returns updates. Only they are recorded, so a step costs the same however large the state is.
///
/// Without an `Update` of its own, a state is replaced as a whole. Then only one node can run at a time.
public protocol GraphState: Codable, Sendable {
    /// A change of the state. It must stay readable as long as runs need it: add cases, and do not rename them.
    associatedtype Update: Codable & Sendable = Self
    /// What a run is started with.
    associatedtype Input: Codable & Sendable = Self

    init(_ input: Input)

    /// Makes the change. This must not depend on anything but the state and the update.
    mutating func apply(_ update: Update)
}

extension GraphState where Update == Self {
    public mutating func apply(_ update: Self) { self = update }
}

extension GraphState where Input == Self {
    public init(_ input: Self) { self = input }
}
