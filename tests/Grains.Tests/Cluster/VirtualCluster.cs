using Cavra.Actors.Application.Operations;
using Cavra.Actors.Dispatch;
using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Domain.Sessions;
using Cavra.Actors.Domain.Tests.Sessions;
using Cavra.Actors.Domain.Workers;
using Cavra.Actors.Grains.Approvals;
using Cavra.Actors.Grains.Dispatch;
using Cavra.Actors.Grains.Hosting;
using Cavra.Actors.Grains.Sessions;
using Cavra.Actors.Grains.Targets;
using Cavra.Actors.Grains.Workers;
using Cavra.Actors.Identity;
using Cavra.Actors.Journal;
using Cavra.Actors.Queries;
using Cavra.Actors.Sessions;
using Cavra.Actors.Simulation;
using Cavra.Actors.Testing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;
using static Cavra.Actors.Domain.Tests.Sessions.SessionTestData;

namespace Cavra.Actors.Grains.Cluster;

/// <summary>
/// Runs the real grains in a virtual silo, with virtual time, scripted workers and in-memory stores. Tests are deterministic, and long
/// waits take almost no real time.
/// </summary>
internal sealed class VirtualCluster
{
    public static readonly Actor Approver = new() { Subject = "anna", Tenant = Demo, Roles = ["approver"] };
    public static readonly Actor Approver2 = new() { Subject = "abel", Tenant = Demo, Roles = ["approver"] };

    private readonly SeededTurnExecutor _executor;
    private readonly List<VirtualWorker> _workers = [];
    private ServiceProvider _services;

    private VirtualCluster(ManualTimeProvider time, SeededTurnExecutor executor, SessionOptions? options)
    {
        (Time, _executor, Options) = (time, executor, options ?? SessionTestData.Options);
        _services = BuildServices();
    }

    public ManualTimeProvider Time { get; }
    public SessionOptions Options { get; }
    public InMemorySessionJournal Journal { get; } = new();
    public InMemoryGrainStores Stores { get; } = new();
    public InMemoryTargetStore Targets { get; } = new();
    public VirtualSilo Host => _services.GetRequiredService<VirtualSilo>();
    public IReadOnlyList<VirtualWorker> Workers => _workers;

    /// <summary>Runs a scenario to completion on a new cluster.</summary>
    public static void RunScenario(Func<VirtualCluster, Task> scenario, int seed = 1, SessionOptions? options = null)
    {
        var time = new ManualTimeProvider(T0);
        var executor = new SeededTurnExecutor(seed, time);
        var cluster = new VirtualCluster(time, executor, options);
        executor.RunToCompletion(async () =>
        {
            await cluster.Host.StartAsync();
            await scenario(cluster);
        });
        cluster.Host.Crash();
    }

    /// <summary>Kills the silo and starts a new one. The stores keep their data, and the workers reconnect.</summary>
    public async Task CrashAndRestartAsync()
    {
        Host.Crash();
        _services = BuildServices();
        await Host.StartAsync();
        foreach (var worker in _workers) await worker.ReconnectAsync();
        foreach (var session in Journal.Commits.Select(c => c.Session.Value).Distinct()) await GetSession(session).RequestReconcileAsync();
    }

    /// <summary>Schedules work outside the silo, so that a silo crash does not stop it.</summary>
    public void RunOutsideSilo(Action work) => _executor.Post(_ => work(), null);

    public IExecutionSession GetSession(long number = 1) => Host.GetGrain<IExecutionSession>(number);

    public async Task<VirtualWorker> ConnectWorkerAsync(string id = "worker-a", int maxConcurrency = 4, params string[] capabilities)
    {
        var worker = new VirtualWorker(this, new(id), maxConcurrency, capabilities.Length == 0 ? ["shell"] : [.. capabilities]);
        _workers.Add(worker);
        await worker.StartAndConnectAsync();
        return worker;
    }

    public async Task<SessionReply> StartSessionAsync(SessionPlan plan, long number = 1) =>
        await GetSession(number)
            .ExecuteCommandAsync(
                new CreateSession
                {
                    Actor = Operator,
                    TicketId = $"INC-{number}",
                    Plan = plan with { Digest = $"plan-{number}" },
                }
            );

    public Task<SessionReply> ExecuteCommandAsync(SessionCommand command, long number = 1) => GetSession(number).ExecuteCommandAsync(command);

    public Task<SessionReply> VoteOnStepAsync(int step, bool approved = true, long number = 1, Actor? voter = null) =>
        ExecuteCommandAsync(new DecideStep { Actor = voter ?? Approver, StepNumber = step, Approved = approved }, number);

    public Task<SessionReply> SendDirectiveAsync(DirectiveKind directive, long number = 1) =>
        ExecuteCommandAsync(new GiveDirective(directive, "test") { Actor = Operator }, number);

    public Task<SessionReply> CancelSessionAsOperatorAsync(long number = 1) => ExecuteCommandAsync(new CancelSession("test") { Actor = Operator }, number);

    public Task AdvanceTimeAsync(TimeSpan duration) => Task.Delay(duration, Time);

    public Task AdvanceTimeAsync(double seconds) => AdvanceTimeAsync(TimeSpan.FromSeconds(seconds));

    public async Task<SessionView> GetViewAsync(long number = 1) => (await GetSession(number).GetViewAsync())!;

    public async Task<WhyView> ExplainWaitAsync(long number = 1) => (await GetSession(number).ExplainWaitAsync())!;

    /// <summary>Advances virtual time until the session is in one of the states. Times out after one virtual hour.</summary>
    public async Task<SessionView> WaitForStateAsync(long number, params SessionState[] states)
    {
        for (var waited = 0; waited < 36_000; waited++)
        {
            if (await GetSession(number).GetViewAsync() is { } view && states.Contains(view.State)) return view;
            await AdvanceTimeAsync(0.1);
        }

        throw new TimeoutException(
            $"session {number} is {(await GetViewAsync(number)).State}, not {string.Join(" or ", states)}: {string.Join(", ", GetEvents(number).Select(e => $"{(e.CreatedAt - T0).TotalSeconds:0.0} {e.EventType}{(e.EventType is "worker.lost" or "execution.step.failed" ? e.Payload : "")}"))}"
        );
    }

    public Task<SessionView> WaitForStateAsync(params SessionState[] states) => WaitForStateAsync(1, states);

    /// <summary>Advances virtual time until the condition is true. Times out after one virtual hour.</summary>
    public async Task WaitUntilAsync(Func<bool> condition, string description)
    {
        for (var waited = 0; !condition(); waited++)
        {
            if (waited > 360_000) throw new TimeoutException(description);
            await AdvanceTimeAsync(0.01);
        }
    }

    public IReadOnlyList<StoredEvent> GetEvents(long number = 1) => Journal.GetEvents(new(number));

    public IEnumerable<string> GetEventTypes(long number = 1) => GetEvents(number).Select(e => e.EventType);

    /// <summary>Returns the time at which the nth event of a type was written, counting from 1.</summary>
    public DateTimeOffset GetEventTime(string type, long number = 1, int nth = 1) =>
        GetEvents(number).Where(e => e.EventType == type).ElementAt(nth - 1).CreatedAt;

    private ServiceProvider BuildServices()
    {
        var services = new ServiceCollection();
        services.AddSingleton(typeof(Microsoft.Extensions.Logging.ILogger<>), typeof(NullLogger<>));
        services.AddSingleton<TimeProvider>(Time);
        services.AddSingleton<ITurnExecutor>(_executor);
        services.AddSingleton<IReminderStore>(new MemoryReminderStore());
        services.AddSingleton<ISessionJournal>(Journal);
        services.AddSingleton<ITargetStore>(Targets);
        services.AddSingleton<IAuditLog>(Journal);
        services.AddSingleton<IWorkerStore>(new JournalBackedWorkerStore(Stores, Journal));
        services.AddSingleton<IApprovalStore>(Stores);
        services.AddSingleton<IFeatureFlagStore>(Stores);
        services.AddSingleton<IRecoveryReader>(Stores);
        services.AddSingleton(Options);
        services.AddSingleton(new WorkerTimingOptions());
        services.AddSingleton(new FeatureFlagDefaults());
        services.AddSafeguardStandIns();
        services.AddVirtualSilo(options =>
        {
            options
                .AddGrain<ExecutionSession>()
                .AddGrain<AgentWorkerGrain>()
                .AddGrain<WorkerDirectoryGrain>()
                .AddGrain<DispatchGrain>()
                .AddGrain<ApprovalTaskGrain>()
                .AddGrain<TargetLocksGrain>();
        });
        return services.BuildServiceProvider();
    }
}

/// <summary>A worker store that derives open assignments from the session commits in the journal.</summary>
internal sealed class JournalBackedWorkerStore(IWorkerStore innerStore, InMemorySessionJournal journal) : IWorkerStore
{
    public Task<WorkerRecord?> LoadWorkerAsync(WorkerId id) => innerStore.LoadWorkerAsync(id);

    public Task<IReadOnlyList<WorkerRecord>> ListWorkersAsync() => innerStore.ListWorkersAsync();

    public Task<IReadOnlyList<OpenAssignment>> ListOpenAssignmentsAsync(WorkerId id) =>
        Task.FromResult<IReadOnlyList<OpenAssignment>>([
            .. journal
                .Commits.SelectMany(c => c.Assignments.Select(a => (Commit: c, Row: a)))
                .GroupBy(a => a.Row.AssignmentId)
                .Select(g => g.Last())
                .Where(a => a.Row.WorkerId == id && a.Row.Status is not ("released" or "failed"))
                .Select(a => new OpenAssignment(a.Row.AssignmentId, a.Commit.Session, a.Commit.Tenant)),
        ]);

    public ValueTask<AppendOutcome> SaveWorkerAsync(WorkerRecord record, IReadOnlyList<AuditEntry> audit) =>
        innerStore.SaveWorkerAsync(record, audit);
}
