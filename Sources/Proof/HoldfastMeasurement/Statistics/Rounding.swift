import HoldfastRuntime

extension Double {
    /// Rounded for reports: no measurement is worth more places.
    package var thousandths: Double { (self * 1000).rounded() / 1000 }
}

extension Duration {
    /// The unit of times in reports.
    package var inMicroseconds: Double { Double(nanoseconds) / 1000 }
}
