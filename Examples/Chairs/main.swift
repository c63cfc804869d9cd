import Holdfast
import HoldfastTesting

try await TestCluster.with { servers in  // throw-away servers; connect() without arguments finds yours
    let holdfast = try await HoldfastClient.connect(store: servers.storeURL, nodes: servers.nodeURLs)
    let chairs = try holdfast.value("stock/chairs", initially: 10)
    for _ in 1...2 {
        try await chairs.update(key: "order-7") { $0 -= 1 }  // under the lock, behind the fence, once for each key
    }
    print("chairs:", try await chairs.read())  // chairs: 9
    await holdfast.close()
}
