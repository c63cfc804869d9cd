/// The rules for the labels by which people find runs, such as `order=4711`.
package enum RunLabels {
    /// Each label costs the store two entries in its index.
    package static let most: Int = 16

    /// - Parameter pairs: Each as `NAME=VALUE`.
    package static func parse(_ pairs: [String]) throws(RunError) -> [String: String] {
        var labels: [String: String] = [:]
        for pair in pairs {
            let parts: [Substring] = pair.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
            guard parts.count == 2 else { throw .invalid("write the label \(pair.prefix(64)) as NAME=VALUE") }
            guard labels.updateValue(String(parts[1]), forKey: String(parts[0])) == nil else {
                throw .invalid("the label \(parts[0].prefix(64)) is given twice")
            }
        }
        try check(labels)
        return labels
    }

    package static func check(_ labels: [String: String]) throws(RunError) {
        guard labels.count <= most else { throw .invalid("a run has at most \(most) labels, not \(labels.count)") }
        for (name, value) in labels {
            guard name.wholeMatch(of: /[A-Za-z0-9_.\-]{1,64}/) != nil else {
                throw .invalid("\"\(name.prefix(64))\" cannot name a label: use 1 to 64 letters, digits and _ . -")
            }
            guard (1...200).contains(value.utf8.count) else {
                throw .invalid("the value of the label \(name) must have 1 to 200 bytes")
            }
        }
    }
}
