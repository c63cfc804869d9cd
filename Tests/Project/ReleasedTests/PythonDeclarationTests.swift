import Foundation
import TestWorld
import Testing

@Suite("Programs for a released Python package keep working") struct PythonDeclarationTests {
    private static let package: URL = Baseline.root.appending(path: "clients/python/src/holdfast_agents")

    @Test func publicNamesAndSignatures() async throws {
        let present = Interface(text: try await PythonScript.declarations.output([Self.package.path]))
        try Baseline.check(present, of: "python", speller: "Python")
    }

    @Test(arguments: [
        (#""pay", "#, "", "shop: pay"),
        ("cents: int", "amount: int", "def shop.pay: argument cents"),
        ("cents: int, note: str", "note: str, cents: int", "def shop.pay: position 1 = cents"),
        ("note: str,", "*, note: str,", "def shop.pay: position 2 = note"),
        (#""fast")"#, #""fast", *, bank: str)"#, "def shop.pay: needs argument bank"),
        (#"= "fast""#, #"= "slow""#, "def shop.pay: default of mode = 'fast'"),
        (#", "slow"]"#, "]", "def shop.pay: mode accepts 'slow'"),
        ("-> Receipt", "-> Receipt | None", "def shop.pay: returns = Receipt"),
        ("def pay", "async def pay", "def shop.pay: kind = function"),
        ("    total: int", "    total: int\n    tax: int", "def shop.Receipt.__init__: needs argument tax"),
        ("self.name =", "self._name =", "class shop.Till: name"),
        ("def close(self)", "def close(self, now)", "def shop.Till.close: needs argument now"),
        ("def count(self)", "def count(self, coins)", "def shop.Till.count: needs argument coins"),
        ("Closed(ValueError)", "Closed(Exception)", "class shop.Closed: ValueError"),
        ("    lock: str", "    locks: str", "class Options: lock"),
        ("def send(self): ...", "def send(self): ...\n    def undo(self): ...", "class shop.Bank: needs undo"),
    ]) func aChangeIsABreak(_ old: String, _ new: String, _ name: String) async throws {
        let names = try await breaks(replacing: old, with: new).map(\.name)
        #expect(names.contains("python, \(name)"), "\(names)")
    }

    @Test(arguments: [
        (#""fast")"#, #""fast", *, bank: str = "")"#),
        ("note: str,", #"note: str | None = "","#),
        (#""slow"]"#, #""slow", "later"]"#),
        ("    total: int", "    total: int\n    tax: int = 0"),
        ("    lock: str", "    lock: str\n    reads: str"),
        ("    def close(self)", "    def open(self, key): ...\n    def close(self)"),
        ("_Mode", "_Speed"),
        ("_Base", "_Drawer"),
    ]) func anAdditionOrAPrivateChangeIsNone(_ old: String, _ new: String) async throws {
        #expect(try await breaks(replacing: old, with: new).isEmpty)
    }

    private static let shop: String = """
        __all__ = ["pay", "Bank", "Closed", "Receipt", "Till"]
        _Mode = Literal["fast", "slow"]
        def pay(cents: int, note: str, mode: _Mode = "fast") -> Receipt: ...
        @dataclass
        class Receipt:
            total: int
        class Options(TypedDict, total=False):
            lock: str
        class Bank(Protocol):
            def send(self): ...
        class Closed(ValueError): ...
        class _Base:
            def close(self): ...
        class _Twin:
            async def count(self): ...
        class Till(_Base):
            def __init__(self, options: Options):
                self.name = "till"
            count = blocking(_Twin.count)
        """

    private func breaks(replacing old: String, with new: String) async throws -> [Break] {
        try #require(Self.shop.contains(old))
        return try await interface(Self.shop).breaks(in: interface(Self.shop.replacing(old, with: new)), of: "python")
    }

    private func interface(_ source: String) async throws -> Interface {
        try await withTemporaryDirectory { directory in
            try FileManager.default.createDirectory(atPath: "\(directory)/shop", withIntermediateDirectories: true)
            try source.write(toFile: "\(directory)/shop/__init__.py", atomically: true, encoding: .utf8)
            return Interface(text: try await PythonScript.declarations.output(["\(directory)/shop"]))
        }
    }
}
