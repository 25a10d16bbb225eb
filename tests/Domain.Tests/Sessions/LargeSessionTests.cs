using Cavra.Actors.Domain.Sessions.Views;
using Cavra.Actors.Sessions;
using static Cavra.Actors.Domain.Tests.Sessions.SessionTestData;

namespace Cavra.Actors.Domain.Tests.Sessions;

/// <summary>Tests the replay and the stored overview of sessions with many steps.</summary>
public sealed class LargeSessionTests
{
    [Fact]
    public void ReplayEvents_ThousandsOfSteps_DoesNotCopyStepsForEachEvent()
    {
        const int StepCount = 3000;
        var scenario = new SessionScenario(Steps(StepCount)).AssignWorker();
        var lastEventBeforeStep = scenario.Current.LastSeq;
        var replayed = scenario.SucceedStep().ReplayHistory();

        var bytesForStep = MeasureAllocatedBytes(() => scenario.ReplayHistory())
            - MeasureAllocatedBytes(() => scenario.ReplayHistory(lastEventBeforeStep));

        bytesForStep.ShouldBeLessThan(StepCount * IntPtr.Size);
        replayed.WithStep(1, s => s with { State = StepState.Failed });
        replayed.Steps[0].State.ShouldBe(StepState.Succeeded, "the result of a replay must be immutable");
    }

    [Fact]
    public void ShouldStore_VariousSessions_AcceptsOnlyLargeIdleOnesWithoutShellState()
    {
        var idle = new SessionScenario(Steps(201));
        var shellPlan = idle.Current.Plan with { Steps = idle.Current.Plan.Steps.SetItem(0, Step(1) with { Terminal = new() }) };

        SessionOverviewBuilder.ShouldStore(idle.Current).ShouldBeTrue();
        SessionOverviewBuilder.ShouldStore(idle.Current with { Plan = shellPlan }).ShouldBeFalse();
        SessionOverviewBuilder.ShouldStore(idle.AssignWorker().Current).ShouldBeFalse();
        SessionOverviewBuilder.ShouldStore(new SessionScenario(Steps(200)).Current).ShouldBeFalse();
    }

    [Fact]
    public void BuildOverview_FailedSession_HasOnlyThePageOfTheFailedStep()
    {
        var scenario = new SessionScenario(Steps(201)).AssignWorker();
        for (var n = 1; n < 21; n++) scenario.SucceedStep();
        var query = new RunPageQuery { From = 21, Limit = 20 };

        var overview = SessionOverviewBuilder.BuildOverview(scenario.FailStep().Current);

        overview.FindPage(query).ShouldNotBeNull().Items[0].State.ShouldBe(StepState.Failed);
        overview.FindPage(query with { From = 1 }).ShouldBeNull();
        overview.FindPage(query with { Limit = 21 }).ShouldBeNull();
        overview.FindPage(query with { State = StepState.Failed }).ShouldBeNull();
    }

    private static long MeasureAllocatedBytes(Action action)
    {
        var before = GC.GetAllocatedBytesForCurrentThread();
        action();
        return GC.GetAllocatedBytesForCurrentThread() - before;
    }
}
