using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Sessions;
using static Cavra.Actors.Domain.Tests.Sessions.SessionTestData;

namespace Cavra.Actors.Domain.Tests.Sessions;

/// <summary>Tests step groups that run in waves of hosts and continue without the hosts that fail.</summary>
public class SessionWaveTests
{
    [Fact]
    public void Wave_OneHostFails_SkipsItsStepsAndPausesAfterGroup()
    {
        var scenario = new SessionScenario(Plan(CreateSequentialWaveSteps(stopAfter: 2))).AssignWorker();
        ReportStepResult(scenario, StepOutcome.Failed);
        scenario.Current.Steps[1].Detail.ShouldBe("an earlier step failed on web-1");
        scenario.Current.Run!.Key.Step.ShouldBe(3);
        foreach (var _ in Enumerable.Range(3, 4)) ReportStepResult(scenario, StepOutcome.Succeeded);

        FormatStepStates(scenario).ShouldBe("failed skipped succeeded succeeded succeeded succeeded pending");
        scenario.State.ShouldBe(SessionState.Paused);
        scenario.Current.Detail.ShouldBe("step 1 (step 1) failed");

        scenario.ExecuteCommand(new GiveDirective(DirectiveKind.Resume, "without web-1") { Actor = Operator }).ShouldBeOfType<SessionDecision.Accepted>();
        ReportStepResult(scenario, StepOutcome.Succeeded);
        scenario.State.ShouldBe(SessionState.Completed);
    }

    [Fact]
    public void Wave_Retried_RerunsOnlyFailedHost()
    {
        var scenario = new SessionScenario(Plan(CreateSequentialWaveSteps(stopAfter: 2))).AssignWorker();
        ReportStepResult(scenario, StepOutcome.Failed);
        foreach (var _ in Enumerable.Range(3, 4)) ReportStepResult(scenario, StepOutcome.Succeeded);

        scenario.ExecuteCommand(new GiveDirective(DirectiveKind.Retry, "web-1 is repaired") { Actor = Operator }).ShouldBeOfType<SessionDecision.Accepted>();

        scenario.Current.Run!.Key.ShouldBe(scenario.Current.Run.Key with { Step = 1, Attempt = 2 });
        ReportStepResult(scenario, StepOutcome.Succeeded);
        scenario.Current.Run!.Key.Step.ShouldBe(2);
        ReportStepResult(scenario, StepOutcome.Succeeded);
        scenario.Current.Run!.Key.Step.ShouldBe(7);
    }

    [Fact]
    public void Wave_FailureLimitReached_StartsNoMoreHosts()
    {
        var scenario = new SessionScenario(Plan(CreateSequentialWaveSteps(stopAfter: 2))).AssignWorker();
        ReportStepResult(scenario, StepOutcome.Failed);
        ReportStepResult(scenario, StepOutcome.Failed);

        scenario.State.ShouldBe(SessionState.Paused);
        FormatStepStates(scenario).ShouldBe("failed skipped failed pending pending pending pending");
    }

    [Fact]
    public void ParallelWave_OneHostFails_ExcludesItUntilRetry()
    {
        var scenario = new SessionScenario(Plan(CreateParallelWaveStep(1), CreateParallelWaveStep(2), Step(3))).AssignWorker();
        ReportHostStates(scenario, ("web-1", StepState.Succeeded), ("web-2", StepState.Failed), ("web-3", StepState.Succeeded));
        ReportStepResult(scenario, StepOutcome.Failed);
        SessionFrameFactory.CreateCommandFrame(scenario.Current, scenario.Current.Run!).Hosts.ShouldBe(["web-1", "web-3"]);
        ReportHostStates(scenario, ("web-1", StepState.Succeeded), ("web-3", StepState.Succeeded));
        ReportStepResult(scenario, StepOutcome.Succeeded);
        scenario.State.ShouldBe(SessionState.Paused);

        scenario.ExecuteCommand(new GiveDirective(DirectiveKind.Retry, "again") { Actor = Operator }).ShouldBeOfType<SessionDecision.Accepted>();

        SessionFrameFactory.CreateCommandFrame(scenario.Current, scenario.Current.Run!).Hosts.ShouldBe(["web-2"]);
        ReportHostStates(scenario, ("web-2", StepState.Succeeded));
        ReportStepResult(scenario, StepOutcome.Succeeded);
        scenario.Current.Run!.Key.Step.ShouldBe(2);
        SessionFrameFactory.CreateCommandFrame(scenario.Current, scenario.Current.Run!).Hosts.ShouldBe(["web-2"]);
    }

    /// <summary>Creates two steps for each of three hosts, followed by one step outside the group.</summary>
    private static PlannedStep[] CreateSequentialWaveSteps(int stopAfter) =>
    [
        .. Enumerable.Range(1, 6).Select(n => Step(n) with { OnFailure = OnFailure.Pause, Wave = new("all", [$"web-{(n + 1) / 2}"], stopAfter) }),
        Step(7),
    ];

    private static PlannedStep CreateParallelWaveStep(int number)
    {
        ImmutableArray<string> names = ["web-1", "web-2", "web-3"];
        return Step(number) with
        {
            OnFailure = OnFailure.Pause,
            Connector = "ssh",
            Hosts = [.. names.Select(n => new PlannedHost { Name = n, Address = "192.0.2.1", User = "deploy", KeyCredential = "key", HostKeys = [] })],
            Rollout = new Rollout(3, 2, 0),
            Wave = new("all", names, 2),
        };
    }

    private static void ReportHostStates(SessionScenario scenario, params (string Host, StepState State)[] hosts) =>
        scenario.ReportFrame(scenario.CreateOutput(1, "", "hosts") with
        {
            Hosts = [.. hosts.Select(h => new HostProgress
        {
            Host = h.Host,
            State = h.State,
            Outcome = h.State == StepState.Succeeded ? StepOutcome.Succeeded : StepOutcome.Failed,
        })],
        }).ShouldBeOfType<SessionDecision.Accepted>();

    private static void ReportStepResult(SessionScenario scenario, StepOutcome outcome) =>
        scenario.ReportFrame(scenario.CreateResult(outcome, outcome == StepOutcome.Succeeded ? 0 : 1)).ShouldBeOfType<SessionDecision.Accepted>();

    private static string FormatStepStates(SessionScenario scenario) =>
        string.Join(' ', scenario.Current.Steps.Select(s => s.State.ToString().ToLowerInvariant()));
}
