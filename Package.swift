// swift-tools-version: 6.2
import PackageDescription

/// Only our CI asks for errors, so that a deprecation in a newer dependency breaks no user's build.
let warnings: [SwiftSetting] =
    Context.environment["HOLDFAST_WARNINGS_AS_ERRORS"] == "1" ? [.treatAllWarnings(as: .error)] : []

/// One set of rules for every target of ours: Swift 6, no silent `any`, no transitive imports.
let strict: [SwiftSetting] =
    [
        .swiftLanguageMode(.v6),
        .enableUpcomingFeature("ExistentialAny"),
        .enableUpcomingFeature("MemberImportVisibility"),
        .enableUpcomingFeature("InternalImportsByDefault"),
    ] + warnings

func module(_ name: String, _ dependencies: [Target.Dependency] = [], resources: [Resource] = []) -> Target {
    .target(name: name, dependencies: dependencies, resources: resources, swiftSettings: strict)
}

func program(_ name: String, _ dependencies: [Target.Dependency], resources: [Resource] = []) -> Target {
    .executableTarget(name: name, dependencies: dependencies, resources: resources, swiftSettings: strict)
}

func tests(_ name: String, _ dependencies: [Target.Dependency]) -> Target {
    .testTarget(name: name, dependencies: dependencies + ["CTestSetup", "Checkout", "TestTags"], swiftSettings: strict)
}

/// A product of a package that SwiftPM fetches only with the trait `Full`.
func optional(_ product: String, of package: String) -> Target.Dependency {
    .product(name: product, package: package, condition: .when(traits: ["Full"]))
}

let log = Target.Dependency.product(name: "Logging", package: "swift-log")
let nioCore = Target.Dependency.product(name: "NIOCore", package: "swift-nio")
let nioPosix = Target.Dependency.product(name: "NIOPosix", package: "swift-nio")
let nioTLS = Target.Dependency.product(name: "NIOTLS", package: "swift-nio")
let nioHTTP1 = Target.Dependency.product(name: "NIOHTTP1", package: "swift-nio")
let arguments = optional("ArgumentParser", of: "swift-argument-parser")
let nioSSL = optional("NIOSSL", of: "swift-nio-ssl")
let deque = Target.Dependency.product(name: "DequeModule", package: "swift-collections")
let hashTrees = Target.Dependency.product(name: "HashTreeCollections", package: "swift-collections")

let metrics = Target.Dependency.product(name: "CoreMetrics", package: "swift-metrics")
let tracing = Target.Dependency.product(name: "Tracing", package: "swift-distributed-tracing")
let metricsTestKit = Target.Dependency.product(name: "MetricsTestKit", package: "swift-metrics")
let inMemoryTracing = Target.Dependency.product(name: "InMemoryTracing", package: "swift-distributed-tracing")
let sqlite = optional("GRDB", of: "GRDB.swift")
let nioWebSocket = Target.Dependency.product(name: "NIOWebSocket", package: "swift-nio")
let nioHTTPTypes = optional("NIOHTTPTypes", of: "swift-nio-extras")
let nioHTTPTypesHTTP1 = optional("NIOHTTPTypesHTTP1", of: "swift-nio-extras")
let hummingbirdCore = optional("HummingbirdCore", of: "hummingbird")
let hummingbird = optional("Hummingbird", of: "hummingbird")
let httpTypes = optional("HTTPTypes", of: "swift-http-types")
let yams = optional("Yams", of: "Yams")
let algorithms = optional("Algorithms", of: "swift-algorithms")
let histogram = optional("Histogram", of: "hdrhistogram-swift")
let serviceLifecycle = optional("ServiceLifecycle", of: "swift-service-lifecycle")

let package = Package(
    name: "holdfast",
    products: [
        .executable(name: "holdfast", targets: ["HoldfastMain"]),
        .executable(name: "holdfast-demo", targets: ["HoldfastDemo"]),
        .executable(name: "holdfast-bench", targets: ["HoldfastBench"]),
        .executable(name: "lock-adapter", targets: ["LockAdapter"]),
        .library(name: "Holdfast", targets: ["Holdfast"]),
        .library(name: "HoldfastRuntime", targets: ["HoldfastRuntime"]),
        .library(name: "HoldfastRedis", targets: ["HoldfastRedis"]),
        .library(name: "HoldfastRedisTLS", targets: ["HoldfastRedisTLS"]),
        .library(name: "HoldfastLocks", targets: ["HoldfastLocks"]),
        .library(name: "HoldfastFencing", targets: ["HoldfastFencing"]),
        .library(name: "HoldfastResources", targets: ["HoldfastResources"]),
        .library(name: "HoldfastSQLite", targets: ["HoldfastSQLite"]),
        .library(name: "HoldfastHTTPResource", targets: ["HoldfastHTTPResource"]),
        .library(name: "HoldfastHummingbird", targets: ["HoldfastHummingbird"]),
        .library(name: "HoldfastConformance", targets: ["HoldfastConformance"]),
        .library(name: "HoldfastJobs", targets: ["HoldfastJobs"]),
        .library(name: "HoldfastMetrics", targets: ["HoldfastMetrics"]),
        .library(name: "HoldfastHTTP", targets: ["HoldfastHTTP"]),
        .library(name: "HoldfastGateway", targets: ["HoldfastGateway"]),
        .library(name: "HoldfastAgents", targets: ["HoldfastAgents"]),
        .library(name: "HoldfastWorkflows", targets: ["HoldfastWorkflows"]),
        .library(name: "HoldfastTransactions", targets: ["HoldfastTransactions"]),
        .library(name: "HoldfastCelery", targets: ["HoldfastCelery"]),
        .library(name: "HoldfastMCP", targets: ["HoldfastMCP"]),
        .library(name: "HoldfastDocuments", targets: ["HoldfastDocuments"]),
        .library(name: "HoldfastServices", targets: ["HoldfastServices"]),
        .library(name: "HoldfastTraces", targets: ["HoldfastTraces"]),
        .library(name: "HoldfastTesting", targets: ["HoldfastTesting"]),
        .library(name: "HoldfastRaces", targets: ["HoldfastRaces"]),
    ],
    // One trait only: SwiftPM passes several to the compiler in a random order, and then compiles everything again.
    traits: [
        .trait(name: "Full", description: "The packages for TLS, SQLite, YAML, HTTP servers and the programs."),
        .default(enabledTraits: ["Full"]),
    ],
    dependencies: [
        .package(url: "https://github.com/apple/swift-nio", from: "2.101.0"),
        .package(url: "https://github.com/apple/swift-argument-parser", from: "1.8.0"),
        .package(url: "https://github.com/apple/swift-nio-ssl", from: "2.37.0"),
        .package(url: "https://github.com/apple/swift-log", from: "1.16.0"),
        .package(url: "https://github.com/apple/swift-metrics", from: "2.13.0"),
        .package(url: "https://github.com/apple/swift-distributed-tracing", from: "1.7.0"),
        .package(url: "https://github.com/apple/swift-collections", from: "1.6.0"),
        .package(url: "https://github.com/apple/swift-algorithms", from: "1.2.0"),
        .package(url: "https://github.com/HdrHistogram/hdrhistogram-swift", from: "0.2.0"),
        .package(url: "https://github.com/jpsim/Yams", from: "6.2.0"),
        .package(url: "https://github.com/groue/GRDB.swift", from: "7.10.0"),
        .package(url: "https://github.com/hummingbird-project/hummingbird", from: "2.28.1", traits: []),
        .package(url: "https://github.com/apple/swift-http-types", from: "1.8.0"),
        .package(url: "https://github.com/apple/swift-nio-extras", from: "1.35.0"),
        .package(url: "https://github.com/swift-server/swift-service-lifecycle", from: "2.13.0"),
    ]
)

/// Each target has the folder of its name within that of its group, and lists all that it may import.
@MainActor func add(_ group: String, _ targets: [Target]) {
    for target in targets { target.path = "\(group)/\(target.name)" }
    package.targets += targets
}

// A group of Sources imports only the groups before it in this file, which TidyTests checks. A module is a product,
// keeps a dependency optional, or holds rules without effects. A comment gives the reason for each other one.
add(
    "Sources/Base",
    [
        .target(name: "CCurl", linkerSettings: [.linkedLibrary("curl")]),
        .target(name: "COpenSSL", linkerSettings: [.linkedLibrary("crypto")]),
        .target(name: "CProcess"),
        .target(name: "CZlib", linkerSettings: [.linkedLibrary("z")]),
        module("HoldfastRuntime"),
        module("HoldfastJSON", ["HoldfastRuntime"]),
        // The rules of runs need these names without the client of Redis.
        module("HoldfastValues", ["HoldfastRuntime"]),
        // A program with only a lock does not link libcrypto.
        module("HoldfastCrypto", ["COpenSSL", "HoldfastRuntime"]),
        // Only users of the trait `Full` fetch Yams.
        module("HoldfastYAML", [yams]),
        // A program with only a lock does not compile this.
        module("HoldfastProcess", ["CProcess", "HoldfastRuntime"]),
        // Our programs share this, and users of the libraries do not compile it.
        module("HoldfastTerminal", ["HoldfastProcess", "HoldfastRuntime", log]),
        // It loads libpq, which locks and jobs do not need.
        module("HoldfastPostgres", ["HoldfastRuntime"]),
        module("HoldfastHTTP", ["CCurl", "HoldfastRuntime", deque]),
        module("HoldfastMetrics", [metrics, httpTypes, hummingbird, log, nioCore]),
        module("HoldfastTraces", ["HoldfastHTTP", "HoldfastRuntime", log, tracing]),
    ])

add(
    "Sources/Redis",
    [
        .target(name: "CHiredis", linkerSettings: [.linkedLibrary("hiredis")]),
        module(
            "HoldfastRedis",
            ["CHiredis", "HoldfastRuntime", "HoldfastValues", log, nioCore, nioPosix, nioTLS, deque]),
        module("HoldfastRedisTLS", ["HoldfastProcess", "HoldfastRedis", "HoldfastRuntime", nioCore, nioSSL]),
        // Chaos starts servers too, and `make demo` would otherwise compile the connection and the test kit.
        module("HoldfastCluster", ["HoldfastProcess", "HoldfastRedis", "HoldfastRuntime"]),
    ])

add(
    "Sources/Locks",
    [
        module("HoldfastLocks", ["HoldfastRedis", "HoldfastRuntime", "HoldfastValues", log, deque, metrics, tracing]),
        module("HoldfastFencing", ["HoldfastLocks", "HoldfastRedis", "HoldfastRuntime"]),
        module(
            "HoldfastResources",
            ["HoldfastCrypto", "HoldfastFencing", "HoldfastLocks", "HoldfastRedis", "HoldfastRuntime", nioPosix]),
        module("HoldfastConformance", ["HoldfastLocks", "HoldfastResources"]),
        module("HoldfastSQLite", ["HoldfastCrypto", "HoldfastLocks", "HoldfastResources", "HoldfastRuntime", sqlite]),
        module("HoldfastHTTPResource", ["HoldfastHTTP", "HoldfastLocks", "HoldfastResources"]),
        module(
            "HoldfastHummingbird",
            [
                "HoldfastCrypto", "HoldfastLocks", "HoldfastRedis", "HoldfastResources", "HoldfastRuntime", httpTypes,
                hummingbird, nioCore,
            ]),
    ])

add(
    "Sources/Jobs",
    [
        // HoldfastJobs of 0.7.0 exports this module, so its name is released.
        module("HoldfastJobSchema", ["HoldfastRedis"]),
        module(
            "HoldfastJobs",
            [
                "CZlib", "HoldfastCrypto", "HoldfastHTTP", "HoldfastJSON", "HoldfastJobSchema", "HoldfastLocks",
                "HoldfastProcess", "HoldfastRedis", "HoldfastRuntime", "HoldfastValues", deque, log, metrics, tracing,
            ]),
        module("HoldfastPrograms", ["HoldfastJSON", "HoldfastJobs", "HoldfastProcess", "HoldfastRuntime"]),
        module("HoldfastServices", ["HoldfastJobs", "HoldfastLocks", "HoldfastRedis", serviceLifecycle]),
    ])

add(
    "Sources/Runs",
    [
        module("HoldfastRunCore", ["HoldfastCrypto", "HoldfastJSON", "HoldfastRuntime", "HoldfastValues", hashTrees]),
        // It compiles beside the store, which shortens the first build.
        module("HoldfastModels", ["HoldfastHTTP", "HoldfastRunCore", "HoldfastRuntime", log, metrics, tracing]),
        // HoldfastAgents exports the store and the archive, so their names are released.
        module(
            "HoldfastRunStore",
            [
                "HoldfastCrypto", "HoldfastJobs", "HoldfastLocks", "HoldfastProcess", "HoldfastRedis",
                "HoldfastRunCore", "HoldfastRuntime", "HoldfastValues", log, tracing,
            ]),
        module(
            "HoldfastRunArchive",
            [
                "HoldfastJobs", "HoldfastLocks", "HoldfastPostgres", "HoldfastRedis", "HoldfastRunStore",
                "HoldfastRuntime", "HoldfastValues", log,
            ]),
        module(
            "HoldfastAgents",
            [
                "HoldfastJobs", "HoldfastLocks", "HoldfastModels", "HoldfastRedis", "HoldfastResources",
                "HoldfastRunArchive", "HoldfastRuntime", "HoldfastValues", log, metrics, tracing,
            ]),
        module(
            "HoldfastWorkflows",
            [
                "HoldfastAgents", "HoldfastJobs", "HoldfastLocks", "HoldfastRedis", "HoldfastResources",
                "HoldfastRuntime", "HoldfastValues",
            ]),
        module(
            "HoldfastConnection",
            [
                "HoldfastAgents", "HoldfastCluster", "HoldfastCrypto", "HoldfastJobs", "HoldfastLocks",
                "HoldfastPostgres", "HoldfastProcess", "HoldfastRedis", "HoldfastResources", "HoldfastRuntime",
                "HoldfastWorkflows",
            ]),
        module(
            "Holdfast",
            [
                "HoldfastAgents", "HoldfastConnection", "HoldfastJobs", "HoldfastLocks", "HoldfastRedis",
                "HoldfastResources", "HoldfastRuntime", "HoldfastWorkflows",
            ]),
        module(
            "HoldfastTesting",
            [
                "COpenSSL", "HoldfastAgents", "HoldfastCluster", "HoldfastJobs", "HoldfastLocks", "HoldfastRedis",
                "HoldfastRuntime", "HoldfastWorkflows", nioCore,
            ]),
        module(
            "HoldfastTransactions",
            [
                "HoldfastAgents", "HoldfastCrypto", "HoldfastPostgres", "HoldfastRedis", "HoldfastRuntime",
                "HoldfastWorkflows", log,
            ], resources: [.embedInCode("holdfast.sql")]),
    ])

add(
    "Sources/Bridge",
    [
        // Agent files and the commands share it, and users of the Swift libraries do not compile it.
        module(
            "HoldfastBridge",
            [
                "HoldfastAgents", "HoldfastJobs", "HoldfastLocks", "HoldfastProcess", "HoldfastRedis",
                "HoldfastResources", "HoldfastRuntime", "HoldfastValues", "HoldfastWorkflows",
            ])
    ])

add(
    "Sources/Integrations",
    [
        .target(
            name: "CFileFormats",
            linkerSettings: [.linkedLibrary("expat"), .linkedLibrary("minizip"), .linkedLibrary("uchardet")]),
        .target(name: "CRabbitMQ", linkerSettings: [.linkedLibrary("rabbitmq"), .linkedLibrary("ssl")]),
        module(
            "HoldfastCelery",
            [
                "CRabbitMQ", "HoldfastAgents", "HoldfastCrypto", "HoldfastHTTP", "HoldfastRedis", "HoldfastRedisTLS",
                "HoldfastRuntime",
            ]),
        module(
            "HoldfastAgentFiles",
            [
                "HoldfastAgents", "HoldfastBridge", "HoldfastCelery", "HoldfastDocuments", "HoldfastHTTP",
                "HoldfastJobs", "HoldfastLocks", "HoldfastMCP", "HoldfastPostgres", "HoldfastProcess",
                "HoldfastPrograms", "HoldfastRedis", "HoldfastResources", "HoldfastRuntime", "HoldfastWorkflows",
                "HoldfastYAML",
            ]),
        module(
            "HoldfastDocuments",
            [
                "CFileFormats", "HoldfastAgents", "HoldfastCrypto", "HoldfastHTTP", "HoldfastJobs", "HoldfastPostgres",
                "HoldfastProcess", "HoldfastRedis", "HoldfastRuntime", sqlite,
            ]),
        module(
            "HoldfastMCP",
            [
                "HoldfastAgents", "HoldfastHTTP", "HoldfastJobs", "HoldfastLocks", "HoldfastProcess", "HoldfastRedis",
                "HoldfastResources", "HoldfastRunStore", "HoldfastRuntime",
            ]),
    ])

add(
    "Sources/Proof",
    [
        // `holdfast bench` and `holdfast-bench` share it, and `make demo` does not compile it.
        module(
            "HoldfastMeasurement",
            [
                "HoldfastAgents", "HoldfastChaos", "HoldfastCluster", "HoldfastHistory", "HoldfastJSON", "HoldfastJobs",
                "HoldfastLocks", "HoldfastProcess", "HoldfastRedis", "HoldfastRuntime", "HoldfastTerminal",
                "HoldfastWorkflows", histogram, log,
            ]),
        module("HoldfastHistory", ["HoldfastJSON", "HoldfastRuntime"]),
        // `make demo` compiles this without the command line.
        module(
            "HoldfastChaos",
            [
                "HoldfastAgents", "HoldfastCluster", "HoldfastHistory", "HoldfastJobs", "HoldfastLocks",
                "HoldfastProcess", "HoldfastPrograms", "HoldfastRedis", "HoldfastResources", "HoldfastRuntime",
                "HoldfastTerminal", "HoldfastYAML", log, nioCore, nioPosix, algorithms,
            ],
            resources: [
                .embedInCode("Aiming/Python/holdfast_probe.py"), .embedInCode("Aiming/Python/sitecustomize.py"),
            ]),
        module(
            "HoldfastRaces",
            [
                "HoldfastChaos", "HoldfastCluster", "HoldfastFencing", "HoldfastHistory", "HoldfastJSON",
                "HoldfastLocks", "HoldfastPostgres", "HoldfastProcess", "HoldfastRedis", "HoldfastRuntime",
                "HoldfastTerminal", "HoldfastValues", nioCore, nioPosix,
            ]),
        // Inside chaos it would make `make demo` compile agent files, and inside the races their users.
        module(
            "HoldfastCrashTesting",
            [
                "HoldfastAgentFiles", "HoldfastAgents", "HoldfastChaos", "HoldfastHTTP", "HoldfastHistory",
                "HoldfastProcess", "HoldfastRaces", "HoldfastRuntime", "HoldfastTerminal", "HoldfastYAML", nioCore,
                nioHTTP1, nioPosix,
            ]),
        program("HoldfastDemo", ["HoldfastChaos", "HoldfastProcess", "HoldfastTerminal"]),
    ])

add(
    "Sources/Hosts",
    [
        module(
            "HoldfastGateway",
            [
                "HoldfastAgents", "HoldfastCrypto", "HoldfastDocuments", "HoldfastJobs", "HoldfastLocks", "HoldfastMCP",
                "HoldfastRedis", "HoldfastResources", "HoldfastRuntime", "HoldfastValues", httpTypes, hummingbird,
                hummingbirdCore, log, metrics, nioCore, nioHTTP1, nioHTTPTypes, nioHTTPTypesHTTP1, nioWebSocket,
                serviceLifecycle,
            ],
            resources: [
                .embedInCode("Dashboard/Assets/dashboard.css"), .embedInCode("Dashboard/Assets/dashboard.js"),
                .embedInCode("Dashboard/Assets/dashboard.svg"),
            ]),
        module(
            "HoldfastCommands",
            [
                "HoldfastAgentFiles", "HoldfastAgents", "HoldfastBridge", "HoldfastChaos", "HoldfastCluster",
                "HoldfastConnection", "HoldfastCrashTesting", "HoldfastCrypto", "HoldfastDocuments", "HoldfastGateway",
                "HoldfastHTTP", "HoldfastHistory", "HoldfastJSON", "HoldfastJobs", "HoldfastLocks", "HoldfastMCP",
                "HoldfastMeasurement", "HoldfastMetrics", "HoldfastPostgres", "HoldfastProcess", "HoldfastPrograms",
                "HoldfastRaces", "HoldfastRedis", "HoldfastRedisTLS", "HoldfastResources", "HoldfastRuntime",
                "HoldfastTerminal", "HoldfastTraces", "HoldfastValues", "HoldfastWorkflows", arguments, log, metrics,
                nioCore, nioPosix, tracing,
            ], resources: [.embedInCode("VERSION")]),
        program("HoldfastMain", ["HoldfastCommands"]),
    ])

add(
    "Benchmarks",
    [
        .target(name: "CFloor", linkerSettings: [.linkedLibrary("hiredis")]),
        program(
            "HoldfastBench",
            [
                "CFloor", "HoldfastAgents", "HoldfastCluster", "HoldfastJobs", "HoldfastLocks", "HoldfastMeasurement",
                "HoldfastProcess", "HoldfastRedis", "HoldfastResources", "HoldfastRuntime", "HoldfastTerminal",
                "LockSoak", arguments, httpTypes, hummingbird, log, nioCore,
            ]),
    ])

add(
    "Examples",
    [
        program(
            "DocumentQuestions",
            [
                "Holdfast", "HoldfastCluster", "HoldfastDocuments", "HoldfastHTTP", arguments, httpTypes, hummingbird,
                log, nioCore,
            ],
            resources: [
                .embedInCode("Documents/coffee-machine.md"), .embedInCode("Documents/warranty.html"),
                .embedInCode("Documents/recall.eml"), .embedInCode("page.html"),
            ]),
        program("Chairs", ["Holdfast", "HoldfastTesting"]),
        program("StockService", ["Holdfast", "HoldfastMetrics", "HoldfastServices", hummingbird, log, metrics]),
        program(
            "InsuranceClaim",
            [
                "Holdfast", "HoldfastCluster", "HoldfastGateway", "HoldfastHTTP", "HoldfastProcess", arguments,
                httpTypes, hummingbird, log, nioCore,
            ]),
    ])

add("chaos/adapters", [program("LockAdapter", ["HoldfastRedis"])])

add(
    "Tests/Support",
    [
        .target(name: "CTestSetup"),
        module("Checkout"),
        module("TestTags"),
        module("Patience", ["HoldfastJobs", "HoldfastLocks", "HoldfastRedis"]),
        module("PythonEnvironment", ["Checkout", "HoldfastProcess"]),
        module("TestWorld", ["HoldfastProcess", "HoldfastRuntime"]),
        module("LocalHTTPServer", [nioCore, nioPosix, nioHTTP1]),
        module(
            "RedisFixture", ["HoldfastCluster", "HoldfastProcess", "HoldfastRedis", "HoldfastRuntime", "TestWorld"]),
        module("LockFaults", ["HoldfastRedis", "HoldfastRuntime", "TestWorld", nioCore]),
        module(
            "LockSoak",
            [
                "HoldfastCluster", "HoldfastLocks", "HoldfastProcess", "HoldfastRedis", "HoldfastRuntime", "LockFaults",
                "TestWorld",
            ]),
        // A process for the tests to kill while it writes to a fenced resource.
        program("resource-writer", ["HoldfastLocks", "HoldfastResources", "HoldfastSQLite"]),
        // Jobs with effects, and blows at the moments that matter.
        module(
            "JobFaults",
            [
                "HoldfastJobs", "HoldfastLocks", "HoldfastProcess", "HoldfastRedis", "HoldfastResources",
                "HoldfastRuntime", nioCore,
            ]),
        // A worker for the tests to kill and to freeze.
        program(
            "job-worker",
            ["HoldfastJobs", "HoldfastProcess", "HoldfastRedis", "HoldfastRuntime", "JobFaults"]),
        // An agent with every kind of effect, and a worker of it for the tests to kill.
        module(
            "AgentFaults",
            [
                "HoldfastAgents", "HoldfastJobs", "HoldfastLocks", "HoldfastProcess", "HoldfastRedis",
                "HoldfastResources", "HoldfastRuntime", "HoldfastWorkflows", "HoldfastTesting", "TestWorld",
            ]),
        program(
            "agent-worker",
            [
                "AgentFaults", "HoldfastAgents", "HoldfastJobs", "HoldfastLocks", "HoldfastProcess", "HoldfastRedis",
                "HoldfastRunStore", "HoldfastWorkflows", "JobFaults",
            ]),
        // A worker of agent files for the tests to kill.
        program(
            "agent-file-worker",
            [
                "AgentFaults", "HoldfastAgentFiles", "HoldfastAgents", "HoldfastHTTP", "HoldfastJobs", "HoldfastLocks",
                "HoldfastProcess", "HoldfastRedis", "JobFaults", "Patience",
            ]),
        // A worker for the tests to kill at a statement of its transaction.
        module("TransactionFaults", ["HoldfastTransactions", "HoldfastWorkflows"]),
        program(
            "transaction-worker",
            [
                "HoldfastAgents", "HoldfastJobs", "HoldfastRedis", "HoldfastTransactions", "HoldfastWorkflows",
                "TransactionFaults",
            ]),
        // Swift's side of the races in Tests/Conformance.
        program(
            "transaction-player", ["HoldfastAgents", "HoldfastRedis", "HoldfastTransactions", "HoldfastWorkflows"]),
        // A parent for the tests to kill: what it starts must die with it.
        program("holdfast-fixture", ["HoldfastCluster", "HoldfastProcess", "HoldfastRuntime"]),
        // All parsers of what comes from outside, for ParserTests and for `make fuzz`.
        module(
            "Parsers",
            [
                "HoldfastAgentFiles", "HoldfastAgents", "HoldfastCelery", "HoldfastChaos", "HoldfastCommands",
                "HoldfastConnection", "HoldfastCrashTesting", "HoldfastDocuments", "HoldfastGateway", "HoldfastHTTP",
                "HoldfastHistory", "HoldfastJobs", "HoldfastLocks", "HoldfastMCP", "HoldfastModels", "HoldfastProcess",
                "HoldfastPrograms", "HoldfastRedis", "HoldfastResources", "HoldfastRuntime", "HoldfastTraces",
                "HoldfastValues",
            ]),
    ])

add(
    "Tests/Base",
    [
        tests("HoldfastRuntimeTests", ["HoldfastRuntime"]),
        tests("HoldfastJSONTests", ["HoldfastJSON", "HoldfastRuntime"]),
        tests("HoldfastYAMLTests", ["HoldfastYAML"]),
        tests("HoldfastCryptoTests", ["HoldfastCrypto"]),
        tests("HoldfastProcessTests", ["HoldfastProcess", "HoldfastRuntime", "holdfast-fixture", "TestWorld"]),
        tests("HoldfastMetricsTests", ["HoldfastMetrics", "HoldfastHTTP", metrics]),
        tests(
            "HoldfastTracesTests",
            [
                "HoldfastAgents", "HoldfastHTTP", "HoldfastModels", "HoldfastRunCore", "HoldfastRuntime",
                "HoldfastTraces", "LocalHTTPServer", "TestWorld", tracing, inMemoryTracing,
            ]),
        tests(
            "HoldfastHTTPTests",
            ["CCurl", "HoldfastHTTP", "HoldfastRuntime", "LocalHTTPServer", "TestWorld", nioCore, nioPosix]),
    ])

add(
    "Tests/Redis",
    [
        tests(
            "HoldfastRedisTests",
            [
                "CHiredis", "HoldfastProcess", "HoldfastRedis", "HoldfastRuntime", "Patience", "RedisFixture",
                "TestWorld", nioCore, nioPosix,
            ]),
        tests(
            "HoldfastRedisTLSTests",
            [
                "HoldfastRedis", "HoldfastRedisTLS", "Patience", "RedisFixture", "TestWorld",
            ]),
        tests(
            "HoldfastClusterTests",
            [
                "HoldfastCluster", "HoldfastProcess", "HoldfastRedis", "HoldfastRuntime", "holdfast-fixture", yams,
                "TestWorld",
            ]),
    ])

add(
    "Tests/Locks",
    [
        tests(
            "HoldfastLocksTests",
            [
                "HoldfastCluster", "HoldfastLocks", "HoldfastRedis", "HoldfastRuntime", "HoldfastValues", "LockFaults",
                "LockSoak", "TestWorld", metrics, metricsTestKit, tracing, inMemoryTracing,
            ]),
        tests(
            "HoldfastResourcesTests",
            [
                "HoldfastCluster", "HoldfastConformance", "HoldfastCrypto", "HoldfastFencing", "HoldfastLocks",
                "HoldfastRedis", "HoldfastResources", "HoldfastRuntime", "Patience", "TestWorld",
            ]),
        tests(
            "HoldfastSQLiteTests",
            [
                "HoldfastConformance", "HoldfastLocks", "HoldfastProcess", "HoldfastResources", "HoldfastRuntime",
                "HoldfastSQLite", "TestWorld", "resource-writer", sqlite,
            ]),
        tests(
            "HoldfastHummingbirdTests",
            [
                "HoldfastCluster", "HoldfastConformance", "HoldfastHTTP", "HoldfastHTTPResource", "HoldfastHummingbird",
                "HoldfastLocks", "HoldfastRedis", "HoldfastResources", "HoldfastRuntime", "HoldfastSQLite",
                "LocalHTTPServer", "Patience", "TestWorld", httpTypes, hummingbird, log, nioCore,
            ]),
    ])

add(
    "Tests/Jobs",
    [
        tests(
            "HoldfastJobsTests",
            [
                "HoldfastCluster", "HoldfastConnection", "HoldfastHTTP", "HoldfastJobs", "HoldfastLocks",
                "HoldfastProcess", "HoldfastRedis", "HoldfastRuntime", "HoldfastValues", "JobFaults", "LocalHTTPServer",
                "LockFaults", "Patience",
                "PythonEnvironment", "RedisFixture", "TestWorld", "job-worker", log, metrics, metricsTestKit, tracing,
                inMemoryTracing,
            ]),
        tests(
            "HoldfastProgramsTests",
            [
                "HoldfastCluster", "HoldfastJobs", "HoldfastProcess", "HoldfastPrograms", "HoldfastRedis",
                "HoldfastRuntime", "Patience", "TestWorld",
            ]),
        tests(
            "HoldfastServicesTests",
            [
                "HoldfastCluster", "HoldfastJobs", "HoldfastLocks", "HoldfastRedis", "HoldfastServices", "Patience",
                "RedisFixture", serviceLifecycle,
            ]),
    ])

add(
    "Tests/Runs",
    [
        tests("HoldfastRunCoreTests", ["HoldfastRunCore", "HoldfastRuntime", "HoldfastValues", "TestWorld"]),
        tests(
            "HoldfastTests",
            [
                "Chairs", "Holdfast", "HoldfastAgents", "HoldfastCluster", "HoldfastJobs", "HoldfastProcess",
                "HoldfastTesting",
            ]),
        tests(
            "HoldfastWorkflowsTests",
            [
                "AgentFaults", "HoldfastAgents", "HoldfastConnection", "HoldfastJobs", "HoldfastLocks",
                "HoldfastProcess", "HoldfastRedis", "HoldfastRunCore", "HoldfastRuntime", "HoldfastTesting",
                "HoldfastWorkflows", "RedisFixture",
                "TestWorld", "agent-worker",
            ]),
        tests(
            "HoldfastAgentsTests",
            [
                "AgentFaults", "HoldfastAgents", "HoldfastCluster", "HoldfastConnection", "HoldfastHTTP",
                "HoldfastJobs", "HoldfastLocks", "HoldfastMCP", "HoldfastModels", "HoldfastProcess", "HoldfastRedis",
                "HoldfastRunArchive",
                "HoldfastRunCore", "HoldfastRunStore", "HoldfastRuntime", "HoldfastTesting", "HoldfastWorkflows",
                "LocalHTTPServer", "LockFaults", "RedisFixture", "TestWorld", "agent-worker",
            ]),
        tests(
            "HoldfastTransactionsTests",
            [
                "HoldfastAgents", "HoldfastCluster", "HoldfastJobs", "HoldfastMain", "HoldfastProcess", "HoldfastRedis",
                "HoldfastRuntime", "HoldfastTesting", "HoldfastTransactions", "HoldfastWorkflows", "TestWorld",
                "PythonEnvironment", "TransactionFaults", "transaction-worker",
            ]),
    ])

add(
    "Tests/Integrations",
    [
        tests(
            "HoldfastAgentFilesTests",
            [
                "HoldfastAgentFiles", "HoldfastAgents", "HoldfastCelery", "HoldfastDocuments", "HoldfastHTTP",
                "HoldfastJobs", "HoldfastLocks", "HoldfastProcess", "HoldfastPrograms", "HoldfastRedis",
                "HoldfastResources", "HoldfastRunCore", "HoldfastRunStore", "HoldfastRuntime", "HoldfastTesting",
                "HoldfastValues", "HoldfastYAML", "LocalHTTPServer", "RedisFixture", "TestWorld", "agent-file-worker",
            ]),
        tests(
            "HoldfastDocumentsTests",
            [
                "CFileFormats", "HoldfastDocuments", "HoldfastAgents", "HoldfastCluster", "HoldfastHTTP",
                "HoldfastJobs",
                "HoldfastMain", "HoldfastPostgres", "HoldfastProcess", "HoldfastRedis", "HoldfastRuntime",
                "LocalHTTPServer", "TestWorld", "DocumentQuestions", "RedisFixture", "HoldfastTesting", sqlite,
            ]),
        tests(
            "HoldfastMCPTests",
            [
                "HoldfastMCP", "HoldfastAgents", "HoldfastCluster", "HoldfastHTTP", "HoldfastJobs", "HoldfastLocks",
                "HoldfastMain", "HoldfastProcess", "HoldfastRedis", "HoldfastRuntime", "LocalHTTPServer",
                "HoldfastTesting", "TestWorld",
            ]),
    ])

add(
    "Tests/Proof",
    [
        tests(
            "HoldfastMeasurementTests",
            [
                "HoldfastBench", "HoldfastCluster", "HoldfastJobs", "HoldfastLocks", "HoldfastMeasurement",
                "HoldfastRedis", "HoldfastRuntime", "Patience", "TestWorld",
            ]),
        tests("HoldfastHistoryTests", ["HoldfastHistory", "HoldfastRuntime"]),
        tests(
            "HoldfastChaosTests",
            [
                "HoldfastAgents", "HoldfastChaos", "HoldfastCluster", "HoldfastDemo", "HoldfastHistory", "HoldfastJobs",
                "HoldfastLocks", "HoldfastMain", "HoldfastProcess", "HoldfastRedis", "HoldfastResources",
                "HoldfastRunCore", "HoldfastRuntime", "RedisFixture", "TestWorld", log, nioCore, nioPosix,
            ]),
        tests(
            "HoldfastCrashTestingTests",
            [
                "HoldfastAgents", "HoldfastChaos", "HoldfastCrashTesting", "HoldfastHistory", "HoldfastMain",
                "HoldfastProcess", "HoldfastRaces", "LocalHTTPServer", "TestWorld",
            ]),
        tests("HoldfastRacesTests", ["HoldfastLocks", "HoldfastRaces", "HoldfastRedis", "HoldfastRuntime", nioCore]),
    ])

add(
    "Tests/Hosts",
    [
        tests(
            "HoldfastGatewayTests",
            [
                "HoldfastAgents", "HoldfastCluster", "HoldfastConformance", "HoldfastDocuments", "HoldfastGateway",
                "HoldfastHTTP", "HoldfastHTTPResource", "HoldfastJobs", "HoldfastLocks", "HoldfastMCP", "HoldfastMain",
                "HoldfastProcess", "HoldfastRedis", "HoldfastRunCore", "HoldfastRuntime", "HoldfastTesting",
                "HoldfastWorkflows", "LocalHTTPServer", "RedisFixture", "TestWorld", httpTypes, log, nioCore, nioHTTP1,
                nioPosix, nioWebSocket,
            ]),
        tests(
            "HoldfastCommandsTests",
            [
                "HoldfastAgents", "HoldfastChaos", "HoldfastCluster", "HoldfastCommands", "HoldfastConnection",
                "HoldfastHTTP", "HoldfastJobs", "HoldfastLocks", "HoldfastMain", "HoldfastProcess", "HoldfastRedis",
                "HoldfastRedisTLS", "HoldfastResources", "HoldfastRuntime", "HoldfastWorkflows", "LocalHTTPServer",
                "RedisFixture", "TestWorld", arguments,
            ]),
    ])

add(
    "Tests/Project",
    [
        tests("TidyTests", []),
        tests(
            "LuaTests",
            [
                "HoldfastBridge", "HoldfastCelery", "HoldfastChaos", "HoldfastCommands", "HoldfastDocuments",
                "HoldfastFencing", "HoldfastHummingbird", "HoldfastJobs", "HoldfastLocks", "HoldfastProcess",
                "HoldfastRedis", "HoldfastResources", "HoldfastRunArchive", "HoldfastRunStore", "TestWorld",
            ]),
        tests("DocumentQuestionsTests", ["DocumentQuestions", "HoldfastHTTP", "HoldfastProcess"]),
        tests(
            "StockServiceTests",
            ["HoldfastCluster", "HoldfastHTTP", "HoldfastLocks", "HoldfastProcess", "StockService"]),
        tests("ParserTests", ["HoldfastProcess", "HoldfastRuntime", "Parsers"]),
        // What the releases promised, beside what is built now.
        tests(
            "ReleasedTests",
            [
                "HoldfastAgentFiles", "HoldfastAgents", "HoldfastChaos", "HoldfastCluster", "HoldfastDocuments",
                "HoldfastHTTP", "HoldfastHistory", "HoldfastHummingbird", "HoldfastJobs", "HoldfastLocks",
                "HoldfastMain", "HoldfastProcess", "HoldfastRedis", "HoldfastResources", "HoldfastRuntime",
                "HoldfastSQLite", "HoldfastWorkflows", "Patience", "RedisFixture", "TestWorld",
            ]),
        tests("InsuranceClaimTests", ["HoldfastCluster", "HoldfastProcess", "InsuranceClaim"]),
    ])

// These modules wait for people, processes and servers, so optimising them gains nothing that one can feel. It would
// take minutes at the end of the build, while the other processors are idle.
let unoptimised: Set<String> = [
    "HoldfastAgentFiles", "HoldfastChaos", "HoldfastCluster", "HoldfastCommands", "HoldfastCrashTesting",
    "HoldfastMCP", "HoldfastRaces",
]
for target in package.targets where unoptimised.contains(target.name) {
    target.swiftSettings?.append(.unsafeFlags(["-Onone"], .when(configuration: .release)))
}

// SwiftPM links all suites into one program. With only one of them, it builds only the modules that this one needs.
if let suite = Context.environment["HOLDFAST_SUITE"] {
    package.targets.removeAll { $0.isTest && $0.name != suite }
}

// scripts/build.sh turns the index off, but on Linux SwiftPM links no tests without an index of their own targets.
if let store = Context.environment["HOLDFAST_TEST_INDEX"] {
    for target in package.targets where target.isTest {
        target.swiftSettings?.append(.unsafeFlags(["-index-store-path", store, "-index-ignore-system-modules"]))
    }
}

// The simulator imports with `@testable`, which a release build refuses. So it is a target only for scripts/build.sh.
if Context.environment["HOLDFAST_SIMULATOR"] != nil {
    add(
        "Tests/Simulation",
        [
            program(
                "simulator",
                [
                    "HoldfastAgents", "HoldfastBridge", "HoldfastChaos", "HoldfastHistory", "HoldfastJobs",
                    "HoldfastLocks", "HoldfastProcess", "HoldfastRedis", "HoldfastResources", "HoldfastRunCore",
                    "HoldfastRunStore", "HoldfastRuntime", "HoldfastWorkflows", "TestWorld", arguments, log, nioCore,
                ], resources: [.embedInCode("Servers/lockstep.c.txt")])
        ])
}

// This program needs libFuzzer, so it is a target only for `make fuzz`.
if Context.environment["HOLDFAST_FUZZ"] != nil {
    package.targets.append(
        .executableTarget(
            name: "parser-fuzzer", dependencies: ["HoldfastProcess", "HoldfastRuntime", "Parsers"],
            path: "Tests/Support/ParserFuzzer",
            swiftSettings: strict, linkerSettings: [.unsafeFlags(["-sanitize=fuzzer"])]))
    // Only our code counts its branches, because libFuzzer reads all counters after each input. The build is optimised,
    // but keeps assertions and the bounds checks of unsafe buffers.
    for target in package.targets {
        target.swiftSettings?.append(.unsafeFlags(["-sanitize=fuzzer", "-enable-testing", "-assert-config", "Debug"]))
        if target.name == "CHiredis" { target.cSettings = [.unsafeFlags(["-fsanitize=fuzzer-no-link"])] }
    }
}
