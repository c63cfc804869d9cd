import HoldfastAgents
package import HoldfastLocks

extension LockCluster {
    /// Revokes exactly the hold that an operator has seen, and writes the audit line. The line leaves out the owner
    /// value, with which its reader could release the lock.
    /// - Returns: nil if that hold has ended meanwhile.
    package func revokeAndAudit(_ hold: HeldLock) async throws(LockError) -> HeldLock? {
        func record(_ outcome: String) {
            var facts = ["lock": hold.name.text, "outcome": outcome]
            facts["holder"] = hold.label
            facts["fencing_token"] = hold.token?.description
            Audit.record(.revokeLock, run: nil, facts)
        }
        do throws(LockError) {
            let revoked = try await revoke(hold.name, owner: hold.owner).first
            if revoked != nil { record("revoked") }
            return revoked
        } catch {
            // The nodes may have taken it without confirming it, and the holder then loses its lock.
            record("unconfirmed")
            throw error
        }
    }
}
