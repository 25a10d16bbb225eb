using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Domain.Sessions.Views;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Sessions;
using static Cavra.Actors.Domain.Tests.Sessions.HostStepTestData;
using static Cavra.Actors.Domain.Tests.Sessions.SessionTestData;

namespace Cavra.Actors.Domain.Tests.Sessions;

public class UnchangedStepTests
{
    private static readonly PlannedStep HostStep = WithThreeHosts(WithRollback(Step(1))) with { Targets = ["host:web-1"] };

    [Fact]
    public void LaterStep_FailsUnchanged_OnlyEarlierStepsRollBack()
    {
        var scenario = StartInProd(Steps(2, WithRollback)).SucceedStep();

        scenario.ReportFrame(scenario.CreateResult(StepOutcome.Failed, 1) with { IsUnchanged = true });

        scenario.Current.Rollback!.Remaining.ShouldBe([1]);
        scenario.SucceedStep().Current.Detail!.ShouldContain("step 2 changed nothing");
    }

    [Fact]
    public void OnlyHost_FailsUnchanged_RunFailsWithItsExitCode()
    {
        var scenario = StartInProd(Plan(HostStep));

        FailUnchanged(scenario, "web-1");

        scenario.State.ShouldBe(SessionState.Failed);
        scenario.Current.ActedOn.ShouldBeEmpty();
        var step = SessionViewBuilder.BuildSessionView(scenario.Current).Steps[0];
        (step.Outcome, step.ExitCode, step.IsUnchanged, step.Rollback!.State).ShouldBe((StepOutcome.Failed, 3, true, null));
    }

    [Fact]
    public void SecondHost_FailsUnchanged_OnlyTheFirstRollsBack()
    {
        var scenario = StartInProd(Plan(HostStep));
        ReportHostProgress(scenario, 1, ("web-1", StepState.Succeeded, StepOutcome.Succeeded));

        FailUnchanged(scenario, "web-2");

        SessionFrameFactory.CreateCommandFrame(scenario.Current, scenario.Current.Run!).Hosts.ShouldBe(["web-1"]);
        scenario.SucceedStep().Current.Detail!.ShouldContain("changed nothing on web-2");
    }

    [Fact]
    public void Retry_FailsUnchanged_FirstAttemptStillRollsBack()
    {
        var scenario = StartInProd(Plan(HostStep with { MaxRetries = 1, RetryBackoffSeconds = 1 }));
        ReportHostProgress(scenario, 1, ("web-1", StepState.Failed, StepOutcome.Failed));
        scenario.ReportFrame(scenario.CreateResult(StepOutcome.Failed, 1));

        FailUnchanged(scenario.WaitForRetry(), "web-1");

        scenario.State.ShouldBe(SessionState.Rollback);
        SessionFrameFactory.CreateCommandFrame(scenario.Current, scenario.Current.Run!).Hosts.ShouldBe(["web-1"]);
    }

    [Fact]
    public void AdHocCommand_DoesNotRun_FailsInsteadOfPausing()
    {
        var scenario = StartInProd(Plan(HostStep) with { RunbookId = AdHocCommand.RunbookId });

        scenario.ReportFrame(scenario.CreateResult(StepOutcome.Failed, null, StepReason.Unreachable));

        scenario.State.ShouldBe(SessionState.Failed);
    }

    [Theory]
    [InlineData(OnFailure.Rollback, 0, SessionState.Paused)]
    [InlineData(OnFailure.Continue, 0, SessionState.Paused)]
    [InlineData(OnFailure.Fail, 1, SessionState.Paused)]
    [InlineData(OnFailure.Fail, 0, SessionState.Failed)]
    public void Step_PartlyApplied_IsNeitherRolledBackNorRetried(OnFailure onFailure, int retries, SessionState expected)
    {
        var scenario = StartInProd(Plan(WithRollback(Step(1)) with { OnFailure = onFailure, MaxRetries = retries }));

        scenario.ReportFrame(scenario.CreateResult(StepOutcome.Failed, 1) with { IsPartial = true });

        scenario.State.ShouldBe(expected);
    }

    private static SessionScenario StartInProd(SessionPlan plan) =>
        new SessionScenario(plan.InEnvironment(TargetEnvironment.Prod)) { Targets = new() { Taken = true } }.AssignWorker();

    private static void FailUnchanged(SessionScenario scenario, string host)
    {
        var failed = new HostProgress { Host = host, State = StepState.Failed, Outcome = StepOutcome.Failed, ExitCode = 3, IsUnchanged = true };
        scenario.ReportFrame(scenario.CreateOutput(scenario.Current.Run!.LastStreamSeq + 1, "", "hosts") with { Hosts = [failed] });
        scenario.ReportFrame(scenario.CreateResult(StepOutcome.Failed, 3));
    }
}
