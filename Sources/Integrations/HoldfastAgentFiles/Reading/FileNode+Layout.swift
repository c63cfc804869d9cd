import HoldfastAgents
import HoldfastYAML

extension FileNode {
    /// Writes the mappings of this part in the order that they have in the file.
    var writer: JSONWriter { JSONWriter(JSONLayout(orders: orders)) }

    private var orders: [[String]] {
        switch content {
        case .scalar: []
        case .sequence(let elements): elements.flatMap(\.orders)
        case .mapping(let members): [names] + members.flatMap(\.value.orders)
        }
    }
}
