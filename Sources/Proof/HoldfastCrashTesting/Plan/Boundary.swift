/// A place in a run where a fault can strike: a request to the model, an effect or an approval.
package struct Boundary: Sendable, Hashable, Encodable {
    enum Kind: String, Sendable {
        case model, effect, approval
    }

    let kind: Kind
    /// Counted from 1 for each kind, in the order of arrival.
    let number: Int
    /// What happened there in the run without faults.
    package var title: String

    package var name: String { "\(kind.rawValue)-\(number)" }

    package func encode(to encoder: any Encoder) throws { try ["name": name, "title": title].encode(to: encoder) }
}

/// One fault at one place: all that makes a run differ from the clean one.
struct Injection: Sendable, Hashable {
    let fault: Fault
    /// Nil for a fault of the whole run.
    let boundary: Boundary?

    var name: String { fault.rawValue + (boundary.map { "@\($0.name)" } ?? "") }
}
