import Testing

@testable import HoldfastRedis

@Suite struct LuaNamesTests {
    private enum Field: String, CaseIterable {
        case data
        case token = "hf_token"
    }
    private enum Code: Int, CaseIterable { case late = -1 }
    private enum Call: String, ScriptParameter { case owner, ttl }

    private static let names: LuaNames =
        .cases("field", of: Field.self) + .cases("code", of: Code.self) + Call.names(from: 2)
        + Call.names("each", from: 0) + .macros(["pair": "{@2, @1, '@', $code.late}"]) + .notes(["arg.ttl": "In ms."])

    private func expand(_ code: String) throws(LuaExpander.Failure) -> String {
        var expander = LuaExpander(Self.names)
        return try expander.expand("\(code)")
    }

    @Test(arguments: [
        ("call($field.token, $code.late)", "call('hf_token', -1)"),
        ("$arg.ttl, $arg.owner(at), $#arg.ttl, $#arg.rest, $#arg", "ARGV[3], ARGV[at + 2], 3, 4, 2"),
        ("$each.owner(at) .. $each.ttl(at)", "ARGV[at] .. ARGV[at + 1]"),
        ("$pair(f(a, b), $arg.ttl)", "{ARGV[3], f(a, b), '@', -1}"),
        ("get($list(it: $field.data,\n  $field.token)) $it.token $#it.data", "get('data',\n  'hf_token') it[2] 1"),
        (
            "$list(it: $field.data, $field.token) $list(it: $field.token) $it.token",
            "'data', 'hf_token' 'hf_token' it[1]"
        ),
        ("at - $($#arg.rest - 3 + $#arg)", "at - 3"),
        ("if a or $\n    b then", "if a or b then"),
        ("match(x, '^(%w+)$') -- é $field.data.", "match(x, '^(%w+)$') -- é 'data'."),
    ])
    func aNameBecomesPlainLua(written: String, code: String) throws {
        #expect(try expand(written) == code)
    }

    @Test(arguments: [
        "$field.tokn", "$feld.data", "$field.data(1)", "$#field.data", "$pair(1)", "$pair(1, 2", "$each.owner",
        "$arg.rest", "$(1 * 2)", "$it.data", "$list(it)",
    ])
    func aMistakeIsRefused(written: String) {
        #expect(throws: LuaExpander.Failure.self) { try expand(written) }
    }

    @Test func aListingSaysWhereEachVariableComesFrom() {
        let first = LuaFragment(defines: "ttl", names: Self.names, file: "A", line: 1, "local ttl = $arg.ttl\n")
        let second = LuaFragment(needs: "ttl low", file: "B", line: 2, "low = ttl\nreturn low")
        let script = RedisScript(name: "s", file: "C", line: 3, "\(first)local low\ndo\n  \(second)\nend")
        #expect(script.source == "local ttl = ARGV[3]\nlocal low\ndo\n  low = ttl\nreturn low\nend")
        #expect(
            ScriptListing.text(of: script) == """
                -- The script s of C:3.
                \(ScriptListing.preface)
                -- A:1
                --   defines ttl
                local ttl = $arg.ttl
                local low
                do
                  -- B:2
                  --   needs ttl from A:1
                  --   needs low from the code around it
                  low = ttl
                  return low
                end

                -- The names in A:1:
                --   $arg.ttl = ARGV[3]
                --       In ms.
                """)
    }
}
