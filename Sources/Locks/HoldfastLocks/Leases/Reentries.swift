import HoldfastRuntime
import Synchronization

/// The reentrant blocks under one lease. Those of a writer's lease take turns, and the lease lasts until all have
/// ended. A block never waits for one that encloses it, so a block may await the tasks that it has started.
struct Reentries: ~Copyable, Sendable {
    /// One reentrant block.
    final class Block: Sendable {
        /// The reentrant blocks around it.
        let enclosing: [Block]
        let turn = WakeUp()
        /// Whether its turn has come after a wait.
        let hasEntered = Atomic<Bool>(false)

        init(enclosing: [Block]) { self.enclosing = enclosing }
    }

    enum Admission {
        case entered
        /// ``Block/turn`` tells when the block has entered.
        case waits
        /// The block that has taken the lease is over.
        case tooLate
    }

    /// It is not private, because a lease stores it inline, and its file would then not link without optimisation.
    struct State {
        var inside: [Block] = []
        var waiting: [Block] = []
        var isClosed = false
        var isLost = false
        var owner: CheckedContinuation<Void, Never>?

        func isFree(for block: Block) -> Bool { inside.allSatisfy(block.enclosing.holds) }
    }

    private let state = Mutex(State())

    func join(_ block: Block, takesTurns: Bool) -> Admission {
        state.withLock { state in
            if state.isClosed, !state.inside.contains(where: block.enclosing.holds) { return .tooLate }
            guard !takesTurns || state.isFree(for: block) else {
                state.waiting.append(block)
                return .waits
            }
            state.inside.append(block)
            return .entered
        }
    }

    /// Ends a block that has entered or waits.
    func leave(_ block: Block) {
        let (next, owner) = state.withLock { state -> (Block?, CheckedContinuation<Void, Never>?) in
            state.inside.removeAll { $0 === block }
            state.waiting.removeAll { $0 === block }
            guard let place = state.waiting.firstIndex(where: state.isFree) else {
                return (nil, state.inside.isEmpty ? state.owner.take() : nil)
            }
            state.inside.append(state.waiting.remove(at: place))
            return (state.inside.last, nil)
        }
        next?.hasEntered.store(true, ordering: .releasing)
        next?.turn.signal()
        owner?.resume()
    }

    /// Admits no further outermost block, and returns when the others have ended or the lease is lost. A cancelled
    /// owner waits too, because the release would let a stranger in beside these blocks.
    func close() async {
        let isEmpty = state.withLock { state in
            state.isClosed = true
            return state.inside.isEmpty
        }
        if isEmpty { return }
        await withCheckedContinuation { owner in
            let isOver = state.withLock { state in
                if state.inside.isEmpty || state.isLost { return true }
                state.owner = owner
                return false
            }
            if isOver { owner.resume() }
        }
    }

    /// Wakes everybody who waits. They find that the lease has ended.
    func leaseEnded() {
        let (waiting, owner) = state.withLock { state in
            state.isLost = true
            return (exchange(&state.waiting, with: []), state.owner.take())
        }
        for block in waiting { block.turn.signal() }
        owner?.resume()
    }
}

extension [Reentries.Block] {
    fileprivate func holds(_ block: Reentries.Block) -> Bool { contains { $0 === block } }
}
