import Testing

@testable import HoldfastRedis

@Suite struct URLTests {
    @Test func readsWhatIsGood() throws {
        let full = try RedisConfiguration(url: "redis://us%40er:p%3Aw%2F%40%23@db.example:7000/3?client_name=me")
        #expect(full.address == .tcp(host: "db.example", port: 7000))
        #expect(full.username == "us@er" && full.password == "p:w/@#")
        #expect(full.database == 3 && full.clientName == "me" && !full.secure)
        #expect(try RedisConfiguration(url: "redis://h").address == .tcp(host: "h", port: 6379))
        #expect(try RedisConfiguration(url: "REDISS://h:1/").secure)
        #expect(try RedisConfiguration(url: "redis://[::1]:7000").address == .tcp(host: "::1", port: 7000))
        #expect(try RedisConfiguration(url: "redis://:pw@h").password == "pw")
        let unix = try RedisConfiguration(url: "unix:///run/my%20redis.sock?db=2")
        #expect(unix.address == .unix(path: "/run/my redis.sock") && unix.database == 2)
    }

    /// Secrets of Kubernetes and files of variables end so.
    @Test func whiteSpaceAroundAURLIsNoPartOfIt() throws {
        let url = "redis://:secret@h:1/2"
        #expect(try RedisConfiguration(url: " \(url)\r\n") == RedisConfiguration(url: url))
    }

    @Test func readsTheUrlsOfOtherClients() throws {
        #expect(try RedisConfiguration(url: "valkey://h:7000").address == .tcp(host: "h", port: 7000))
        #expect(try RedisConfiguration(url: "valkeys://h").secure)
        // A user of an ACL with `nopass`.
        let user = try RedisConfiguration(url: "redis://worker@h")
        #expect(user.username == "worker" && user.password == "" && !"\(user)".contains("worker"))
        #expect(try RedisConfiguration(url: "redis://h?username=worker&") == user)
        #expect(try RedisConfiguration(url: "redis://h?password=a+b%2B").password == "a b+")
        let python = try RedisConfiguration(
            url: "rediss://h?username=u&password=p&socket_timeout=2.5&socket_connect_timeout=3&health_check_interval=0"
                + "&decode_responses=True&max_connections=10&ssl_cert_reqs=required&protocol=3")
        #expect(python.username == "u" && python.password == "p")
        #expect(python.commandTimeout == .seconds(2.5) && python.connectTimeout == .seconds(3))
        #expect(python.idleCheckInterval == RedisConfiguration(address: python.address).idleCheckInterval)
    }

    @Test(arguments: [
        ("redis://::1:6379", "needs brackets"), ("redis://u:p@fe80::1", "needs brackets"),
        ("localhost:6379", "as in redis://localhost:6379"), ("127.0.0.1:6379", "the scheme is missing"),
        ("\"redis://h\"", "a space or a quote"), ("redis://h:1 # store", "a space or a quote"),
        ("rediss://h?ssl_cert_reqs=none", "always made"),
        ("rediss://h?ssl_ca_certs=ca.pem", "--tls-ca"), ("redis://h?socket_timeout=soon", "no number of seconds"),
    ])
    func namesTheCause(_ url: String, _ cause: String) {
        let error = #expect(throws: RedisError.self) { try RedisConfiguration(url: url) }
        #expect(error?.message.contains(cause) == true, "\(error?.message ?? "")")
    }

    @Test(arguments: [
        "", "h", "h:6379", "http://h", "redis:", "redis://", "redis://h:0", "redis://h:65536", "redis://h:x",
        "redis://h/a",
        "redis://h/-1", "redis://h/1/2", "redis://h?db=x", "redis://h?colour=red", "redis://h?client_name=a%20b",
        "redis://h#f", "unix://", "unix://relative", "unix:///", "redis://h/%00", "unix:///a%00b",
        "unix:///" + String(repeating: "a", count: 108),
    ])
    func refusesWhatIsNotWithOneSentence(_ url: String) {
        let error = #expect(throws: RedisError.self) { try RedisConfiguration(url: url) }
        #expect(error?.code == .invalidConfiguration)
        #expect(error?.message.contains("\n") == false)
    }

    @Test(arguments: [
        "redis://u:s3cret@h:x", "redis://u:12/s3cret@h", "redis://u:s3/s3cret@h", "redis://u:p#s3cret@h",
        "redis://u:p?s3cret@h", "redis://:s3cret", "u:s3cret@h", "s3cret@h",
        "redis://s3cret@h/a", "redis://u:s3cret@h/a", "http://u:s3cret@h",
    ])
    func noMessageHoldsThePassword(_ url: String) {
        let error = #expect(throws: RedisError.self) { try RedisConfiguration(url: url) }
        #expect(error.map { "\($0)".contains("s3cret") } == false)
    }

    @Test func aPrintedConfigurationHoldsNoPassword() throws {
        let configuration = try RedisConfiguration(url: "redis://u:s3cret@h:1/2")
        var dumped = ""
        dump(configuration, to: &dumped)
        for text in ["\(configuration)", String(reflecting: configuration), dumped] {
            #expect(!text.contains("s3cret"))
        }
        #expect("\(configuration)" == "u:…@h:1/2")
    }

    @Test(arguments: [("a%2Fb^c", "a/b^c"), ("x%40y!ä", "x@y!ä"), ("5%{%2f", "5%{/"), ("y^7%aB9", "y^7%aB9")])
    func escapesAndRawCharactersMayBeMixedInAPassword(_ written: String, _ password: String) throws {
        #expect(try RedisConfiguration(url: "redis://me:\(written)@h").password == password)
        #expect(try RedisConfiguration(url: "redis://h?db=1&password=\(written)").password == password)
    }
}
