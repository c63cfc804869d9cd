/// Machines that run one program. One that dies is replaced after a moment, as a supervisor would do it.
final class Fleet: @unchecked Sendable {
    private(set) var members: [Machine] = []
    private let program: @Sendable (Machine) async throws -> Void
    private var started: Int = 0
    private var isStopped: Bool = false

    init(_ count: Int, _ program: @escaping @Sendable (Machine) async throws -> Void) {
        self.program = program
        members = (1...count).map(start)
        supervise()
    }

    /// Puts a new machine into the place of one, which may run on.
    func replace(_ machine: Machine) {
        guard let place = members.firstIndex(where: { $0 === machine }) else { return }
        members[place] = start(place + 1)
    }

    func stopReplacing() { isStopped = true }

    private func start(_ place: Int) -> Machine {
        started += 1
        return Machine("w\(place).\(started)", program)
    }

    private func supervise() {
        guard !isStopped else { return }
        for machine in members where machine.isDead { replace(machine) }
        world.after(world.milliseconds(20...300), supervise)
    }
}
