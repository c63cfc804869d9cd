import Foundation

/// Logs are deleted with the run's directory, so errors quote them.
extension ChaosError {
    /// The error with the last lines of the workers that it names.
    func quoting(logs directory: String) -> ChaosError {
        let names = ((try? FileManager.default.contentsOfDirectory(atPath: directory)) ?? []).sorted()
        return names.filter { description.contains("worker \($0.dropLast(4)) ") }
            .reduce(self) { $0.quoting(log: "\(directory)/\($1)") }
    }

    package func quoting(log path: String) -> ChaosError {
        let lines = String(endOfFile: path).split(separator: "\n").suffix(5).map { "\n    \($0)" }
        var error = self
        if !lines.isEmpty { error.description += ". It wrote last:\(lines.joined())" }
        return error
    }
}
