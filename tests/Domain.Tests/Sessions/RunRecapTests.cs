using Cavra.Actors.Domain.Sessions.Views;
using Cavra.Actors.Sessions;
using static Cavra.Actors.Domain.Tests.Sessions.SessionTestData;

namespace Cavra.Actors.Domain.Tests.Sessions;

public sealed class RunRecapTests
{
    [Theory]
    [InlineData("exit code 3, expected 0", null)]
    [InlineData("web-1: exit code 3, expected 0: disk full", "web-1: disk full")]
    [InlineData("failed on 1 of 3 hosts (web-2). web-2: disk full", "web-2: disk full")]
    public void Failure_IsRolledBack_KeepsItsCause(string reported, string? shown)
    {
        var scenario = new SessionScenario(Steps(2, WithRollback).InEnvironment(TargetEnvironment.Prod)).AssignWorker().SucceedStep();
        scenario.ReportFrame(scenario.CreateResult(StepOutcome.Failed, 3) with { Detail = reported });

        var recap = RunRecapBuilder.Build(scenario.SucceedStep().SucceedStep().Current)!;

        recap.Cause!.Heading.ShouldMatch("^Failed at step 2 .* exit 3$");
        recap.Cause.Detail.ShouldBe(shown);
        recap.Rollback.ShouldStartWith("Rolled back steps 1");
    }

    [Fact]
    public void Failure_OnSeveralHosts_CountsThem()
    {
        var run = new CompiledRun(["{name: Load, command: [uptime], hosts: [web-1, web-2]}"]).Fail();

        RunRecapBuilder.Build(run.Scenario.Current)!.Cause!.Heading.ShouldContain("2 of 2 hosts");
    }

    [Fact]
    public void Rejection_NamesTheApprover()
    {
        var scenario = new SessionScenario(Steps(1).WithGatesAt(1)).AssignWorker().CastVote(approved: false);

        RunRecapBuilder.Build(scenario.Current)!.Cause!.Describe().ShouldMatch("^Rejected at step 1 .* by anna");
    }

    [Theory]
    [InlineData(true, "manual")]
    [InlineData(false, "impossible")]
    public void Change_SavesNothing_HasAnUndoStatusOnceItEnds(bool hasRollback, string status)
    {
        var step = AsChange(Step(1));
        var scenario = new SessionScenario(Plan(hasRollback ? WithRollback(step) : step)).AssignWorker();

        RunRecapBuilder.Build(scenario.Current).ShouldBeNull();
        RunRecapBuilder.Build(scenario.SucceedStep().Current)!.Undo!.Status.ShouldBe(status);
    }
}
