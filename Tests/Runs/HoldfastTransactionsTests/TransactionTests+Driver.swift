import Glibc
import Testing

@testable import HoldfastTransactions

extension TransactionTests {
    @Test func aStatementThatLibPQRefusesIsNoOutage() async throws {
        let site = try await Site()
        let number = 1
        var list: SQL = "\(number)"
        for _ in 1...16 { list = "\(list), \(list)" }
        let statements: [SQL] = ["SELECT 1 IN (\(list))", "COPY account TO STDOUT", ""]
        for statement in statements {
            let error = await #expect(throws: SQLError.self) { try await site.execute(statement) }
            #expect(error?.meaning == .refusal)
        }
    }

    @Test func theUsersProbesDoNotRemoveTheBoundOnSilence() async throws {
        let driver = try LibPQDriver(url: try await Site().url + "&keepalives_idle=600")
        let options: [Int32] = try await driver.withConnection { connection in
            let rows = try await connection.query("SELECT inet_client_port()")
            let port = rows.first?.columns.first?.text.flatMap { UInt16($0) }
            let socket = (Int32(0)..<4096).first { localPort(of: $0) == port } ?? -1
            return [tcpOption(TCP_KEEPIDLE, of: socket), tcpOption(TCP_USER_TIMEOUT, of: socket)]
        }
        #expect(options == [5, 15_000])
    }
}

private func localPort(of socket: Int32) -> UInt16 {
    var address = sockaddr_in()
    var length = socklen_t(MemoryLayout<sockaddr_in>.size)
    let status = withUnsafeMutablePointer(to: &address) { pointer in
        pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) { getsockname(socket, $0, &length) }
    }
    return status == 0 && Int32(address.sin_family) == AF_INET ? UInt16(bigEndian: address.sin_port) : 0
}

private func tcpOption(_ name: Int32, of socket: Int32) -> Int32 {
    var value: Int32 = -1
    var length = socklen_t(MemoryLayout<Int32>.size)
    _ = getsockopt(socket, Int32(IPPROTO_TCP), name, &value, &length)
    return value
}
