using Cavra.Actors.ChangeRecords;
using Cavra.Actors.Policy.Plans;

namespace Cavra.Actors.Policy;

/// <summary>Tests that requirements are evaluated against every host that a step can affect.</summary>
public sealed class RequirementHostsTests
{
    private const string PaymentsHostCondition = "hosts.exists(h, h.team == 'payments')";

    [Theory]
    [InlineData("connector: sql, command: ['postgresql://app@{{host.address}}/app', 'UPDATE carts SET open = false WHERE id > 0']")]
    [InlineData("connector: http, command: [POST, 'http://{{host.address}}/drain']")]
    [InlineData("connector: http, command: [POST, 'http://balancer.example/drain']")]
    [InlineData("connector: command, command: [touch, '{{host.name}}']")]
    [InlineData("hosts: web-2, command: [touch, '/tmp/{{host.name}}']")]
    public void Compile_StepInGroup_RequirementSeesGroupHosts(string fields)
    {
        foreach (var when in new[] { PaymentsHostCondition, "run." + PaymentsHostCondition })
        {
            CompileWithDenyRequirement(when, CreateGroup("team=payments", fields)).Problems.ShouldContain(p => p.Code == "policy_denied", when);
            CompileWithDenyRequirement(when, CreateGroup("pay-1", fields)).Problems.ShouldContain(p => p.Code == "policy_denied", when);
            CompileWithDenyRequirement(when, CreateGroup("team=web", fields)).Problems.ShouldBeEmpty(when);
        }
    }

    [Fact]
    public void Compile_GroupAcrossTwoTeams_DeniesOnlyStepForProtectedHost()
    {
        var compiled = CompileWithDenyRequirement(PaymentsHostCondition, CreateGroup("pay-1, web-1", "connector: http, command: [POST, 'http://{{host.address}}/drain']"));

        compiled.Plan!.Steps.Select(s => s.Decision.Verdict == Verdict.Deny).ShouldBe([true, false]);
        compiled.Hosts.SelectMany(h => h.Names).ShouldBe(["pay-1", "web-1"]);
    }

    [Fact]
    public void Compile_GroupStepWithExplicitHosts_StillMatchesAllHostsCondition() =>
        CompileWithDenyRequirement("hosts.all(h, h.team == 'web')", CreateGroup("pay-1", "hosts: web-2, command: [touch, /tmp/x]")).Problems.ShouldNotBeEmpty();

    [Fact]
    public void Compile_Playbook_ChecksAndLocksEveryDelegationHost()
    {
        var request = FleetPlanFixture.CreateRequest(
            $"requirements: [{{id: freeze, when: \"{PaymentsHostCondition}\", deny: Frozen}}]",
            "- {name: Play, connector: ansible, folder: site, hosts: 'web-1, pay-1', rollout: {at_once: 1}, command: [site.yml]}");

        var step = FleetPlanFixture.CompileWithRequirements(request).Plan!.Steps.ShouldHaveSingleItem();

        step.Decision.Verdict.ShouldBe(Verdict.Deny);
        step.Targets.ShouldBe(["host:pay-1", "host:web-1"], ignoreOrder: true);
    }

    [Theory]
    [InlineData("pay-1", true)]
    [InlineData("web-1", false)]
    public void Compile_ChangeRecordUnavailableInLoop_FailsClosed(string host, bool isDenied)
    {
        var request = FleetPlanFixture.CreateRequest(
            "requirements: [{id: change, when: \"hosts.exists(h, h.team == 'payments' && !change.approved)\", deny: Needs a change}]",
            $"- {{name: Work, hosts: {host}, command: [touch, /tmp/x]}}");

        var problems = FleetPlanFixture.CompileWithRequirements(request, record: new ChangeRecordLookupResult(null, "snow cannot be reached")).Problems;

        if (isDenied) problems.ShouldHaveSingleItem().Detail.ShouldContain("the requirement applies: snow cannot be reached");
        else problems.ShouldBeEmpty();
    }

    private static string CreateGroup(string hosts, string fields) => $"- {{name: Each, hosts: '{hosts}', steps: [{{name: Work, {fields}}}]}}";

    private static CompiledPlan CompileWithDenyRequirement(string when, string steps) =>
        FleetPlanFixture.CompileWithRequirements(FleetPlanFixture.CreateRequest($"requirements: [{{id: freeze, when: \"{when}\", deny: Frozen}}]", steps));
}
