import ArgumentParser

/// An amount of memory, such as `500MB`. Units are powers of 1024, as in Docker and systemd.
struct SizeArgument: Hashable {
    let bytes: Int

    /// - Throws: `ValidationError` that names the accepted forms.
    init(written text: String) throws {
        let units: [Substring: Double] = ["k": 0x1p10, "m": 0x1p20, "g": 0x1p30]
        guard let parts = text.lowercased().wholeMatch(of: /([0-9.]+) ?([kmg])i?b?/)?.output,
            let number = Double(parts.1), let unit = units[parts.2], (0x1p20...0x1p50).contains(number * unit)
        else { throw ValidationError("Write at least 1MB, with its unit, such as 500MB or 1.5GB.") }
        bytes = Int(number * unit)
    }

    var written: String { "\(bytes >> 10)KB" }
}
