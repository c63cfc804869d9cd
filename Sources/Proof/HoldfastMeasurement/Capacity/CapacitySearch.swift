import Glibc

/// Chooses the rates of a search for the capacity. It doubles the rate until a stage breaks, bisects, and confirms the
/// highest good rate in longer stages.
package struct CapacitySearch: Sendable {
    package enum Phase: String, Sendable, Encodable {
        case raising, narrowing, confirming
    }

    /// The bisection ends when the good and the bad rate are so close.
    private static let precision: Double = 1.05
    /// Each confirmation that breaks lowers the rate by the next of these factors.
    private static let retreats: [Double] = [0.95, 0.9, 0.8, 0.6, 0.5]
    /// So often the search divides the rate by four if no rate has held yet.
    private static let descents: Int = 2

    /// The next stage; nil at the end.
    package private(set) var next: (rate: Double, phase: Phase)?

    private let ceiling: Double
    private var good: Double?
    private var bad: Double?
    private var isRepeating: Bool = false
    private var hasMetSlowWork: Bool = false
    private var retreatsLeft: ArraySlice<Double> = Self.retreats[...]
    private var descentsLeft: Int = Self.descents

    /// - Parameter ceiling: No stage has a higher rate.
    package init(from start: Double, ceiling: Double) {
        self.ceiling = ceiling
        next = (min(ceiling, Self.rounded(start)), .raising)
    }

    /// Takes the result of the stage ``next``.
    package mutating func record(held: Bool) {
        guard let (rate, phase) = next else { preconditionFailure("a search that has ended has no stage") }
        if phase == .confirming {
            next = held ? nil : retreatsLeft.popFirst().map { (Self.rounded(rate * $0), .confirming) }
            return
        }
        // One stall must not end the ascent far below the capacity.
        isRepeating = !held && phase == .raising && !isRepeating
        if isRepeating { return }
        if held { good = rate } else { bad = rate }
        guard let good else {
            next = descentsLeft > 0 ? (Self.rounded(rate / 4), .narrowing) : nil
            descentsLeft -= 1
            return
        }
        guard let bad else {
            next = good < ceiling ? (min(ceiling, Self.rounded(good * 2)), .raising) : (good, .confirming)
            return
        }
        let middle = Self.rounded((good * bad).squareRoot())
        next = bad > good * Self.precision && good < middle && middle < bad ? (middle, .narrowing) : (good, .confirming)
    }

    /// Takes a confirmation that broke because the work itself took longer than the limit. If half of the load does not
    /// mend that, the load is not the cause.
    package mutating func recordSlowWork() {
        next = hasMetSlowWork ? nil : next.map { (Self.rounded($0.rate / 2), .confirming) }
        hasMetSlowWork = true
    }

    /// Rounds down in steps of at most 5%, so that rates read well: 79, 158, 310.
    private static func rounded(_ rate: Double) -> Double {
        let exponent = floor(log10(rate / 2)) - 1
        let digits = floor(rate / pow(10, exponent) + 1e-6)
        return exponent < 0 ? digits / pow(10, -exponent) : digits * pow(10, exponent)
    }
}
