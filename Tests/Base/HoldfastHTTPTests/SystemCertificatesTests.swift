import Testing

@testable import HoldfastHTTP

@Suite struct SystemCertificatesTests {
    @Test func theNamedFileComesFirstAndThenTheFirstThatExists() {
        #expect(SystemCertificates.find(named: #filePath, among: ["/dev/null"]) == #filePath)
        #expect(SystemCertificates.find(named: "/no/such.pem", among: ["/no/other.pem", #filePath]) == #filePath)
        #expect(SystemCertificates.find(named: nil, among: ["/no/other.pem"]) == nil)
    }
}
