import Foundation
import HoldfastProcess
import TestWorld

enum Luacheck {
    /// What the linter prints about these files of Lua, as Redis runs it.
    static func report(on files: [(name: String, code: String)], options: [String]) async throws -> String {
        try await withTemporaryDirectory { directory in
            for file in files {
                try file.code.write(toFile: "\(directory)/\(file.name).lua", atomically: false, encoding: .utf8)
            }
            let globals = ["--std", "lua51", "--read-globals", "redis", "cjson", "cmsgpack", "KEYS", "ARGV"]
            var command = Command("luacheck", [directory, "--no-color", "--no-config"] + options + globals)
            command.output = .pipe
            let child = try await ChildProcess.start(command)
            let report = String(decoding: try await child.output?.readAll() ?? [], as: UTF8.self)
            _ = await child.wait()
            return report
        }
    }
}
