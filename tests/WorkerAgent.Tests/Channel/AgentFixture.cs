using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Assignments;
using Cavra.Actors.WorkerAgent.Channel;
using Cavra.Actors.WorkerAgent.Hosting;
using Microsoft.Extensions.Logging.Abstractions;

namespace Cavra.Actors.WorkerAgent.Tests.Channel;

/// <summary>
/// Base class for tests that run a worker with real sandboxes and its own data folder, against an orchestrator client that the test
/// chooses.
/// </summary>
public abstract class AgentFixture : IAsyncLifetime
{
    internal string Folder { get; } = Directory.CreateTempSubdirectory("cavra-agent-").FullName;

    internal StandIn Orchestrator { get; private set; } = new();

    internal WorkerRuntime? Agent { get; private set; }

    internal static WorkerStepPolicyEvaluator Policy => new(PolicyDataProvider.Open(null, TimeProvider.System));

    /// <summary>Overrides the worker's clock. If null, the worker uses the system clock.</summary>
    internal SteppedClock? Stepped { get; set; }

    /// <summary>Overrides how the worker recomputes step digests. If null, the worker uses the default calculator.</summary>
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

    /// <summary>Stops the worker immediately. Unlike a real crash, this also kills the step processes.</summary>
    internal async Task Stop()
    {
        if (Agent is { } agent)
            await agent.DisposeAsync().AsTask().WaitAsync(StandIn.Generous);
        Agent = null;
    }

    /// <summary>Starts a new orchestrator stand-in and a new worker on the same data folder.</summary>
    internal async Task Restart()
    {
        await Stop();
        Orchestrator = new StandIn();
        await Start();
    }

    internal string WorkFolder(int session) => Path.Combine(Folder, "data", "work", $"asg-{session}-1");

    /// <summary>Waits until a new heartbeat reports the given number of sessions.</summary>
    protected async Task AwaitLoad(int load)
    {
        using var limit = new CancellationTokenSource(StandIn.Generous);
        while (Orchestrator.Heartbeats.Reader.TryRead(out _))
        {
            // Discard heartbeats that were sent before this call.
        }

        while ((await Orchestrator.Heartbeats.Reader.ReadAsync(limit.Token)).CurrentLoad != load)
        {
            // Keep reading until the load matches.
        }
    }
}
