using Cavra.Actors.OnCall;
using Cavra.Actors.Plans;
using Cavra.Actors.Policy.Emergencies;
using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Policy.Requirements;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy;

/// <summary>Tests who may make an emergency change without a second approver, and which changes qualify.</summary>
public sealed class EmergencyEvaluatorTests
{
    private const string PaymentsRule = """
        emergencies:
          - {id: payments, on_call: payments, when: "ticket.startsWith('INC')", hosts: 3}
        """;

    [Theory]
    [InlineData("payments", SessionSource.Person, "INC-1", true, null)]
    [InlineData("platform", SessionSource.Person, "INC-1", true, "You are not on call for payments")]
    [InlineData("payments", SessionSource.Agent, "INC-1", true, "Service accounts and AI agents cannot")]
    [InlineData("payments", SessionSource.Person, "CHG-1", true, "condition ... ticket.startsWith('INC')")]
    [InlineData("payments", SessionSource.Person, "INC-1", false, "has no rollback")]
    public void Evaluate_EmergencyChange_IsGrantedOnlyToOnCallUserWithinRule(
        string schedule, SessionSource kind, string ticket, bool rollback, string? problem)
    {
        var (rule, refusal) = EvaluateEmergency(PaymentsRule, schedule, kind, ticket, rollback);
        if (problem is null) rule!.Reason.ShouldMention("ann ... on call for payments ... the shop is down");
        else refusal!.Detail.ShouldMention(problem);
    }

    [Fact]
    public void Evaluate_NoEmergencyRules_ReturnsRefusal() =>
        EvaluateEmergency("", "payments", SessionSource.Person, "INC-1", true).Refused!.Code.ShouldBe("emergency_refused");

    /// <summary>A condition that cannot be evaluated fails closed, for emergency permissions as well as approval requirements.</summary>
    [Fact]
    public void Evaluate_ConditionCannotBeEvaluated_ReturnsRefusal() =>
        EvaluateEmergency(PaymentsRule.Replace("ticket.startsWith('INC')", "runbook.owner == 'x' || int(ticket) > 0", StringComparison.Ordinal),
            "payments", SessionSource.Person, "INC-1", true).Refused.ShouldNotBeNull();

    [Fact]
    public void Load_MisspelledVariableInEmergencyRule_SuggestsCorrection()
    {
        PolicyData.Load(CreatePolicyYaml(PaymentsRule.Replace("ticket.", "tiket.", StringComparison.Ordinal)), out var problems).ShouldBeNull();
        problems.ShouldHaveSingleItem().Message.ShouldContain("Did you mean ticket?");
    }

    [Fact]
    public void Compile_EmergencyGrant_AutoApprovesAndRecordsBypassedQuorum()
    {
        var request = CreateRequest(PaymentsRule, rollback: true);
        var plan = PlanFixture.CompilePlan(request with { Emergency = new(new RuleHit(EmergencyEvaluator.RuleId, "ann is on call")) });
        plan.Gates.ShouldAllBe(g => g.Automatic);
        plan.Gates.ShouldContain(g => g.Rules[0].Id == EmergencyEvaluator.RuleId && g.Quorum == "2 of approver");
    }

    private static (RuleHit? Rule, Wire.Refusal? Refused) EvaluateEmergency(
        string emergencies, string schedule, SessionSource kind, string ticket, bool rollback)
    {
        var request = CreateRequest(emergencies, rollback);
        var change = new ChangeRequest
        {
            Requester = "ann",
            Person = "ann",
            Kind = kind,
            Groups = ["operator", OnCallRole.ForSchedule(schedule)],
            TicketId = ticket,
            At = new(2026, 12, 20, 3, 0, 0, TimeSpan.Zero),
            HostLabels = ImmutableDictionary<string, ImmutableSortedDictionary<string, string>>.Empty,
        };
        var (grant, refusal) = EmergencyEvaluator.Evaluate(request.Policy, PlanCompiler.Compile(request).Plan!, change, "the shop is down", new());
        return (grant?.Rule, refusal);
    }

    private static CompileRequest CreateRequest(string emergencies, bool rollback) =>
        PlanFixture.CreateRequest(EnvironmentProfile.DevFlex, command: "[userdel, bob]", rollback: rollback) with
        {
            Policy = PolicyData.Load(CreatePolicyYaml(emergencies), out var problems) ?? throw new InvalidOperationException(problems[0].Message),
        };

    private static string CreatePolicyYaml(string emergencies) => $"""
        version: 1
        trusted_folders: [/bin]
        shell_builtins: [echo]
        allow: []
        rules: [{"{"}id: accounts, effect: two_keys, reason: Two people remove accounts., programs: [userdel]{"}"}]
        {emergencies}
        """;
}
