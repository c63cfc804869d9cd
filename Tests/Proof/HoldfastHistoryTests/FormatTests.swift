import Foundation
import HoldfastHistory
import HoldfastRuntime
import Testing

@Suite struct FormatTests {
    private func withDirectory(_ body: (String) throws -> Void) throws {
        let directory = FileManager.default.temporaryDirectory.appendingPathComponent(LiveRuntime().randomHex(bytes: 8))
        try FileManager.default.createDirectory(at: directory, withIntermediateDirectories: true)
        defer { try? FileManager.default.removeItem(at: directory) }
        try body(directory.path)
    }

    @Test func aLineHasTheFieldsThatOtherToolsRead() throws {
        let event = HistoryEvent(
            index: 3, time: 17, process: .client(2), type: .ok, f: "write", value: ["x", 5], token: 9)
        let line = String(decoding: try HistoryLine.encode(event), as: UTF8.self)
        #expect(
            line == #"{"f":"write","index":3,"process":2,"time":17,"token":9,"type":"ok","value":["x",5]}"# + "\n")
        let fault = HistoryEvent(index: 4, time: 18, process: .nemesis, type: .info, f: "fault", value: .null)
        let faultLine = String(decoding: try HistoryLine.encode(fault), as: UTF8.self)
        #expect(
            faultLine == #"{"f":"fault","index":4,"process":"nemesis","time":18,"type":"info","value":null}"# + "\n")
    }

    /// A recorder of somebody else writes no more than what the checkers need.
    @Test func anEventNeedsNoNumber() throws {
        try withDirectory { directory in
            let path = "\(directory)/a.jsonl"
            try Data(#"{"time":5,"process":1,"type":"invoke","f":"run"}"#.utf8).write(to: URL(filePath: path))
            #expect(try History(file: path).operations.map(\.f) == ["run"])
        }
    }

    @Test func aTimeThatIsNoCountOfNanosecondsIsRefused() throws {
        let event = HistoryEvent(time: .max, process: .client(1), type: .invoke, f: "run")
        #expect { try History([event]) } throws: { "\($0)".contains("73 years") }
    }

    @Test func whatWasWrittenIsReadOnceAndUnfinishedLinesWait() throws {
        try withDirectory { directory in
            let writer = try HistoryWriter(path: "\(directory)/a.jsonl", client: "a", number: 1)
            let operation = writer.begin("run", ["j", 1])
            var reader = HistoryReader(directory: directory)
            #expect(try reader.next().map(\.type) == [.invoke])
            #expect(try reader.next().isEmpty)
            writer.end(operation, .ok)
            let handle = try #require(FileHandle(forWritingAtPath: "\(directory)/a.jsonl"))
            try handle.seekToEnd()
            try handle.write(contentsOf: Data("{\"time\"".utf8))
            #expect(try reader.next().map(\.type) == [.ok])
        }
    }

    @Test func operationsAtOnceHaveProcessesOfTheirOwnAndDoubtfulOnesAreNotUsedAgain() throws {
        try withDirectory { directory in
            let writer = try HistoryWriter(path: "\(directory)/a.jsonl", client: "a", number: 2)
            let first = writer.begin("a")
            let second = writer.begin("b")
            writer.end(second, .info, error: "no answer")
            writer.end(first, .ok)
            writer.end(writer.begin("c"), .ok)
            let history = try History(file: "\(directory)/a.jsonl")
            #expect(
                history.operations.map(\.process) == [.client(2_000_000), .client(2_000_001), .client(2_000_000)])
            #expect(history.operations.map(\.completed.isNil) == [false, true, false])
        }
    }

    @Test func anOperationThatIsToldAtItsEndBeganWhenItBegan() throws {
        try withDirectory { directory in
            let writer = try HistoryWriter(path: "\(directory)/a.jsonl", client: "a", number: 0)
            let runtime = LiveRuntime()
            let began = runtime.now
            let other = writer.begin("other")
            writer.end(other, .ok)
            // The number of `other` was in use at that time.
            writer.record("acquire", ["l", .null], began: began, .ok, ["l", 4], until: began)
            let history = try History(file: "\(directory)/a.jsonl")
            #expect(history.operations.map(\.f) == ["acquire", "other"] && history.operations[0].until == 0)
        }
    }

    @Test func aMergedHistoryIsReadAsItWasWritten() throws {
        try withDirectory { directory in
            let history = try Script.history { script in
                script.acquire("l", 1, 5, 6, until: 50)
                script.nemesis("fault", [1, "kill", "w", "SIGKILL"], at: 7)
                script.operation("write", ["r", 3], 8, nil, token: 1)
            }
            try history.write(to: "\(directory)/history.jsonl")
            #expect(try History(file: "\(directory)/history.jsonl") == history)
            #expect(history.events.map(\.index) == Array(0..<history.events.count))
        }
    }

    @Test(arguments: ["rubbish", #"{"index":0,"time":1,"process":"who","type":"ok","f":"a","value":null}"#])
    func aLineThatIsNoEventIsAnError(line: String) throws {
        try withDirectory { directory in
            try Data((line + "\n").utf8).write(to: URL(fileURLWithPath: "\(directory)/a.jsonl"))
            var reader = HistoryReader(directory: directory)
            #expect(throws: HistoryError.self) { try reader.next() }
        }
    }

    @Test func aHistoryIsReadAsOtherProgramsSaveIt() throws {
        try withDirectory { directory in
            let file = URL(fileURLWithPath: "\(directory)/a.jsonl")
            let lines = [0, 1].map { time in
                #"{"index":0,"time":\#(time),"process":1,"type":"\#(["invoke", "ok"][time])","f":"a","value":"é"}"#
            }
            let text = "\u{FEFF}" + lines.joined(separator: "\r\n\r\n") + "\r\n"
            for encoding in [String.Encoding.utf8, .utf16LittleEndian, .utf16BigEndian] {
                try #require(text.data(using: encoding)).write(to: file)
                #expect(try History(file: file.path).events.map(\.value) == ["é", "é"])
            }
            try #require((lines[0] + "\n" + lines[1]).data(using: .windowsCP1252)).write(to: file)
            #expect(
                throws: HistoryError(
                    "\(file.path), line 1, column 66: a character that is not UTF-8; save the text as UTF-8")
            ) {
                try History(file: file.path)
            }
            try Data("\(lines[0])\n\n{\"time\": 1}\n".utf8).write(to: file)
            let error = #expect(throws: HistoryError.self) { try History(file: file.path) }
            #expect(error?.description.hasPrefix("line 3 of \(file.path) is no event (it has no '") == true)
        }
    }

    /// Tests with Jepsen number their registers, and tell reasons and faults in forms of their own.
    @Test(arguments: ["", "[", " [\r\n"]) func aHistoryOfAnotherToolIsJudged(start: String) throws {
        let lines = [
            #"{"type":"invoke","f":"write","value":[7,1.5],"process":0,"time":1}"#,
            #"{"type":"ok","f":"write","value":[7,1.5],"process":0,"time":2}"#,
            #"{"type":"info","f":"cut","value":{"n2":["n1"],"n1":true},"process":"nemesis","time":3}"#,
            #"{"type":"invoke","f":"write","value":[8,2],"process":1,"time":4}"#,
            #"{"type":"info","f":"write","value":[8,2],"process":1,"time":5,"error":["timeout",null]}"#,
            #"{"type":"invoke","f":"read","value":[7,null],"process":2,"time":6}"#,
            #"{"type":"ok","f":"read","value":[7,1.5],"process":2,"time":7}"#,
        ]
        try withDirectory { directory in
            let path = "\(directory)/a.json"
            let text = start.isEmpty ? lines.joined(separator: "\n") : start + lines.joined(separator: ",\n") + "]\n"
            try Data(text.utf8).write(to: URL(filePath: path))
            let history = try History(file: path)
            #expect(history.events[2].value == [["n1", "true"], ["n2", ["n1"]]])
            #expect(history.operations.map(\.key) == ["7", "8", "7"])
            #expect(history.operations[1].error == "[timeout nil]")
            let judgement = LinearizabilityCheck.judge(history)
            #expect(judgement.verdict == .valid && judgement.figure("registers") == 2)
        }
    }

    @Test(arguments: [
        ("{:type :invoke, :f :read}\n", "is in EDN"), ("[{:type :invoke}]", "is in EDN"),
        (#"[{"type":"ok","f":"a","process":1}]"#, "it has no 'time'"),
        (#"{"time":1,"value":NaN}"#, "column 19: a value is expected, not NaN"),
    ])
    func whyAFileIsNoHistory(_ text: String, _ reason: String) throws {
        try withDirectory { directory in
            try Data(text.utf8).write(to: URL(filePath: "\(directory)/a"))
            let error = #expect(throws: HistoryError.self) { try History(file: "\(directory)/a") }
            #expect(error?.description.contains(reason) == true, "\(error as Any)")
        }
    }

    @Test func aClientThatDoesTwoThingsAtOnceIsNotBelieved() {
        func event(_ time: Int64, _ type: HistoryEvent.Kind, _ f: String) -> HistoryEvent {
            HistoryEvent(time: time, process: .client(1), type: type, f: f)
        }
        #expect(throws: HistoryError.self) { try History([event(1, .invoke, "a"), event(2, .invoke, "b")]) }
        #expect(throws: HistoryError.self) { try History([event(1, .ok, "a")]) }
        #expect(throws: HistoryError.self) { try History([event(1, .invoke, "a"), event(2, .ok, "b")]) }
        #expect(throws: HistoryError.self) {
            try History([event(1, .invoke, "a"), event(2, .info, "a"), event(3, .invoke, "b")])
        }
    }

    @Test func aFileThatCannotBeOpenedIsAnError() {
        #expect(throws: HistoryError.self) { try HistoryWriter(path: "/proc/none/a.jsonl", client: "a", number: 0) }
    }

    @Test func aHistoryThatLostEventsIsNotJudged() throws {
        try withDirectory { directory in
            let path = "\(directory)/a.jsonl"
            try FileManager.default.createSymbolicLink(atPath: path, withDestinationPath: "/dev/full")
            _ = try HistoryWriter(path: path, client: "a", number: 1).begin("read")
            try FileManager.default.removeItem(atPath: path)
            var reader = HistoryReader(directory: directory)
            #expect { try reader.next() } throws: { "\($0)".contains("make room") }
        }
    }
}

extension Optional {
    fileprivate var isNil: Bool { self == nil }
}
