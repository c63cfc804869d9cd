import HoldfastRuntime
import NIOCore
import TestWorld
import Testing

@testable import HoldfastRedis

@Suite struct OutboxTests {
    private func isQueued(_ admission: Outbox.Admission, schedule: Bool) -> Bool {
        if case .queued(let wanted) = admission { wanted == schedule } else { false }
    }

    @Test func onlyTheFirstAppenderSchedulesAndABatchTakesAll() {
        var outbox = Outbox(maximumOutstanding: 10, maximumBytes: 100)
        #expect(isQueued(outbox.append([1], suffix: nil, .nobody), schedule: true))
        #expect(isQueued(outbox.append([2], suffix: [3], .nobody), schedule: false))
        var batch = ByteBuffer()
        var waiters = outbox.waiters
        waiters.removeAll()
        #expect(outbox.takeBatch(into: &batch, &waiters))
        #expect(Array(batch.readableBytesView) == [1, 2, 3] && waiters.count == 2)
        var empty = ByteBuffer()
        #expect(!outbox.takeBatch(into: &empty, &waiters))
        #expect(isQueued(outbox.append([4], suffix: nil, .nobody), schedule: true))
    }

    @Test func boundsCommandsAndBytes() {
        var outbox = Outbox(maximumOutstanding: 2, maximumBytes: 4)
        _ = outbox.append([1, 2, 3, 4, 5, 6], suffix: nil, .nobody)
        guard case .full = outbox.append([1], suffix: nil, .nobody) else { return #expect(Bool(false), "bytes") }
        var batch = ByteBuffer()
        var waiters = outbox.waiters
        _ = outbox.takeBatch(into: &batch, &waiters)
        _ = outbox.append([1], suffix: nil, .nobody)
        guard case .full = outbox.append([1], suffix: nil, .nobody) else { return #expect(Bool(false), "commands") }
        let isParked = outbox.park(Promise())
        #expect(isParked)
        let woken = outbox.settle(1)
        #expect(woken.count == 1, "half of the bound is free again")
        #expect(outbox.outstanding == 1)
    }

    @Test func closedRefusesAndGivesBackWhoWaits() {
        var outbox = Outbox(maximumOutstanding: 1, maximumBytes: 4)
        _ = outbox.append([1], suffix: nil, .nobody)
        let isParked = outbox.park(Promise())
        #expect(isParked)
        let (queued, parked) = outbox.close(RedisError(.disconnected, .notSent, "gone"))
        #expect(queued.count == 1 && parked.count == 1)
        guard case .closed = outbox.append([1], suffix: nil, .nobody) else { return #expect(Bool(false), "open") }
        let isParkedAgain = outbox.park(Promise())
        #expect(!isParkedAgain, "nobody would ever wake it")
    }
}

@Suite struct BackoffTests {
    private let longestJitter = ManualClock(randomBits: .max)

    @Test func doublesUpToItsLimitAndStartsAgain() {
        var backoff = Backoff(first: .milliseconds(50), maximum: .milliseconds(150))
        let pauses = (0..<4).map { _ in backoff.next(longestJitter).seconds }
        for (pause, limit) in zip(pauses, [0.05, 0.1, 0.15, 0.15]) { #expect(abs(pause - limit) < 1e-6) }
        backoff.reset()
        #expect(abs(backoff.next(longestJitter).seconds - 0.05) < 1e-6)
    }

    @Test func zeroIsNoPermissionToSpin() {
        var backoff = Backoff(first: .zero, maximum: .zero)
        #expect(backoff.next(longestJitter) > .zero)
    }
}

@Suite struct WatchdogTests {
    private func at(_ seconds: Int64) -> Instant { Instant(nanoseconds: seconds * 1_000_000_000) }
    private var dog: Watchdog {
        Watchdog(commandTimeout: .seconds(10), idleCheckInterval: .seconds(30), now: at(0))
    }

    @Test func anUnansweredCommandMeansDeathAfterItsTimeout() {
        var dog = self.dog
        #expect(dog.look(at: at(9), answerDue: true) == .lookAgain(after: .seconds(1)))
        #expect(dog.look(at: at(10), answerDue: true) == .dead(silentFor: .seconds(10)))
        dog.heard(at: at(10))
        #expect(dog.look(at: at(11), answerDue: true) == .lookAgain(after: .milliseconds(2500)))
        dog.grace = .seconds(60)
        #expect(dog.look(at: at(79), answerDue: true) == .lookAgain(after: .seconds(1)))
    }

    /// In push mode no command is ever unanswered: silence after the question is all there is to see.
    @Test func silenceAfterAQuestionMeansDeath() {
        var dog = self.dog
        #expect(dog.look(at: at(29), answerDue: false) == .lookAgain(after: .seconds(1)))
        #expect(dog.look(at: at(30), answerDue: false) == .ask(lookAgainAfter: .milliseconds(2500)))
        #expect(dog.look(at: at(39), answerDue: false) == .lookAgain(after: .seconds(1)))
        #expect(dog.look(at: at(40), answerDue: false) == .dead(silentFor: .seconds(10)))
    }

    /// What takes long to send is not answered before it has arrived.
    @Test func aPeerThatStillTakesPartsIsAlive() {
        var dog = self.dog
        dog.sent(parts: 1, moreWait: true, at: at(9))
        #expect(dog.look(at: at(18), answerDue: true) == .lookAgain(after: .seconds(1)))
        dog.sent(parts: 1, moreWait: true, at: at(18))
        #expect(dog.look(at: at(19), answerDue: true) == .dead(silentFor: .seconds(10)))
        dog.sent(parts: 9, moreWait: false, at: at(19))
        #expect(dog.look(at: at(19), answerDue: true) == .dead(silentFor: .seconds(10)))
    }

    @Test func anySignOfLifeAnswersTheQuestion() {
        var dog = self.dog
        _ = dog.look(at: at(30), answerDue: false)
        dog.heard(at: at(31))
        #expect(dog.look(at: at(60), answerDue: false) == .lookAgain(after: .seconds(1)))
        #expect(dog.look(at: at(61), answerDue: false) == .ask(lookAgainAfter: .milliseconds(2500)))
    }
}

@Suite struct HandshakeTests {
    /// It is not asked for the settings of a store.
    private let node = RedisConfiguration(address: .unix(path: "/x")).direct(to: .unix(path: "/x"))

    private func verdict(_ replies: [RedisReply], password: String? = nil) -> RedisError? {
        var configuration = node
        configuration.password = password
        var handshake = Handshake(configuration, scripts: [])
        for reply in replies {
            if case .refused(let error) = handshake.receive(reply) { return error }
        }
        return nil
    }

    @Test func refusalsSaySo() {
        #expect(verdict([.error("NOAUTH Authentication required.")])?.message.contains("requires a password") == true)
        #expect(verdict([.bytes(Array("hello".utf8))])?.message.contains("redis_version") == true)
        #expect(verdict([.integer(1)])?.code == .handshakeRefused)
        #expect(verdict([.bytes(Array(ImpostorServer.infoText.utf8))]) == nil)
    }

    /// A server that loads its data or runs a long script answers later: credentials and scripts are not to blame.
    @Test(arguments: [
        "LOADING Redis is loading the dataset in memory", "BUSY Redis is busy running a script.",
        "ERR max number of clients reached",
    ])
    func aBusyServerIsTriedAgain(_ answer: String) {
        for password in [nil, "s3cret"] {
            let error = verdict([.error(answer)], password: password)
            #expect(error?.code == .unreachable)
            #expect(error?.message.contains("busy") == true)
        }
    }

    @Test func aUserWithoutTheRightToCallInfoIsServed() {
        var handshake = Handshake(RedisConfiguration(address: .unix(path: "/x")), scripts: [])
        for _ in 0..<4 { _ = handshake.receive(.error("NOPERM this user has no permissions")) }
        let verdict = handshake.receive(.error("ERR unknown command 'HELLO'"))
        guard case .ready(let info, _) = verdict else { return #expect(Bool(false), "\(verdict)") }
        #expect(info.runID.isEmpty && info.version.isEmpty)
    }

    @Test(arguments: [
        ("WRONGTYPE Operation against a key", "WRONGTYPE"), ("ERR no such key", "ERR"),
        ("ERR Error running script (call to f_53e9): @user_script:1: WRONGTYPE Operation against a key", "WRONGTYPE"),
        ("ERR Error running script (call to f_d85c): @user_script:1: @user_script: 12: -OOM command not", "OOM"),
        ("ERR Error running script (call to f_c034): @user_script:1: @user_script: 1: Unknown Redis command", "ERR"),
    ])
    func theErrorOfAScriptsCommandIsKnownOnAllVersions(_ message: String, _ prefix: String) {
        #expect(RedisError(.server, .answered, message).serverPrefix == prefix)
    }

    @Test(arguments: ["MISCONF", "NOREPLICAS"]) func aRefusalWithinAnOldServersScriptPasses(_ code: String) {
        let message = "ERR Error running script (call to f_d85c): @user_script:1: @user_script: 12: -\(code) no"
        #expect(RedisError(.server, .answered, message).isPassing)
    }

    @Test func aServerThatIsTooOldForAScriptIsRefused() {
        let script = RedisScript(name: "take", minimumVersion: "6.2", feature: "the job queue", "return 1")
        func verdict(_ version: String) -> RedisError? {
            var handshake = Handshake(node, scripts: [script])
            _ = handshake.receive(.bytes(Array("run_id:a\r\nredis_version:\(version)\r\n".utf8)))
            if case .refused(let error) = handshake.receive(.bytes(Array("d1".utf8))) { return error }
            return nil
        }
        #expect(
            verdict("6.0.16")?.message == "the server has version 6.0.16, and the job queue needs Redis 6.2 or later")
        for version in ["6.2.0", "6.10", "7.0.15", "10.0"] { #expect(verdict(version) == nil) }
    }

    @Test func withoutInfoAnOldServerIsRefusedToo() {
        let script = RedisScript(name: "take", minimumVersion: "6.2", feature: "the job queue", "return 1")
        var handshake = Handshake(node, scripts: [script])
        for reply in [RedisReply.error("NOPERM"), .status("d1")] { _ = handshake.receive(reply) }
        let verdict = handshake.receive(.array(["server", "redis", "version", "6.0.16"].map { .status($0) }))
        #expect("\(verdict)".contains("has version 6.0.16"))
    }

    @Test(arguments: [false, true]) func onlyLockNodesNeedARunID(_ isNeeded: Bool) {
        let script = RedisScript(name: "a", needsRunID: isNeeded, "return 1")
        var handshake = Handshake(node, scripts: [script])
        _ = handshake.receive(.status("redis_version:7.4.0\r\n"))
        #expect("\(handshake.receive(.status("d1")))".contains(isNeeded ? "has no run_id" : "ready("))
    }

    @Test func valkeysModeIsKnown() {
        let info = ServerInfo(info: "run_id:a\r\nredis_version:7.2.4\r\nserver_mode:cluster\r\n")
        #expect(info?.mode == "cluster")
    }

    @Test(arguments: [("sentinel", "it is a Sentinel"), ("standalone", "needs Lua scripts")])
    func aServerWithoutScriptsIsExplained(_ mode: String, _ cause: String) throws {
        var handshake = Handshake(node, scripts: [RedisScript(name: "a", "return 1")])
        _ = handshake.receive(.status("redis_version:7.0.15\r\nrun_id:4f\r\nredis_mode:\(mode)"))
        #expect("\(handshake.receive(.error("ERR unknown command 'SCRIPT'")))".contains(cause))
    }

    @Test func aServersEchoOfThePasswordIsNotRepeated() {
        let echo = RedisReply.error("ERR unknown command 'AUTH', with args beginning with: 's3cret'")
        let error = verdict([echo], password: "s3cret")
        #expect(error?.code == .handshakeRefused)
        #expect(error?.message.contains("s3cret") == false)
        let token = String(repeating: "s3cret", count: 50)
        let cut = RedisReply.error("ERR unknown command 'AUTH', with args beginning with: '\(token.prefix(128))'")
        #expect(verdict([cut], password: token)?.message.contains("s3cret") == false)
    }
}

@Suite(.timeLimit(.minutes(1))) struct PromiseTests {
    @Test func theFirstResolutionWinsAndKnowsIt() async throws {
        let promise = Promise<Int>()
        #expect(promise.resolve(.success(1)))
        #expect(!promise.resolve(.success(2)))
        #expect(try await promise.wait(onCancel: RedisError(.cancelled, .notSent, "")) == 1)
    }

    @Test func aCancelledWaiterLeavesAtOnceAndTheLateValueIsDropped() async {
        let promise = Promise<Int>()
        let task = Task { try await promise.wait(onCancel: RedisError(.cancelled, .notSent, "")) }
        task.cancel()
        let result = await task.result
        #expect(throws: RedisError(.cancelled, .notSent, "")) { try result.get() }
        #expect(!promise.resolve(.success(1)), "whoever owns what was promised must clean it up")
    }
}

@Suite struct SubscriptionsTests {
    private let channel = Array("c".utf8)

    /// The first answer belongs to a listener that is gone; between it and the third, messages are lost.
    @Test func onlyTheLastAnswerEstablishesAChannel() {
        var subscriptions = Subscriptions<String>()
        let first = subscriptions.add("first", to: channel)
        #expect(first.request == .subscribe(channel))
        subscriptions.sent(.subscribe(channel))
        #expect(subscriptions.remove(first.id, from: channel) == .unsubscribe(channel))
        subscriptions.sent(.unsubscribe(channel))
        #expect(subscriptions.add("second", to: channel).request == .subscribe(channel))
        subscriptions.sent(.subscribe(channel))

        #expect(subscriptions.confirmed(.subscribe(channel)) == [])
        #expect(!subscriptions.isEstablished(channel))
        #expect(subscriptions.confirmed(.unsubscribe(channel)) == [])
        #expect(subscriptions.confirmed(.subscribe(channel)) == ["second"])
        #expect(subscriptions.isEstablished(channel))
    }

    @Test func aSecondListenerAsksForNothing() {
        var subscriptions = Subscriptions<String>()
        let first = subscriptions.add("first", to: channel)
        let second = subscriptions.add("second", to: channel)
        #expect(second.request == nil)
        #expect(subscriptions.remove(first.id, from: channel) == nil)
        #expect(subscriptions.remove(first.id, from: channel) == nil, "twice is once")
        #expect(subscriptions.remove(second.id, from: channel) == .unsubscribe(channel))
    }

    @Test func aNewConnectionIsAskedForAllAndOwesNothing() {
        var subscriptions = Subscriptions<String>()
        _ = subscriptions.add("first", to: channel)
        subscriptions.sent(.subscribe(channel))
        #expect(subscriptions.connected() == [.subscribe(channel)])
        #expect(subscriptions.confirmed(.subscribe(channel)) == nil, "nothing was sent on this connection")
    }

    @Test func aRefusalEndsTheListenersOfItsChannelOnly() {
        var subscriptions = Subscriptions<String>()
        _ = subscriptions.add("first", to: channel)
        _ = subscriptions.add("other", to: [1])
        subscriptions.sent(.subscribe(channel))
        subscriptions.sent(.subscribe([1]))
        #expect(subscriptions.refused()?.listeners == ["first"])
        #expect(subscriptions.confirmed(.subscribe([1])) == ["other"])
        #expect(subscriptions.refused() == nil)
    }
}
