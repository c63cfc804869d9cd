import Testing

@testable import HoldfastJobs

@Suite struct JobFunctionTests {
    private static let name: [UInt8] = Array("shop.f".utf8)
    /// How Python's protocols 2 and 5 begin a tuple whose first element is the name.
    private static let pickles: [[UInt8]] = [
        [0x80, 2, 0x28, 0x58, 6, 0, 0, 0] + name, [0x80, 5, 0x95, 20, 0, 0, 0, 0, 0, 0, 0, 0x28, 0x8C, 6] + name,
    ]

    @Test(arguments: pickles) func aPickleHasANameUnlessItIsCutOff(pickle: [UInt8]) {
        #expect(JobFunction(data: Zlib.deflate(pickle + [0x94, 0x4E])).name == "shop.f")
        for end in pickle.indices { #expect(JobFunction(data: Array(pickle[..<end])).name == nil) }
    }

    @Test func aPrintedExecutionHasItsFunctionAndNoArguments() throws {
        var info = ExecutionInfo(
            jobID: try JobID("j"), queue: try QueueName("q"), executionID: "e", attempt: 1, token: 1)
        info.call = JobFunction(data: Array(#"["shop.f", null, ["secret"], {}]"#.utf8))
        #expect(info.function == "shop.f")
        #expect("\(info)".contains("shop.f") && !"\(info)".contains("data"))
    }
}
