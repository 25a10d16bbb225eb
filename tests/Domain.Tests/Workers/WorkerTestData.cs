using Cavra.Actors.Domain.Workers;
using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;
using Cavra.Actors.Workers;

namespace Cavra.Actors.Domain.Tests.Workers;

/// <summary>Builds workers in known states by applying the commands that lead to those states.</summary>
internal static class WorkerTestData
{
    public static readonly DateTimeOffset T0 = new(2025, 11, 8, 13, 0, 0, TimeSpan.Zero);
    public static readonly WorkerTimingOptions Timing = new();
    public static readonly WorkerId Id = new("worker-a");
    public static readonly AssignmentId FirstAssignment = AssignmentId.ForSession(new(1), 1);
    public static readonly AssignmentId SecondAssignment = AssignmentId.ForSession(new(2), 1);

    public static AgentRegistration CreateRegistration(string key = "key-1", int maxConcurrency = 2, int maxWaiting = 1) => new()
    {
        Capabilities = ["shell"],
        NetworkSegment = "vpc-a",
        Environments = [TargetEnvironment.Dev, TargetEnvironment.Prod],
        MaxConcurrency = maxConcurrency,
        Labels = ImmutableSortedDictionary<string, string>.Empty.Add(AgentRegistration.MaxWaitingLabel, $"{maxWaiting}"),
        Version = "1.0",
        Sandbox = ["dev-flex"],
        CertificateKey = key,
    };

    public static AgentHeartbeat CreateHeartbeat(WorkerState? state = null) => new() { CurrentLoad = 0, State = state };

    public static Reservation CreateReservation(AssignmentId assignment, long session) => new(new(session), new("demo"), assignment, "demo/dev");

    public static WorkerStatus AfterCommands(this WorkerStatus status, params WorkerCommand[] commands)
    {
        foreach (var command in commands)
        {
            var decision = WorkerMachine.HandleCommand(status, command, Timing);
            decision.Refusal.ShouldBeNull($"{command.GetType().Name} prepares the test");
            status = WorkerMachine.ApplyEvents(status, decision.Events);
        }

        return status;
    }

    public static WorkerDecision DecideOn(this WorkerStatus status, WorkerCommand command) => WorkerMachine.HandleCommand(status, command, Timing);

    public static WorkerStatus CreateConnectedWorker(int maxConcurrency = 2) => WorkerStatus.None.AfterCommands(
        new WorkerCommand.Register(CreateRegistration(maxConcurrency: maxConcurrency), T0),
        new WorkerCommand.OpenChannel("c1", TransportChannel.Websocket, T0));

    public static WorkerStatus CreateAssignedWorker(int maxConcurrency = 2) => CreateConnectedWorker(maxConcurrency).AfterCommands(
        new WorkerCommand.ReserveSlot(CreateReservation(FirstAssignment, 1), T0),
        new WorkerCommand.UseSlot(new(1), FirstAssignment, EndsAssignment: false, T0));

    public static ImmutableArray<(string Name, WorkerStatus Status)> Situations { get; } =
    [
        ("never registered", WorkerStatus.None),
        ("unregistered", CreateConnectedWorker().AfterCommands(new WorkerCommand.Unregister(T0))),
        ("idle", CreateConnectedWorker()),
        ("assigned", CreateAssignedWorker()),
        ("assigned, full", CreateAssignedWorker(maxConcurrency: 1)),
        ("executing", CreateAssignedWorker().AfterCommands(new WorkerCommand.MarkRunning(FirstAssignment, true, T0))),
        ("its session waits for a person", CreateAssignedWorker().AfterCommands(new WorkerCommand.MarkWaiting(FirstAssignment, true, T0))),
        (
            "left while its session waits",
            CreateAssignedWorker()
                .AfterCommands(new WorkerCommand.MarkWaiting(FirstAssignment, true, T0), new WorkerCommand.Unregister(T0, [FirstAssignment]))
        ),
        ("errored", CreateAssignedWorker().AfterCommands(new WorkerCommand.Heartbeat(CreateHeartbeat(WorkerState.Errored), T0))),
        ("channel lost, in grace", CreateAssignedWorker().AfterCommands(new WorkerCommand.CloseChannel("c1", T0))),
        ("channel lost, failed over", CreateAssignedWorker().AfterCommands(new WorkerCommand.CloseChannel("c1", T0), new WorkerCommand.Tick(T0 + Timing.FailoverGrace))),
        ("offline", CreateAssignedWorker().AfterCommands(new WorkerCommand.ChannelAlive("c1", 3, T0.AddSeconds(44)), new WorkerCommand.Tick(T0 + Timing.OfflineTimeout))),
        ("draining, empty", CreateConnectedWorker().AfterCommands(new WorkerCommand.Drain("maintenance", T0))),
        ("draining", CreateAssignedWorker().AfterCommands(new WorkerCommand.Drain("maintenance", T0))),
    ];
}
