import Checkout
import Foundation
import HoldfastAgents
import HoldfastProcess
import Testing

@testable import HoldfastCrashTesting

/// Tests of Tests/Support/CrashTesting/payer.py.
enum Payer {
    static let root = Checkout.root.path

    static func transfer(_ payee: String, _ amount: Int64) -> ScriptedModel.Turn.Call {
        .init("transfer", ["to": .string(payee), "amount": .integer(amount), "memo": "the bill"])
    }

    static func script(_ turns: [ScriptedModel.Turn.Call]...) -> ScriptedModel {
        ScriptedModel(turns: turns.map { .init(calls: $0) } + [.init(say: "Paid.")])
    }

    static let onePayment = script([transfer("ann", 5)])

    /// The command line of the program. A launcher of Python would take longer than the program itself.
    static func program(_ name: String = "payer.py") async throws -> String {
        let python = try await run(["python3", "-c", "import sys; print(sys.executable, end='')"]).output
        return "'\(python)' -IS '\(root)/Tests/Support/CrashTesting/\(name)'"
    }

    /// - Parameter takeover: The lock lets no second copy work, so waiting for one is in vain.
    static func yaml(flaw: String = "", takeover: String = "100ms", bank: String = "keys: Idempotency-Key") async throws
        -> String
    {
        let program = try await program()
        return """
            start: exec \(program) start {dir} \(flaw)
            approve: exec \(program) approve {dir} \(flaw)
            cancel: exec \(program) cancel {dir}
            model: {script: plan.json, lookups: balance, vary: memo}
            effects:
              - {variable: BANK_URL, request: POST /transfer, same: [to, amount], \(bank)}
            takeover: \(takeover)

            """ + (bank.contains("forward") ? "" : "reads: [{variable: BANK_URL, request: GET /balance}]\n")
    }

    static func test(
        _ yaml: String, _ script: ScriptedModel? = onePayment, only: [String] = [], seed: UInt64 = 1, runs: Int = 100,
        acceptsPartial: Bool = false
    ) async throws -> CrashReport {
        var options = CrashTest.Options()
        (options.only, options.seed, options.runs, options.acceptsPartial) = (only, seed, runs, acceptsPartial)
        return try await CrashTest(CrashFile(yaml: yaml, path: "/tmp/crash.yml")).run(script: script, options: options)
    }

    static func run(_ words: [String], in directory: String? = nil, variables: [String: String] = [:]) async throws
        -> (status: HoldfastProcess.ExitStatus, output: String, error: String)
    {
        var command = Command(words[0], Array(words.dropFirst()))
        (command.output, command.error, command.directory) = (.pipe, .pipe, directory)
        command.environment = .inheritAnd(variables)
        let child = try await ChildProcess.start(command)
        let (output, error) = (try #require(child.output), try #require(child.error))
        async let written = output.readAll()
        async let complained = error.readAll()
        return (
            await child.wait(), String(decoding: try await written, as: UTF8.self),
            String(decoding: try await complained, as: UTF8.self)
        )
    }
}

extension CrashReport {
    subscript(name: String) -> RunResult? { runs.first { $0.name == name } }
}
