extension Scenario {
    /// The number of blank servers that wait beside the lock nodes. A move needs one more than it adds, as the target
    /// of a second move with the outdated list.
    var spareNodes: Int {
        faults.count { $0.kind == .supersede } + faults.count { $0.kind == .move } * (NodeInventory.addedByMove + 1)
    }

    /// Refuses a fault that does not fit with maintenance, before it is added to ``faults``.
    func checkMaintenance(_ fault: FaultSpec, _ fields: FieldReader) throws(ChaosError) {
        let name = fault.kind.rawValue
        guard fault.kind.isOfMaintenance else {
            guard workload.kind == .leader else { return }
            // Its guarantees accept no other fault as the cause of a lost lease.
            let steps = FaultSpec.Kind.allCases.filter(\.isOfMaintenance).map(\.rawValue).joined(separator: ", ")
            throw fields.complaint("fault", "the workload leader has only the steps of maintenance: \(steps)")
        }
        guard workload.kind == .leader, topology.nodes >= 3, topology.workers >= 2 else {
            throw fields.complaint("fault", "\(name) needs the workload leader, three lock nodes and two workers")
        }
        if fault.kind == .move || fault.kind == .supersede {
            guard case .at(let times) = fault.rhythm, times.count == 1,
                !faults.contains(where: { $0.kind == fault.kind })
            else { throw fields.complaint("fault", "a run has one \(name) at most: write one time, such as 'at: 9s'") }
        }
        if fault.kind.stopsOneNode {
            if case .named = fault.target { return }
            if fault.target == .node { return }
            throw fields.complaint("on", "\(name) strikes one lock node: node, or a name such as node-2")
        }
        guard fault.target == .all else { throw fields.complaint("on", "\(name) strikes all lock nodes: write 'all'") }
    }
}
