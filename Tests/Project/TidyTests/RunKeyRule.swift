import Foundation

extension Rule {
    /// Only `RunKey` spells the key of a run's record.
    static let runKey = Rule(name: "runKey") { file in
        guard file.module != nil, file.contains("hf:run:"), !file.path.hasSuffix("/RunKey.swift") else { return [] }
        return file.lines.enumerated().compactMap { index, line in
            guard line.contains("hf:run:"), !line.contains("///") else { return nil }
            return (index + 1, "the key of a run comes from RunKey")
        }
    }
}
