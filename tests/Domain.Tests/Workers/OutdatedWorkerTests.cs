using Cavra.Actors.Dispatch;
using Cavra.Actors.Domain.Dispatch;
using Cavra.Actors.Domain.Workers;
using Cavra.Actors.Identity;
using Cavra.Actors.Operations;
using Cavra.Actors.Sessions;
using Cavra.Actors.Workers;
using static Cavra.Actors.Domain.Tests.Workers.WorkerTestData;

namespace Cavra.Actors.Domain.Tests.Workers;

/// <summary>Tests standard workers with another data format.</summary>
public class OutdatedWorkerTests
{
    private static readonly AgentRegistration Current = CreateRegistration() with { Labels = WorkerFormat.Labels };
    private static readonly AgentRegistration Outdated = Current with { Labels = Current.Labels.SetItem("format", "12") };

    [Fact]
    public void Register_OtherFormat_DrainsWorkerWithReason()
    {
        var worker = Connect(Outdated);

        worker.DecideOn(new WorkerCommand.ReserveSlot(CreateReservation(FirstAssignment, 1), T0)).Refusal.ShouldNotBeNull().Code.ShouldBe("draining");
        var view = WorkerProjection.ToView(Id, worker, Timing).ShouldNotBeNull();
        view.State.ShouldBe(WorkerState.Draining);
        view.Reason.ShouldNotBeNull().ShouldContain("needs an upgrade");
    }

    [Fact]
    public void RestoreStatus_OutdatedWorker_KeepsSessionAndDrainsUntilUpgraded()
    {
        var record = WorkerProjection.ToRecord(Id, CreateAssignedWorker(), 1, T0) with { Registration = Outdated };

        var worker = WorkerProjection.RestoreStatus(record, [new(FirstAssignment, new(1), new("demo"))], Timing, T0);

        worker.Slots.Keys.ShouldBe([FirstAssignment]);
        worker.State.ShouldBe(WorkerState.Draining);
        worker.AfterCommands(new WorkerCommand.Register(Current, T0)).State.ShouldBe(WorkerState.Assigned);
    }

    [Theory]
    [InlineData("d1d40b0dcc6cc3ea", "12", 12)]
    [InlineData("d1d40b0dcc6cc3ea", null, FormatLevel.Unreported)]
    [InlineData("99", "99", 99)]
    [InlineData(null, null, FormatLevel.Newest)]
    [InlineData(null, "1", FormatLevel.Newest)]
    public void Read_Labels_GiveOnlyStandardWorkersAnotherFormat(string? planFormat, string? format, int expected)
    {
        var labels = new Dictionary<string, string>();
        if (planFormat is not null) labels["plan_format"] = planFormat;
        if (format is not null) labels["format"] = format;

        WorkerFormat.Read(labels).ShouldBe(expected);
        (WorkerFormat.FindMismatch(labels) is null).ShouldBe(expected == FormatLevel.Newest);
    }

    [Fact]
    public void Match_OutdatedWorkerLacksCapability_AsksForUpgrade()
    {
        var request = CreateRequest() with { Requirements = new() { Capabilities = ["added-by-the-upgrade"] } };

        WorkerMatcher.FindUnmetRule(CreateView(Id, Outdated), request, T0).ShouldNotBeNull().Detail.ShouldContain("needs an upgrade");
    }

    [Fact]
    public void Select_RunAwaitsUpgradeOfItsWorker_TakesAnotherOnlyAfterTimeout()
    {
        var other = new WorkerId("worker-b");
        var roster = new WorkerRoster();
        roster.UpdateWorker(CreateView(other, Current));
        var pending = new PendingDispatch(CreateRequest() with { ApprovedFor = Id, AwaitsUpgrade = true });

        roster.PeekWorker(pending, T0).ShouldBeNull();
        roster.PeekWorker(pending, T0 + WorkerRoster.UpgradeTimeout).ShouldNotBeNull().Id.ShouldBe(other);
        roster.UpdateWorker(CreateView(Id, Current));
        roster.FindApprovedWorker(pending, T0).ShouldNotBeNull().Id.ShouldBe(Id);
        roster.PeekWorker(pending, T0).ShouldNotBeNull();
    }

    private static WorkerStatus Connect(AgentRegistration registration) =>
        WorkerStatus.None.AfterCommands(new WorkerCommand.Register(registration, T0), new WorkerCommand.OpenChannel("c1", default, T0));

    private static WorkerView CreateView(WorkerId id, AgentRegistration registration) => WorkerProjection.ToView(id, Connect(registration), Timing)!;

    private static DispatchRequest CreateRequest() => new()
    {
        Session = new(1),
        Assignment = FirstAssignment,
        QueuedAt = T0,
        Tenant = new("demo"),
        Environment = TargetEnvironment.Dev,
        Requirements = new(),
        SandboxProfile = "dev-flex",
    };
}
