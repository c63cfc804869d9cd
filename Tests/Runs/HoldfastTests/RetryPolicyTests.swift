import Holdfast
import Testing

/// HoldfastJobs and HoldfastAgents both have a `RetryPolicy`. This file imports only `Holdfast`, and must compile.
@Suite struct RetryPolicyTests {
    private func job(_ policy: RetryPolicy?) -> Int? { JobOptions(retry: policy).retry?.maximum }

    private func model(_ policy: HoldfastAgents.RetryPolicy) -> Int { policy.attempts }

    @Test func theNameStandsForThePolicyOfJobs() {
        let policy: RetryPolicy = RetryPolicy.exponential(3)
        #expect(job(policy) == 3)
        #expect(job(RetryPolicy(maximum: 4)) == 4)
        #expect(job(.init(maximum: 5)) == 5)
    }

    @Test func thePolicyOfModelsNeedsItsModuleOrAKnownType() {
        #expect(model(HoldfastAgents.RetryPolicy(attempts: 3)) == 3)
        #expect(model(.init(attempts: 5)) == 5)
    }

    @Test func eachModuleKeepsItsOwn() {
        #expect(job(jobsAlone) == 3)
        #expect(model(agentsAlone) == 3)
    }
}
