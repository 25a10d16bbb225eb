using Cavra.Actors.Domain.Workers;
using Cavra.Actors.Policy.Workers;
using Cavra.Actors.Workers;
using static Cavra.Actors.Domain.Tests.Workers.WorkerTestData;

namespace Cavra.Actors.Domain.Tests.Workers;

/// <summary>Tests workers of other releases, which may compute different step digests.</summary>
public class OutdatedWorkerTests
{
    private static readonly ImmutableSortedDictionary<string, string> NoLabels = ImmutableSortedDictionary<string, string>.Empty;

    private static AgentRegistration OtherFormatRegistration => CreateRegistration() with { Labels = NoLabels.Add(PlanFormatVersion.Label, "another") };

    [Fact]
    public void Register_OtherPlanFormat_DrainsWorkerWithReason()
    {
        var worker = WorkerStatus.None.AfterCommands(
            new WorkerCommand.Register(OtherFormatRegistration, T0), new WorkerCommand.OpenChannel("c1", default, T0));
        worker.DecideOn(new WorkerCommand.ReserveSlot(CreateReservation(FirstAssignment, 1), T0)).Refusal.ShouldNotBeNull().Code.ShouldBe("draining");
        var view = WorkerProjection.ToView(Id, worker, Timing).ShouldNotBeNull();
        view.State.ShouldBe(WorkerState.Draining);
        view.Reason.ShouldNotBeNull().ShouldContain("install the same Cavra version");
    }

    [Fact]
    public void RestoreStatus_OutdatedWorker_KeepsSessionAndDrainsUntilUpgraded()
    {
        var record = WorkerProjection.ToRecord(Id, CreateAssignedWorker(), 1, T0) with { Registration = OtherFormatRegistration };
        var worker = WorkerProjection.RestoreStatus(record, [new(FirstAssignment, new(1), new("demo"))], Timing, T0);
        worker.Slots.Keys.ShouldBe([FirstAssignment]);
        worker.State.ShouldBe(WorkerState.Draining);
        worker
            .AfterCommands(new WorkerCommand.Register(
                CreateRegistration() with { Labels = NoLabels.Add(PlanFormatVersion.Label, PlanFormatVersion.Current) }, T0))
            .OutdatedReason.ShouldBeNull();
    }

    [Theory]
    [InlineData("0.1.0", false, true)]
    [InlineData("test", false, false)]
    [InlineData(null, false, false)]
    public void FindIncompatibility_NoFormatLabel_UsesVersion(string? version, bool hasLabels, bool outdated) =>
        (PlanFormatVersion.FindIncompatibility(
            CreateRegistration() with { Version = version, Labels = hasLabels ? CreateRegistration().Labels : NoLabels }) is not null).ShouldBe(
            outdated
        );
}
