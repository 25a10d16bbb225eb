using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Domain.Sessions.Views;
using Cavra.Actors.Sessions;
using static Cavra.Actors.Domain.Tests.Sessions.HostStepTestData;
using static Cavra.Actors.Domain.Tests.Sessions.SessionTestData;

namespace Cavra.Actors.Domain.Tests.Sessions;

/// <summary>
/// Tests what users see for a paused session: who paused it, the effect of each directive, and which steps remain undone at the end.
/// </summary>
public class SessionDirectivesTests
{
    [Fact]
    public void Resume_AfterRollback_ReportsStepsNotRerun()
    {
        var scenario = CreateRolledBackScenario();

        scenario.Current.Detail.ShouldMention("rolled back steps 1, 2; ... step 2 ... unknown ... operator");
        DescribeDirectives(scenario).ShouldMentionEach(
            "Retry: ... steps 1, 2 again", "Resume: ... step 3 ... skipping steps 1, 2", "Cancel: ... without rolling back");

        scenario.ExecuteCommand(new GiveDirective(DirectiveKind.Resume, "go on") { Actor = Operator });
        scenario.SucceedStep().State.ShouldBe(SessionState.Completed);
        scenario.Current.Detail.ShouldMention("steps 1, 2 were ... not rerun");
    }

    [Fact]
    public void Retry_AfterRollback_CompletesWithoutDetail()
    {
        var scenario = CreateRolledBackScenario();

        scenario.ExecuteCommand(new GiveDirective(DirectiveKind.Retry, "again") { Actor = Operator });

        scenario.SucceedStep().SucceedStep().SucceedStep().State.ShouldBe(SessionState.Completed);
        scenario.Current.Detail.ShouldBeNull();
    }

    [Fact]
    public void Directives_RollbackFailed_ListRollbackRetryFirst()
    {
        var scenario = new SessionScenario(Steps(3, WithRollback)).AssignWorker().SucceedStep().SucceedStep();
        scenario.ExecuteCommand(new PauseSession("look") { Actor = Operator });
        scenario.SucceedStep();
        scenario.ExecuteCommand(new GiveDirective(DirectiveKind.Rollback, "back") { Actor = Operator });
        scenario.FinishStep(StepOutcome.Succeeded, 0).FinishStep(StepOutcome.Failed, 1);

        DescribeDirectives(scenario).ShouldMentionEach(
            "Rollback: ... retry ... steps 2, 1, then",
            "Retry: ... skip the rollback ... step 3",
            "Resume: ... finish ... skipping step 3",
            "Cancel: ... without rolling back");
    }

    [Fact]
    public void Pause_ByOperator_NamesOperatorAndOmitsRetry()
    {
        var scenario = new SessionScenario(Steps(2)).AssignWorker();

        scenario.ExecuteCommand(new PauseSession("look first") { Actor = Operator });
        SessionViewBuilder.BuildSessionView(scenario.Current).StoppedBy.ShouldBe("olga");
        scenario.SucceedStep();

        SessionViewBuilder.BuildSessionView(scenario.Current).StoppedBy.ShouldBe("olga");
        DescribeDirectives(scenario).ShouldMentionEach("Resume: ... step 2", "Cancel: ... without rolling back");
        SessionWaitExplainer.DescribeWait(scenario.Current, scenario.Now, [], isQueuedOnWorker: false).ShouldMention(
            "(resume, cancel) ... olga: look first");
    }

    [Fact]
    public void Directives_PausedBetweenHosts_ResumeNamesRemainingHosts()
    {
        var scenario = new SessionScenario(Plan(WithThreeHosts(Step(1)))) { StopsBetweenHosts = true }.AssignWorker();
        ReportHostProgress(scenario, 1, ("web-1", StepState.Succeeded, StepOutcome.Succeeded));
        scenario.ExecuteCommand(new PauseSession("look first") { Actor = Operator });
        scenario.ReportFrame(scenario.CreateResult(StepOutcome.Failed, null, StepReason.Cancelled));

        DescribeDirectives(scenario)[0].ShouldMention("Resume: ... step 1 on web-2 and web-3");
    }

    [Fact]
    public void BuildSessionView_PausedByStepFailure_HasNoStoppedBy()
    {
        var scenario = new SessionScenario(Steps(2, s => s with { OnFailure = OnFailure.Pause })).AssignWorker().FailStep();

        scenario.State.ShouldBe(SessionState.Paused);
        SessionViewBuilder.BuildSessionView(scenario.Current).StoppedBy.ShouldBeNull();
        DescribeDirectives(scenario).ShouldMentionEach(
            "Retry: ... step 1", "Resume: ... step 2 ... skipping step 1", "Cancel: ... without rolling back");
    }

    /// <summary>Creates a three-step session whose steps 1 and 2 were rolled back after the worker was lost.</summary>
    private static SessionScenario CreateRolledBackScenario()
    {
        var scenario = new SessionScenario(Steps(3, WithRollback)).AssignWorker().SucceedStep();
        scenario.ReportFrame(scenario.CreateStepStarted());
        scenario.ApplyInput(new SessionInput.WorkerDisconnected(WorkerA, scenario.Assignment));
        return scenario.AssignWorker(WorkerB).FinishStep(StepOutcome.Succeeded, 0).FinishStep(StepOutcome.Succeeded, 0);
    }

    private static string[] DescribeDirectives(SessionScenario scenario) =>
        [.. SessionViewBuilder.BuildSessionView(scenario.Current).Directives.Select(d => $"{d.Directive}: {d.Effect}")];
}
