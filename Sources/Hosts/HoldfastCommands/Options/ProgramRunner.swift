import HoldfastConnection
import Synchronization

/// A command that executes a file of the user. Without other settings, it uses the cluster of that file's project.
protocol ProgramRunner {
    var program: String? { get }
}

extension ConnectionOptions {
    /// The ``ProgramRunner/program`` of this process's command.
    static let program: Mutex<String?> = Mutex(nil)

    var program: String? { Self.program.withLock { $0 } }

    /// The default directory, if other commands would not find it from the working directory.
    var directoryOfProgram: String? {
        guard !namesOtherServers(), let directory = try? ProjectDirectory.of(program: program) else { return nil }
        return directory == ProjectDirectory.ofWorkingDirectory ? nil : directory
    }
}
