using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Assignments;
using Cavra.Actors.WorkerAgent.Channel;
using Cavra.Actors.WorkerAgent.Hosting;
using Microsoft.Extensions.Logging.Abstractions;

namespace Cavra.Actors.WorkerAgent.Tests.Channel;

/// <summary>A worker with real sandboxes and a data folder of its own, over whatever server a test gives it.</summary>
public abstract class AgentFixture : IAsyncLifetime
{
    internal string Folder { get; } = Directory.CreateTempSubdirectory("cavra-agent-").FullName;

    internal StandIn Orchestrator { get; private set; } = new();

    internal WorkerRuntime? Agent { get; private set; }

    internal static WorkerStepPolicyEvaluator Policy => new(PolicyDataProvider.Open(null, TimeProvider.System));

    /// <summary>The worker's clock.</summary>
    internal SteppedClock? Stepped { get; set; }

    /// <summary>How digests are computed again, where it is not as always.</summary>
    internal IStepDigestCalculator? Digests { get; set; }

    internal WorkerAgentOptions Options => new()
    {
        Name = "worker-1",
        DataFolder = Path.Combine(Folder, "data"),
        Capabilities = ["shell"],
        Environments = [TargetEnvironment.Dev],
        MacAssumed = true,
    };

    public virtual ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public virtual async ValueTask DisposeAsync()
    {
        await Stop();
        Directory.Delete(Folder, recursive: true);
    }

    internal async Task<InMemoryServer> Start(Func<WorkerAgentOptions, WorkerAgentOptions>? change = null)
    {
        var server = new InMemoryServer(Orchestrator);
        await Start(server, change);
        return server;
    }

    internal async Task Start(IOrchestratorClient server, Func<WorkerAgentOptions, WorkerAgentOptions>? change = null)
    {
        Agent = await WorkerRuntime.StartAsync(
            change is null ? Options : change(Options),
            server,
            Policy,
            Stepped ?? TimeProvider.System,
            NullLoggerFactory.Instance,
            Digests
        );
        await Orchestrator.Connected();
    }

    /// <summary>Stops the worker at once, as a crash would leave it but for the processes that it kills.</summary>
    internal async Task Stop()
    {
        if (Agent is { } agent)
            await agent.DisposeAsync().AsTask().WaitAsync(StandIn.Generous);
        Agent = null;
    }

    /// <summary>A new orchestrator and a new worker on the same data.</summary>
    internal async Task Restart()
    {
        await Stop();
        Orchestrator = new StandIn();
        await Start();
    }

    internal string WorkFolder(int session) => Path.Combine(Folder, "data", "work", $"asg-{session}-1");

    /// <summary>Waits until a heartbeat tells of so many sessions.</summary>
    protected async Task AwaitLoad(int load)
    {
        using var limit = new CancellationTokenSource(StandIn.Generous);
        while (Orchestrator.Heartbeats.Reader.TryRead(out _))
        {
            // From before what the test did.
        }

        while ((await Orchestrator.Heartbeats.Reader.ReadAsync(limit.Token)).CurrentLoad != load)
        {
            // Not yet.
        }
    }
}
