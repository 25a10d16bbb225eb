using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy;

/// <summary>Tests that an emergency rule applies only to the steps that meet its condition.</summary>
public sealed class EmergencyScopeTests
{
    private const string PaymentsHostsCondition = "hosts.all(h, h.team == 'payments')";
    private const string MutatingStepFields = "command: [touch, /tmp/x], rollback: {command: [rm, /tmp/x]}";

    [Theory]
    [InlineData(PaymentsHostsCondition)]
    [InlineData("!hosts.exists(h, h.team != 'payments')")]
    [InlineData("hosts.filter(h, h.team != 'payments').size() == 0")]
    [InlineData("size(hosts) <= 3")]
    [InlineData("run.hosts.all(h, h.team == 'payments')")]
    [InlineData("run['hosts'].all(h, h.team == 'payments')")]
    public void Compile_HostBasedRuleAndChangeWithoutHosts_ReturnsRefusal(string when)
    {
        var coveredStep = $"- {{name: Own, hosts: pay-1, {MutatingStepFields}}}\n";
        CompileAsEmergency(when, coveredStep).Problems.ShouldBeEmpty();

        var refusal = CompileAsEmergency(when, coveredStep + $"- {CreateSqlStep("hr-db.example")}").Problems.ShouldHaveSingleItem();

        refusal.Code.ShouldBe("emergency_refused");
        refusal.Detail.ShouldStartWith("Step 2 (Delete)");
    }

    [Theory]
    [InlineData("ticket.startsWith('CHG')")]
    [InlineData("step.connector == 'sql' || " + PaymentsHostsCondition)]
    public void Compile_RuleIndependentOfHosts_CoversStepWithoutHosts(string when)
    {
        var compiled = CompileAsEmergency(when, $"- {CreateSqlStep("hr-db.example")}");

        compiled.Problems.ShouldBeEmpty();
        compiled.Plan!.Gates.ShouldHaveSingleItem().Automatic.ShouldBeTrue();
    }

    [Theory]
    [InlineData("hosts: pay-2, command: [df]", true)]
    [InlineData("hosts: web-1, command: [df]", false)]
    [InlineData("hosts: 'pay-2, web-1', command: [df]", false)]
    [InlineData("command: [df]", false)]
    public void Compile_ReadStep_RequiresApprovalUnlessRuleCoversIt(string fields, bool isCovered)
    {
        var gates = CompileAsEmergency(PaymentsHostsCondition, $"- {{name: Read, {fields}}}\n- {{name: Own, hosts: pay-1, {MutatingStepFields}}}").Plan!.Gates;

        gates.Select(g => (g.Automatic, g.Quorum)).ShouldBe([(isCovered, "2 of approver"), (true, "2 of approver")]);
    }

    [Theory]
    [InlineData(ValidationMode.PerPhase, false)]
    [InlineData(null, true)]
    public void Compile_GateSharedWithUncoveredRead_RequiresApproval(ValidationMode? mode, bool approveOnce)
    {
        var request = CreateRequest(PaymentsHostsCondition, $"- {{name: Own, hosts: pay-1, {MutatingStepFields}}}\n- {{name: Read, hosts: web-1, command: [df]}}");

        var gates = FleetPlanFixture.CompileWithRequirements(request with { Mode = mode, ApproveOnce = approveOnce }, "down").Plan!.Gates;

        gates.Single(g => g.StepNumbers.Contains(2)).Automatic.ShouldBeFalse();
    }

    [Theory]
    [InlineData("team=payments", "{{host.address}}", null)]
    [InlineData("pay-1", "{{host.address}}", null)]
    [InlineData("team=web", "{{host.address}}", "not meet the condition")]
    [InlineData("team=payments", "hr-db.example", "run on those hosts")]
    [InlineData("all", "{{host.address}}", "The run changes 4 hosts")]
    public void Compile_Group_IsCoveredOnlyOnHostsMatchingRule(string hosts, string address, string? problem)
    {
        var compiled = CompileAsEmergency(PaymentsHostsCondition, $"- {{name: Each, hosts: '{hosts}', steps: [{CreateSqlStep(address)}]}}");

        if (problem is null) compiled.Problems.ShouldBeEmpty();
        else compiled.Problems.ShouldHaveSingleItem().Detail.ShouldContain(problem);
        compiled.Plan!.Gates.ShouldAllBe(g => g.Automatic == (problem == null));
    }

    private static string CreateSqlStep(string address) =>
        $"{{name: Delete, connector: sql, command: ['postgresql://app@{address}/app', 'DELETE FROM people WHERE id = 1'], "
        + $"rollback: {{command: ['postgresql://app@{address}/app', 'SELECT 1']}}}}";

    private static CompileRequest CreateRequest(string when, string steps) => FleetPlanFixture.CreateRequest(
        "requirements: [{id: always, when: 'true', reads: true, approval: 2 of approver}]\n"
            + $"emergencies: [{{id: payments, on_call: payments, when: \"{when}\", hosts: 3}}]",
        steps);

    private static CompiledPlan CompileAsEmergency(string when, string steps) =>
        FleetPlanFixture.CompileWithRequirements(CreateRequest(when, steps), "the shop is down");
}
