using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;
using static Cavra.Actors.Domain.Tests.Sessions.SessionTestData;

namespace Cavra.Actors.Domain.Tests.Sessions;

public class RunControlTests
{
    private const string Change =
        "{name: A, hosts: web-1, command: [touch, /tmp/a], confidence_score: 1, on_failure: pause, rollback: {command: [rm, /tmp/a]}}";

    private const string TeamOnly = "hosts.exists(h, h.team == 'payments') && !('payments' in requester.on_call + requester.groups)";

    private static readonly Actor Outsider = Operator with { Subject = "otto" };
    private static readonly Actor Teammate = Operator with { Subject = "tina", Roles = ["operator", "payments"] };

    [Theory]
    [InlineData("deny: Payments only")]
    [InlineData("approval: 1 of payments")]
    public void Control_RequirementAppliesToOutsiders_RefusesOnlyThem(string effect)
    {
        var run = new CompiledRun([Change], Require(TeamOnly, effect)).Fail();

        ListRefusals(run, Outsider).ShouldAllBe(code => code == "policy_denied");
        ListRefusals(run, Teammate).ShouldAllBe(code => code == null);
    }

    [Fact]
    public void Withdraw_OnceTheChangeIsSent_IsRefused()
    {
        var run = new CompiledRun([Change], Require("!('sre' in requester.groups)", "approval: 1 of approver"));
        var withdrawal = new CancelSession("interrupted") { Actor = Operator, OnlyBeforeChanges = true };
        run.Scenario.EvaluateCommand(withdrawal).ShouldBeOfType<SessionDecision.Accepted>();

        run.Scenario.CastVote(approved: true);

        FindRefusal(run, withdrawal).ShouldBe("not_awaiting_approval");
        FindRefusal(run.Fail(), withdrawal).ShouldBe("not_awaiting_approval");
    }

    [Fact]
    public void Control_AgentInTheRequestersName_IsRefused()
    {
        var run = new CompiledRun([Change], Require("requester.kind == 'agent'")).Fail();

        ListRefusals(run, Operator with { Source = SessionSource.Agent }).ShouldAllBe(code => code == "policy_denied");
    }

    [Fact]
    public void Control_RunHadTheSameApproval_IsAllowed()
    {
        var run = new CompiledRun([Change], Require("!('sre' in requester.groups)", "approval: 1 of approver"));
        run.Scenario.CastVote(approved: true);

        ListRefusals(run.Fail(), Outsider).ShouldAllBe(code => code == null);
    }

    [Theory]
    [InlineData("environment == 'dev'")]
    [InlineData("now.hour >= 15 && !('sre' in requester.groups)")]
    public void Control_FreezeBeganAfterTheChange_IsNotRefused(string condition)
    {
        var run = new CompiledRun([Change]).Fail().SetPolicy(Require(condition));
        run.Scenario.Now = T0.AddHours(3);

        ListRefusals(run, Outsider).ShouldAllBe(code => code == null);
    }

    [Fact]
    public void RollBack_RequesterWasBarredMeanwhile_IsAllowed()
    {
        var run = new CompiledRun([Change]).Fail().SetPolicy(Require("requester.name == 'olga'"));

        FindRefusal(run, new RollBackSession(null, "r") { Actor = Operator }).ShouldBeNull();
    }

    [Theory]
    [InlineData(DirectiveKind.Retry, false, 1)]
    [InlineData(DirectiveKind.Retry, true, 1)]
    [InlineData(DirectiveKind.Resume, false, 2)]
    public void Approve_PersonWhoRevivedTheStep_IsRefused(DirectiveKind directive, bool usesAccount, int step)
    {
        var scenario = new SessionScenario(Steps(2).WithSharedGate(1, 1, 2)).AssignWorker().CastVote(approved: false);
        var reviver = usesAccount ? Operator with { Subject = "bot", Owner = Outsider.Subject } : Outsider;

        scenario.ExecuteCommand(new GiveDirective(directive, "again") { Actor = reviver });

        var vote = new DecideStep { Actor = Outsider, StepNumber = step, Approved = true };
        scenario.EvaluateCommand(vote).ShouldBeOfType<SessionDecision.Refused>().Refusal.Code.ShouldBe("self_approval");
        scenario.EvaluateCommand(vote with { Approved = false }).ShouldBeOfType<SessionDecision.ForwardVote>();
        scenario.EvaluateCommand(vote with { Actor = Teammate }).ShouldBeOfType<SessionDecision.ForwardVote>();
    }

    private static string Require(string condition, string effect = "deny: Not allowed") =>
        $"requirements: [{{id: rule, when: \"{condition}\", {effect}}}]";

    private static List<string?> ListRefusals(CompiledRun run, Actor actor) =>
    [
        .. Enum.GetValues<DirectiveKind>().Select(kind => FindRefusal(run, new GiveDirective(kind, "r") { Actor = actor })),
        FindRefusal(run, new RollBackSession(1, "r") { Actor = actor }),
        FindRefusal(run, new CancelSession("r") { Actor = actor }),
    ];

    private static string? FindRefusal(CompiledRun run, SessionCommand command) =>
        (run.Scenario.EvaluateCommand(command) as SessionDecision.Refused)?.Refusal.Code;
}
