import Foundation

extension Double {
    /// `12.30`, and `0.0042` for less than one, because a single run often costs less than a cent.
    package var money: String { String(format: self > 0 && self < 1 ? "%.4f" : "%.2f", self) }
}
