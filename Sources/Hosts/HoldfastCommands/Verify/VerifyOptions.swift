import ArgumentParser
import HoldfastHistory

/// The options of `holdfast verify` that its subcommand has too. The parser gives a subcommand the values of its
/// parent's options only if both declare the same group.
struct VerifyOptions: ParsableArguments {
    @Option(help: ArgumentHelp("The seed of the random faults.", valueName: "number"))
    var seed: UInt64 = 1

    @Option(help: ArgumentHelp("Write the verdicts to this file as JUnit XML.", valueName: "file"), completion: .file())
    var junit: String?

    @Option(
        help: ArgumentHelp("Write the report to this file as one HTML page.", valueName: "file"), completion: .file())
    var html: String?

    @OptionGroup var partial: PartialOption
}

/// Shows a verdict, writes the files that have a path, and ends with the verdict's exit status.
func conclude(
    _ conclusion: Conclusion, files: [(path: String?, text: () throws -> String)], show: () throws -> Void
) throws {
    // A full disk must not hide the verdict, and an output that fails must not cost the others.
    let shown: Result<Void, any Error> = Result(catching: show)
    let written: [Result<Void, any Error>] = files.map { path, text in
        Result { if let path { try OutputFile.write(try text(), to: path) } }
    }
    for result in written + [shown] { try result.get() }
    try conclusion.exit()
}
