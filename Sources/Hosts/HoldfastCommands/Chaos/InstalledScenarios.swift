import Foundation

/// The scenarios that the wheel and the other packages install beside this program.
enum InstalledScenarios {
    /// Nil if this program was not installed with them.
    static var directory: String? {
        guard let program = try? OwnProgram.path() else { return nil }
        let prefix: URL = URL(filePath: program).deletingLastPathComponent().deletingLastPathComponent()
        let path: String = prefix.appending(path: "share/holdfast/chaos").path
        return FileManager.default.fileExists(atPath: path) ? path : nil
    }

    /// The file that an argument means: its own, or else the installed scenario of that name.
    static func file(_ argument: String) -> String {
        var isDirectory: ObjCBool = false
        let isFile: Bool =
            FileManager.default.fileExists(atPath: argument, isDirectory: &isDirectory) && !isDirectory.boolValue
        // A path with a slip in it must not run another scenario.
        guard !isFile, !argument.contains("/"), !argument.contains("."), let directory else { return argument }
        let installed: String = "\(directory)/\(argument).yml"
        return FileManager.default.fileExists(atPath: installed) ? installed : argument
    }
}
