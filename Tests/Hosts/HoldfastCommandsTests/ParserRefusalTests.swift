import ArgumentParser
import Testing

@testable import HoldfastCommands

/// These command lines are refused before anything runs, so their tests need neither a process nor a server.
@Suite("Command lines that the parser refuses") struct ParserRefusalTests {
    @Test(arguments: [
        ("worker q --lease soon", "'soon' is invalid for '--lease"),
        ("worker q --handler f", "'f' is invalid for '--handler"),
        ("worker q --handler =cat", "'=cat' is invalid for '--handler"),
        ("worker q --metrics-port 65536", "'65536' is invalid for '--metrics-port"),
        ("pool q --workers 300", "--workers must be 1 to 256"),
        ("pool q --metrics-port 65535", "must leave a port for each worker"),
        ("enqueue q", "Give a function, or a command"),
        ("enqueue q --", "Give a function, or a command"),
        ("enqueue q f --retries -1", "'--retries"),
        ("job show", "'<id>'"),
        ("job cancel", "'<ids> ...'"),
        ("job list --state gone", "'gone' is not a state"),
        ("queue pause", "either the names of queues or --all"),
        ("queue pause q --all", "either the names of queues or --all"),
        ("queue resume", "either the names of queues or --all"),
        ("failed requeue q", "either the ids of jobs or --all"),
        ("failed list q --limit 0", "--limit must be 1 to 10000"),
        ("info --interval 1ms", "--interval must be at least 100ms"),
    ])
    func theMessageNamesTheMistake(_ line: String, _ complaint: String) throws {
        let words = line.split(separator: " ").map(String.init)
        let error = try #require(throws: (any Error).self) {
            try HoldfastCommand.parseAsRoot(GivenArguments.prepared(words))
        }
        #expect(HoldfastCommand.exitCode(for: error) == .validationFailure)
        #expect(HoldfastCommand.message(for: error).contains(complaint))
    }
}
