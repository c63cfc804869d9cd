/// Values by the identity of their owners. Unlike a dictionary's, their order does not depend on addresses in memory.
package struct IdentityMap<Value> {
    private var entries: [ObjectIdentifier: (number: Int, value: Value)] = [:]
    private var added: Int = 0

    package init() {}

    package var isEmpty: Bool { entries.isEmpty }

    /// In the order in which their owners were added. Each step reads this, and a key path would be built each time.
    package var values: [Value] { entries.values.sorted { $0.number < $1.number }.map { $0.value } }

    package subscript(owner: ObjectIdentifier) -> Value? {
        get { entries[owner]?.value }
        set {
            added += 1
            let number = entries[owner]?.number ?? added
            entries[owner] = newValue.map { (number, $0) }
        }
    }
}

extension IdentityMap: Sendable where Value: Sendable {}
