extension [Double] {
    /// The middle value, or the larger of the two middle values. Nil for an empty array.
    package var median: Double? { isEmpty ? nil : sorted()[count / 2] }
}
