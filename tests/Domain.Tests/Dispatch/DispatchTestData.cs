using Cavra.Actors.Dispatch;
using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;
using Cavra.Actors.Workers;

namespace Cavra.Actors.Domain.Tests.Dispatch;

/// <summary>Builds requests and workers for the dispatch tests.</summary>
internal static class DispatchTestData
{
    public static readonly DateTimeOffset T0 = new(2026, 1, 1, 0, 0, 0, TimeSpan.Zero);

    public static DispatchRequest CreateDispatchRequest(long session = 1, int fence = 1, params ImmutableArray<string> capabilities) => new()
    {
        Session = new(session),
        Tenant = new("demo"),
        Environment = TargetEnvironment.Dev,
        Requirements = new() { Capabilities = capabilities },
        SandboxProfile = "dev-flex",
        Assignment = AssignmentId.ForSession(new(session), fence),
        QueuedAt = T0.AddSeconds(session),
    };

    public static WorkerView CreateWorkerView(string id = "w1") => new()
    {
        WorkerId = new(id),
        State = WorkerState.Idle,
        Capabilities = ["shell"],
        Environments = [TargetEnvironment.Dev],
        NetworkSegment = "vpc-a",
        MaxConcurrency = 2,
        Transport = TransportChannel.Websocket,
        Sandbox = ["dev-flex"],
    };
}
