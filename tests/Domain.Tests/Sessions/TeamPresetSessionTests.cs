using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Tests.Sessions;

/// <summary>Runs compiled plans in prod under the team preset.</summary>
public class TeamPresetSessionTests
{
    private const string Change = "{name: Restart, hosts: web-1, command: [systemctl, restart, nginx], irreversible: true}";
    private const string Check = "{name: Check, id: check, hosts: web-1, command: [systemctl, is-active, nginx]}";

    [Fact]
    public void Run_CheckFailsAndIsRetried_AsksOnlyOnce()
    {
        var run = Start(Check, Change, Check).Succeed();

        run.Scenario.Current.OpenApproval.ShouldNotBeNull().Request.StepNumbers.ShouldBe([2, 3]);
        run.Scenario.CastVote(approved: true);
        run.Succeed().Fail().Direct(DirectiveKind.Retry);
        run.Succeed();

        run.DispatchedSteps.ShouldBe([1, 2, 3, 3]);
        run.Scenario.State.ShouldBe(SessionState.Completed);
        run.Scenario.Events.OfType<ApprovalRequested>().ShouldHaveSingleItem();
    }

    [Fact]
    public void I2_ChangeFailsAndIsRetried_AsksAgain()
    {
        var run = Start(Change, Check);

        run.Scenario.CastVote(approved: true);
        run.Fail().Direct(DirectiveKind.Retry);

        run.DispatchedSteps.ShouldBe([1]);
        run.Scenario.Current.OpenApproval.ShouldNotBeNull().Request.StepNumbers.ShouldBe([1]);
    }

    [Fact]
    public void Run_OnlyChangeIsSkipped_NeverAsks()
    {
        var run = Start(Check, Change.Insert(1, "when: steps.check.exit_code != 0, "), "{name: After, hosts: web-1, command: [uptime]}");

        run.Succeed().Succeed();

        run.Scenario.State.ShouldBe(SessionState.Completed);
        run.Scenario.Events.OfType<ApprovalRequested>().ShouldBeEmpty();
    }

    [Fact]
    public void I9_SwitchToStrictDuringRun_AsksBeforeNextRead()
    {
        var run = Start(Check, "{name: After, hosts: web-1, command: [uptime]}");

        run.SetPolicy("preset: strict").Succeed();

        run.DispatchedSteps.ShouldBe([1]);
        run.Scenario.Current.OpenApproval.ShouldNotBeNull().Request.StepNumbers.ShouldBe([2]);
    }

    [Fact]
    public void I9_SwitchToStrictWhileUnknownProgramWaits_DeniesIt()
    {
        var run = Start("{name: Tool, hosts: web-1, command: [/opt/app/tool], rollback: {command: [/opt/app/undo]}}");

        run.SetPolicy("preset: strict").Scenario.CastVote(approved: true);

        run.DispatchedSteps.ShouldBeEmpty();
        run.Scenario.Current.Detail.ShouldNotBeNull().ShouldContain("is not on the allow-list");
    }

    private static CompiledRun Start(params string[] steps) =>
        new([.. steps.Select((step, i) => i == 0 ? step : step.Replace("id: check, ", "", StringComparison.Ordinal))], "preset: team",
            EnvironmentProfile.ProdStandard);
}
