package import HoldfastTransactions
package import HoldfastWorkflows

extension Database {
    /// Reads the balance, adds its input to it, and returns the new balance.
    package func deposits() -> Workflow<Int, Int> {
        let balance = read("balance") { (db, _: NoResult) in
            try await db.first("SELECT cents FROM account", as: Int.self) ?? 0
        }
        let deposit = write("deposit") { (db, cents: Int) in
            try await db.first("UPDATE account SET cents = cents + \(cents) RETURNING cents", as: Int.self) ?? 0
        }
        return Workflow("deposit") { run, cents -> Int in
            try await balance(run, NoResult())
            return try await deposit(run, cents)
        }
    }
}
