import Checkout
import Foundation
@testable import HoldfastCluster
import HoldfastProcess
import HoldfastRedis
import HoldfastRuntime
import TestTags
import TestWorld
import Testing
import Yams

/// docker-compose.yml against what `holdfast cluster up` does.
@Suite("docker-compose.yml")
struct ComposeTests {
    private static let root = Checkout.root.path

    private let services: [String: [String: Any]]
    private let volumes: [String: Any]

    init() throws {
        let text = try String(contentsOfFile: Self.root + "/docker-compose.yml", encoding: .utf8)
        let file = try #require(try Yams.load(yaml: text) as? [String: Any])
        services = try #require(file["services"] as? [String: [String: Any]])
        volumes = try #require(file["volumes"] as? [String: Any])
    }

    private static let redis = ClusterConfiguration(directory: "/x").members.map(\.name)

    private static let secrets = "secrets:/secrets:ro"

    /// What a server of the file is started with.
    private func expectedCommand(_ role: MemberRole) -> [String] {
        let settings = role == .lockNode ? ServerSetting.lockNode() : ServerSetting.store()
        return ["redis-server"] + settings.flatMap { ["--\($0.name)", $0.value] } + [
            "--include", "/secrets/redis.conf",
        ]
    }

    @Test func hasTheMembersOfADefaultCluster() {
        let standard = services.filter { $0.value["profiles"] == nil }
        #expect(Set(standard.keys) == Set(Self.redis + ["secrets", "locks", "worker", "gateway"]))
    }

    @Test func oneServiceBuildsEachImage() throws {
        #expect(Set(services.filter { $0.value["build"] != nil }.keys) == ["locks", "chat"])
        let image = try String(contentsOfFile: Self.root + "/Dockerfile", encoding: .utf8)
        let target = try #require((services["chat"]?["build"] as? [String: String])?["target"])
        #expect(image.contains(" AS \(target)\n") && image.hasSuffix("FROM program\n"))
    }

    @Test func theChatUsesTheServersOfTheOthers() throws {
        let (chat, worker) = (try #require(services["chat"]), try #require(services["worker"]))
        let variables = try #require(chat["environment"] as? [String: String])
        #expect(variables.filter { $0.key.hasPrefix("HOLDFAST_") } == worker["environment"] as? [String: String])
        #expect(chat["ports"] as? [String] == ["127.0.0.1:8000:8000"])
    }

    @Test(arguments: ["replicated", "sentinel"]) func theProfileHasThreeServersOfEachKind(_ kind: String) throws {
        for name in (1...3).map({ "\(kind)-\($0)" }) {
            let service = try #require(services[name])
            #expect(service["profiles"] as? [String] == ["failover"] && service["hostname"] as? String == name)
            #expect(service["volumes"] as? [String] == ["\(name):/data", Self.secrets] && volumes.keys.contains(name))
        }
    }

    @Test(arguments: ClusterConfiguration(directory: "/x").members.map(\.name))
    func serversHaveTheSettingsOfALocalCluster(_ name: String) throws {
        let service = try #require(services[name])
        let role: MemberRole = name.hasPrefix("node") ? .lockNode : .store
        #expect(service["command"] as? [String] == expectedCommand(role))
        #expect(service["volumes"] as? [String] == ["\(name):/data", Self.secrets], "a volume of its own")
        #expect(volumes.keys.contains(name))
        #expect(service["ports"] == nil, "nothing is published")
        let check = try #require(service["healthcheck"] as? [String: Any])
        #expect((check["test"] as? [String])?.last?.contains("redis-cli ping") == true)
    }

    @Test func workersScaleAndWaitForHealthyServers() throws {
        let worker = try #require(services["worker"])
        for fixed in ["container_name", "ports", "hostname"] { #expect(worker[fixed] == nil, "\(fixed)") }
        let conditions = try #require(worker["depends_on"] as? [String: [String: String]])
        #expect(conditions["locks"]?["condition"] == "service_completed_successfully")
        #expect(conditions["store-1"]?["condition"] == "service_healthy")
        let variables = try #require(worker["environment"] as? [String: String])
        let nodes = Self.redis.filter { $0.hasPrefix("node") }.map { "redis://\($0):6379" }
        #expect(variables["HOLDFAST_NODES"] == nodes.joined(separator: ","))
        #expect(variables["HOLDFAST_STORE"] == "${STORE_URL:-redis://store-1:6379}")
    }

    @Test func theGatewayIsPublishedForThisMachineOnly() throws {
        let gateway = try #require(services["gateway"])
        #expect(gateway["ports"] as? [String] == ["127.0.0.1:7700:7700"])
        #expect(services.values.count { $0["ports"] != nil && $0["profiles"] == nil } == 1)
        let command = try #require((gateway["command"] as? [String])?.first)
        #expect(command.contains(">tokens/admin"), "the token stays out of the log")
        #expect(command.hasSuffix("exec holdfast serve --host 0.0.0.0 --tokens tokens/file"))
    }

    @Test func theNodesBecomeALockClusterBeforeAnybodyWorks() throws {
        let locks = try #require(services["locks"])
        #expect(locks["command"] as? [String] == ["cluster", "init"])
        let conditions = try #require(locks["depends_on"] as? [String: [String: String]])
        #expect(Set(conditions.keys) == Set(Self.redis.filter { $0.hasPrefix("node") }))
        #expect(conditions.values.allSatisfy { $0["condition"] == "service_healthy" })
    }

    /// The container's command, run here: the server must understand it.
    @Test(arguments: [MemberRole.lockNode, .store]) func theServerUnderstandsItsCommand(_ role: MemberRole) async throws
    {
        let directory = try TemporaryDirectory()
        defer { directory.remove() }
        let port = try FreePort.choose(avoiding: [], runtime: LiveRuntime())
        let place = ["--port", "\(port)", "--dir", directory.path, "--bind", "127.0.0.1"]
        let generator = try #require((services["secrets"]?["command"] as? [String])?.first)
        let script = generator.replacing("$$", with: "$").replacing("/secrets", with: directory.path)
        #expect(try await ChildProcess.start(Command("sh", ["-ec", script])).wait().isSuccess)
        let password = try String(contentsOfFile: directory.path + "/password", encoding: .utf8)
        #expect(password.count == 64)
        let settings = expectedCommand(role).dropFirst().map { $0.replacing("/secrets", with: directory.path) }
        var command = Command(try ServerBinary.find(), settings + place)
        command.output = .null
        let child = try await ChildProcess.start(command)
        let url = "redis://:\(password)@127.0.0.1:\(port)?socket_connect_timeout=60&socket_timeout=60"
        let configuration = try RedisConfiguration(url: url)
        let readiness = await Readiness.await(
            .child(child), at: configuration, patience: .seconds(30), runtime: LiveRuntime())
        #expect(readiness == .ready)
        let client = RedisClient(configuration)
        for setting in role == .lockNode ? ServerSetting.lockNode() : ServerSetting.store() {
            let reply = try await client.send(RedisCommand("CONFIG", "GET", RedisArgument(setting.name)))
            #expect(reply.array?.last?.text == setting.value, "\(setting.name)")
        }
        #expect(await StoreDiagnosis.examine(configuration).problems == [])
        await client.close(grace: .zero)
        await child.terminate(grace: .seconds(5))
    }

    @Test(.lane(.slow), .enabled("Docker Compose is not installed", { await ComposeTests.compose() != nil }))
    func composeAcceptsIt() async throws {
        var command = try #require(await Self.compose())
        command.arguments += ["--file", Self.root + "/docker-compose.yml", "config", "--quiet"]
        command.error = .pipe
        let child = try await ChildProcess.start(command)
        let complaint = String(decoding: try #require(try await child.error?.readAll()), as: UTF8.self)
        #expect(await child.wait() == .exited(0), "\(complaint)")
    }

    /// `docker compose` or `docker-compose`, whichever works here.
    private static func compose() async -> Command? {
        for words in [["docker", "compose"], ["docker-compose"]] {
            var command = Command(words[0], Array(words.dropFirst()) + ["version"])
            (command.output, command.error) = (.null, .null)
            guard let child = try? await ChildProcess.start(command), await child.wait().isSuccess else { continue }
            command.arguments.removeLast()
            return command
        }
        return nil
    }
}
