import Foundation
import HoldfastProcess
import HoldfastRuntime
import Parsers

/// The program of scripts/fuzz.sh. It hands over to libFuzzer, which calls the functions below.
@main enum ParserFuzzer {
    static func main() {
        var (count, arguments) = (CommandLine.argc, CommandLine.unsafeArgv)
        exit(runFuzzer(&count, &arguments) { test($0, $1) })
    }
}

@_silgen_name("LLVMFuzzerRunDriver")
private func runFuzzer(
    _ count: UnsafeMutablePointer<CInt>,
    _ arguments: UnsafeMutablePointer<UnsafeMutablePointer<UnsafeMutablePointer<CChar>?>>,
    _ test: @convention(c) (UnsafePointer<UInt8>?, Int) -> CInt
) -> CInt

/// FUZZ_PARSER names it.
private let parser: Parser = {
    let name = Environment.variable("FUZZ_PARSER") ?? ""
    if let parser = Parser.all.first(where: { $0.name == name }) { return parser }
    // Without a name the script learns all of them here.
    for parser in Parser.all { print(parser.name) }
    exit(name.isEmpty ? 0 : 2)
}()

private let mutator = WordMutator(samples: parser.samples)

/// Writes the samples as files into the folder FUZZ_FOLDER, where libFuzzer begins with them.
@_cdecl("LLVMFuzzerInitialize")
public func prepare(_: UnsafeRawPointer, _: UnsafeRawPointer) -> CInt {
    let folder = URL(filePath: Environment.variable("FUZZ_FOLDER") ?? ".")
    do {
        for (index, sample) in parser.samples.enumerated() {
            try Data(sample).write(to: folder.appending(path: "inputs/sample-\(index + 1)"))
        }
    } catch {
        print("cannot write to \(folder.path): \(error)")
        exit(2)
    }
    return 0
}

@_cdecl("LLVMFuzzerTestOneInput")
public func test(_ bytes: UnsafePointer<UInt8>?, _ count: Int) -> CInt {
    let input = Array(UnsafeBufferPointer(start: bytes, count: count))
    if let breach = (try? parser.check(input)) ?? nil { fatalError(breach) }
    return 0
}

@_silgen_name("LLVMFuzzerMutate")
private func mutateBytes(_ bytes: UnsafeMutablePointer<UInt8>, _ count: Int, _ capacity: Int) -> Int

/// Changes a word in half of the inputs, and lets libFuzzer change bytes in the others.
@_cdecl("LLVMFuzzerCustomMutator")
public func mutate(_ bytes: UnsafeMutablePointer<UInt8>, _ count: Int, _ capacity: Int, _ seed: UInt32) -> Int {
    var random = SeededGenerator(seed: UInt64(seed))
    if Bool.random(using: &random) { return mutateBytes(bytes, count, capacity) }
    let changed = mutator.changed(Array(UnsafeBufferPointer(start: bytes, count: count)), &random)
    bytes.update(from: changed, count: min(changed.count, capacity))
    return min(changed.count, capacity)
}
