using Cavra.Actors.Domain.Sessions.Views;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Tests.Sessions;

public sealed class SessionEffectTests
{
    private const string Read = "{hosts: web-1, command: sudo tail -f /var/log/a, critical: true}";
    private const string Change = "{hosts: web-1, command: sudo touch /a, critical: true}";

    [Theory]
    [InlineData(Read, false)]
    [InlineData(Change, true)]
    public void StepUnderSudo_HostIsLocked_WaitsOnlyIfItChanges(string step, bool waits)
    {
        var run = new CompiledRun([step]);
        run.Scenario.Targets = new() { Taken = false, Locks = [new("host:web-1", new(99))] };

        run.Scenario.CastVote(approved: true);

        run.DispatchedSteps.Any().ShouldBe(!waits);
        SessionViewBuilder.BuildSessionView(run.Scenario.Current).WaitsForLock.ShouldBe(waits);
    }

    [Theory]
    [InlineData(Read, true)]
    [InlineData(Change, false)]
    public void StepUnderSudo_FreezeAcceptedWhileWaiting_RunsOnlyIfItReads(string step, bool runs)
    {
        var run = new CompiledRun([step]);

        run.SetPolicy("requirements: [{id: freeze, when: environment == 'dev', deny: Frozen}]").Scenario.CastVote(approved: true);

        run.DispatchedSteps.Any().ShouldBe(runs);
    }

    [Theory]
    [InlineData(Read, SessionState.Failed)]
    [InlineData(Change, SessionState.Paused)]
    public void StepUnderSudo_TimesOutUnconfirmed_PausesOnlyIfItChanges(string step, SessionState expected)
    {
        var scenario = new CompiledRun([step]).Scenario.CastVote(approved: true);

        scenario.ReportFrame(scenario.CreateStepStarted());
        scenario.ReportFrame(scenario.CreateResult(StepOutcome.Unknown, null, StepReason.Timeout));

        scenario.State.ShouldBe(expected);
    }

    [Theory]
    [InlineData(true, PreviewCoverage.Complete)]
    [InlineData(false, PreviewCoverage.Incomplete)]
    [InlineData(null, PreviewCoverage.Unknown)]
    public void Preview_Finished_TellsApproversWhatTheWorkerReported(bool? isComplete, PreviewCoverage expected)
    {
        var scenario = new CompiledRun(["{cluster: eu, command: kubectl scale deploy/web --replicas=2, preview: auto, critical: true}"]).Scenario;
        SessionViewBuilder.BuildStepView(scenario.Current, 2, new(scenario.Current.Plan)).Effect!.Preview.ShouldBe(PreviewCoverage.Pending);
        var digest = new NamedValue(scenario.Current.Plan.Steps[0].Outputs[0].Name, new string('a', 64));

        scenario.ReportFrame(scenario.CreateStepStarted());
        scenario.ReportFrame(scenario.CreateResult() with { Outputs = [digest], IsPreviewComplete = isComplete });

        scenario.ReplayHistory().Approvals[^1].Request.Steps.ShouldHaveSingleItem().Effect!.Preview.ShouldBe(expected);
    }
}
