using Cavra.Actors.Domain.Workers;
using Cavra.Actors.Policy.Workers;
using Cavra.Actors.Workers;
using static Cavra.Actors.Grains.Workers.WorkerGiven;

namespace Cavra.Actors.Grains.Workers;

/// <summary>Tests workers of other releases, which may compute different step digests.</summary>
public class OutdatedWorkerTests
{
    private static readonly ImmutableSortedDictionary<string, string> None = ImmutableSortedDictionary<string, string>.Empty;

    private static AgentRegistration OtherFormat => Registration() with { Labels = None.Add(PlanFormatVersion.Label, "another") };

    [Fact]
    public void WorkerOfAnotherFormat_Registers_GetsNoWorkAndSaysWhy()
    {
        var worker = WorkerStatus.None.After(new WorkerCommand.Register(OtherFormat, T0), new WorkerCommand.OpenChannel("c1", default, T0));
        worker.Decide(new WorkerCommand.ReserveSlot(Place(First, 1), T0)).Refusal.ShouldNotBeNull().Code.ShouldBe("draining");
        var view = WorkerProjection.ToView(Id, worker, Timing).ShouldNotBeNull();
        view.State.ShouldBe(WorkerState.Draining);
        view.Reason.ShouldNotBeNull().ShouldContain("install the same Cavra version");
    }

    [Fact]
    public void OrchestratorWasUpgraded_WorkerHoldsASession_KeepsItAndWorksAgainOnceReplaced()
    {
        var record = WorkerProjection.ToRecord(Id, Holding(), 1, T0) with { Registration = OtherFormat };
        var worker = WorkerProjection.RestoreStatus(record, [new(First, new(1), new("demo"))], Timing, T0);
        worker.Slots.Keys.ShouldBe([First]);
        worker.State.ShouldBe(WorkerState.Draining);
        worker
            .After(new WorkerCommand.Register(Registration() with { Labels = None.Add(PlanFormatVersion.Label, PlanFormatVersion.Current) }, T0))
            .OutdatedReason.ShouldBeNull();
    }

    [Theory]
    [InlineData("0.1.0", false, true)]
    [InlineData("test", false, false)]
    [InlineData(null, false, false)]
    public void WorkerThatNamesNoFormat_IsJudgedByItsVersion(string? version, bool hasLabels, bool outdated) =>
        (PlanFormatVersion.FindIncompatibility(
            Registration() with { Version = version, Labels = hasLabels ? Registration().Labels : None }) is not null).ShouldBe(
            outdated
        );
}
