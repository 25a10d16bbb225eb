using Cavra.Actors.OnCall;
using Cavra.Actors.Plans;
using Cavra.Actors.Policy.Emergencies;
using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Policy.Requirements;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy;

/// <summary>Tests who may make an emergency change without a second approver, and which changes qualify.</summary>
public sealed class EmergencyTests
{
    private const string Payments = """
        emergencies:
          - {id: payments, on_call: payments, when: "ticket.startsWith('INC')", hosts: 3}
        """;

    [Theory]
    [InlineData("payments", SessionSource.Person, "INC-1", true, null)]
    [InlineData("platform", SessionSource.Person, "INC-1", true, "You are not on call for payments")]
    [InlineData("payments", SessionSource.Agent, "INC-1", true, "Service accounts and AI agents cannot")]
    [InlineData("payments", SessionSource.Person, "CHG-1", true, "does not meet the condition for an emergency change: ticket.startsWith('INC')")]
    [InlineData("payments", SessionSource.Person, "INC-1", false, "has no rollback")]
    public void ChangeAlone_IsForThoseOnCall_WithinTheirBounds(string schedule, SessionSource kind, string ticket, bool rollback, string? problem)
    {
        var (rule, refused) = Judge(Payments, schedule, kind, ticket, rollback);
        if (problem is null) rule!.Reason.ShouldStartWith("ann is on call for payments and is making this emergency change without a second approver: the shop is down");
        else refused!.Detail.ShouldContain(problem);
    }

    [Fact]
    public void WithoutEmergenciesInTheFile_NobodyChangesAnythingAlone() =>
        Judge("", "payments", SessionSource.Person, "INC-1", true).Refused!.Code.ShouldBe("emergency_refused");

    /// <summary>A condition that cannot be evaluated fails closed, for emergency permissions as well as approval requirements.</summary>
    [Fact]
    public void ConditionThatCannotBeDecided_IsNoPermission() =>
        Judge(Payments.Replace("ticket.startsWith('INC')", "runbook.owner == 'x' || int(ticket) > 0", StringComparison.Ordinal),
            "payments", SessionSource.Person, "INC-1", true).Refused.ShouldNotBeNull();

    [Fact]
    public void EmergencyInTheFile_ThatIsMisspelt_IsRefusedWithItsPlace()
    {
        PolicyData.Load(Data(Payments.Replace("ticket.", "tiket.", StringComparison.Ordinal)), out var problems).ShouldBeNull();
        problems.ShouldHaveSingleItem().Message.ShouldContain("Did you mean ticket?");
    }

    [Fact]
    public void PlanOfAnEmergency_AsksNobody_AndSaysWhomItPassedOver()
    {
        var request = Request(Payments, rollback: true);
        var alone = PlanFixture.Plan(request with { Emergency = new(new RuleHit(EmergencyEvaluator.RuleId, "ann is on call")) });
        alone.Gates.ShouldAllBe(g => g.Automatic);
        alone.Gates.ShouldContain(g => g.Rules[0].Id == EmergencyEvaluator.RuleId && g.Quorum == "2 of approver");
    }

    private static (RuleHit? Rule, Wire.Refusal? Refused) Judge(string emergencies, string schedule, SessionSource kind, string ticket, bool rollback)
    {
        var request = Request(emergencies, rollback);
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
        var (grant, refused) = EmergencyEvaluator.Evaluate(request.Policy, PlanCompiler.Compile(request).Plan!, change, "the shop is down", new());
        return (grant?.Rule, refused);
    }

    private static CompileRequest Request(string emergencies, bool rollback) =>
        PlanFixture.Request(EnvironmentProfile.DevFlex, command: "[userdel, bob]", rollback: rollback) with
        {
            Policy = PolicyData.Load(Data(emergencies), out var problems) ?? throw new InvalidOperationException(problems[0].Message),
        };

    private static string Data(string emergencies) => $"""
        version: 1
        trusted_folders: [/bin]
        shell_builtins: [echo]
        allow: []
        rules: [{"{"}id: accounts, effect: two_keys, reason: Two people remove accounts., programs: [userdel]{"}"}]
        {emergencies}
        """;
}
