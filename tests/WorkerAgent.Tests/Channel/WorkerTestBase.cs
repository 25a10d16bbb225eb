using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Sessions;
using Cavra.Actors.Testing.Facts;
using Cavra.Actors.WorkerAgent.Assignments;
using Cavra.Actors.WorkerAgent.Channel;
using Cavra.Actors.WorkerAgent.Hosting;
using Microsoft.Extensions.Logging.Abstractions;

namespace Cavra.Actors.WorkerAgent.Tests.Channel;

/// <summary>
/// Base class for tests that run a worker with real sandboxes and its own data folder, against an orchestrator client that the test
/// chooses.
/// </summary>
public abstract class WorkerTestBase : IAsyncLifetime
{
    internal string Folder { get; } = Directory.CreateTempSubdirectory("cavra-agent-").FullName;

    internal OrchestratorStandIn Orchestrator { get; private set; } = new();

    internal WorkerRuntime? Worker { get; private set; }

    internal static WorkerStepPolicyEvaluator Policy => new(PolicyDataProvider.Open(null, TimeProvider.System));

    /// <summary>Overrides the worker's clock. If null, the worker uses the system clock.</summary>
    internal SteppedTimestampProvider? Clock { get; set; }

    /// <summary>Overrides how the worker recomputes step digests. If null, the worker uses the default calculator.</summary>
    internal IStepDigestCalculator? DigestCalculator { get; set; }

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
        await StopWorkerAsync();
        Directory.Delete(Folder, recursive: true);
    }

    internal async Task<InMemoryOrchestratorClient> StartWorkerAsync(Func<WorkerAgentOptions, WorkerAgentOptions>? configure = null)
    {
        var server = new InMemoryOrchestratorClient(Orchestrator);
        await StartWorkerAsync(server, configure);
        return server;
    }

    internal async Task StartWorkerAsync(IOrchestratorClient server, Func<WorkerAgentOptions, WorkerAgentOptions>? configure = null)
    {
        TestPrerequisites.RequireSandbox();
        Worker = await WorkerRuntime.StartAsync(
            configure is null ? Options : configure(Options),
            server,
            Policy,
            Clock ?? TimeProvider.System,
            NullLoggerFactory.Instance,
            DigestCalculator
        );
        await Orchestrator.WaitForConnectionAsync();
    }

    /// <summary>Stops the worker immediately. Unlike a real crash, this also kills the step processes.</summary>
    internal async Task StopWorkerAsync()
    {
        if (Worker is { } worker)
            await worker.DisposeAsync().AsTask().WaitAsync(OrchestratorStandIn.WaitTimeout);
        Worker = null;
    }

    /// <summary>Starts a new orchestrator stand-in and a new worker on the same data folder.</summary>
    internal async Task RestartWorkerAsync()
    {
        await StopWorkerAsync();
        Orchestrator = new OrchestratorStandIn();
        await StartWorkerAsync();
    }

    internal string GetWorkFolder(int sessionId) => Path.Combine(Folder, "data", "work", $"asg-{sessionId}-1");

    /// <summary>Waits until a new heartbeat reports the given number of sessions.</summary>
    protected async Task WaitForLoadAsync(int load)
    {
        using var timeout = new CancellationTokenSource(OrchestratorStandIn.WaitTimeout);
        while (Orchestrator.Heartbeats.Reader.TryRead(out _))
        {
            // Discard heartbeats that were sent before this call.
        }

        while ((await Orchestrator.Heartbeats.Reader.ReadAsync(timeout.Token)).CurrentLoad != load)
        {
            // Keep reading until the load matches.
        }
    }
}
