/// The options for running a scenario.
package struct ChaosOptions: Sendable, Hashable {
    /// The seed that determines the work and the faults.
    package var seed: UInt64 = 1
    /// A protection to switch off, to show the damage that it prevents.
    package var mutant: Mutant?
    /// The URLs of existing lock nodes, which are not harmed; nil to start new ones.
    package var nodes: [String]?
    /// The places in ``nodes`` of those that suffer faults; nil for all. Workers reach the others directly.
    var linkedNodes: [Int]?
    /// The URL of an existing store; nil to start one.
    package var store: String?
    /// The command line of an adapter for another lock library, which is then tested instead of Holdfast's locks.
    package var adapter: String?
    /// The directory for logs and histories, which is kept; nil for a temporary one that is removed.
    package var directory: String?
    /// Whether a run may pass although faults have not tested each place of an application. Its aimed faults then go on
    /// only for the budget's `coverage`.
    package var acceptsPartial: Bool = false
    /// The program that runs the workers.
    package var program: String
    package var workerArguments = ["chaos", "worker"]

    package init(program: String) { self.program = program }

    /// The URLs of all nodes, with these in the places of the linked ones.
    func nodeURLs(linked urls: [String]) -> [String] {
        guard let linkedNodes, var all = nodes else { return urls }
        for (place, url) in zip(linkedNodes, urls) { all[place] = url }
        return all
    }
}
