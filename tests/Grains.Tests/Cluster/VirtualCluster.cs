using Cavra.Actors.Application.Operations;
using Cavra.Actors.Dispatch;
using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Domain.Sessions;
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
using Cavra.Actors.Testing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;
using static Cavra.Actors.Grains.Sessions.SessionGiven;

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
        (Time, _executor, Options) = (time, executor, options ?? SessionGiven.Options);
        _services = Build();
    }

    public ManualTimeProvider Time { get; }
    public SessionOptions Options { get; }
    public MemoryJournal Journal { get; } = new();
    public MemoryStores Stores { get; } = new();
    public MemoryTargets Targets { get; } = new();
    public VirtualSilo Host => _services.GetRequiredService<VirtualSilo>();
    public IReadOnlyList<VirtualWorker> Workers => _workers;

    /// <summary>Runs a scenario to completion on a new cluster.</summary>
    public static void Play(Func<VirtualCluster, Task> scenario, int seed = 1, SessionOptions? options = null)
    {
        var time = new ManualTimeProvider(T0);
        var executor = new SeededTurnExecutor(seed, time);
        var cluster = new VirtualCluster(time, executor, options);
        executor.Run(async () =>
        {
            await cluster.Host.StartAsync();
            await scenario(cluster);
        });
        cluster.Host.Crash();
    }

    /// <summary>Kills the silo and starts a new one. The stores keep their data, and the workers reconnect.</summary>
    public async Task Crash()
    {
        Host.Crash();
        _services = Build();
        await Host.StartAsync();
        foreach (var worker in _workers) await worker.Reconnect();
        foreach (var session in Journal.Commits.Select(c => c.Session.Value).Distinct()) await Session(session).RequestReconcileAsync();
    }

    /// <summary>Schedules work outside the silo, so that a silo crash does not stop it.</summary>
    public void Outside(Action work) => _executor.Post(_ => work(), null);

    public IExecutionSession Session(long number = 1) => Host.GetGrain<IExecutionSession>(number);

    public async Task<VirtualWorker> Worker(string id = "worker-a", int room = 4, params string[] capabilities)
    {
        var worker = new VirtualWorker(this, new(id), room, capabilities.Length == 0 ? ["shell"] : [.. capabilities]);
        _workers.Add(worker);
        await worker.Connect();
        return worker;
    }

    public async Task<SessionReply> Start(SessionPlan plan, long number = 1) =>
        await Session(number)
            .ExecuteCommandAsync(
                new CreateSession
                {
                    Actor = Operator,
                    TicketId = $"INC-{number}",
                    Plan = plan with { Digest = $"plan-{number}" },
                }
            );

    public Task<SessionReply> Ask(SessionCommand command, long number = 1) => Session(number).ExecuteCommandAsync(command);

    public Task<SessionReply> Vote(int step, bool approved = true, long number = 1, Actor? by = null) =>
        Ask(new DecideStep { Actor = by ?? Approver, StepNumber = step, Approved = approved }, number);

    public Task<SessionReply> Directive(DirectiveKind directive, long number = 1) =>
        Ask(new GiveDirective(directive, "test") { Actor = Operator }, number);

    public Task<SessionReply> Cancel(long number = 1) => Ask(new CancelSession("test") { Actor = Operator }, number);

    public Task Pass(TimeSpan time) => Task.Delay(time, Time);

    public Task Pass(double seconds) => Pass(TimeSpan.FromSeconds(seconds));

    public async Task<SessionView> View(long number = 1) => (await Session(number).GetViewAsync())!;

    public async Task<WhyView> Why(long number = 1) => (await Session(number).ExplainWaitAsync())!;

    /// <summary>Advances virtual time until the session is in one of the states. Times out after one virtual hour.</summary>
    public async Task<SessionView> Until(long number, params SessionState[] states)
    {
        for (var waited = 0; waited < 36_000; waited++)
        {
            if (await Session(number).GetViewAsync() is { } view && states.Contains(view.State)) return view;
            await Pass(0.1);
        }

        throw new TimeoutException(
            $"session {number} is {(await View(number)).State}, not {string.Join(" or ", states)}: {string.Join(", ", Events(number).Select(e => $"{(e.CreatedAt - T0).TotalSeconds:0.0} {e.EventType}{(e.EventType is "worker.lost" or "execution.step.failed" ? e.Payload : "")}"))}"
        );
    }

    public Task<SessionView> Until(params SessionState[] states) => Until(1, states);

    /// <summary>Advances virtual time until the condition is true. Times out after one virtual hour.</summary>
    public async Task Until(Func<bool> holds, string what)
    {
        for (var waited = 0; !holds(); waited++)
        {
            if (waited > 360_000) throw new TimeoutException(what);
            await Pass(0.01);
        }
    }

    public IReadOnlyList<StoredEvent> Events(long number = 1) => Journal.Events(new(number));

    public IEnumerable<string> Names(long number = 1) => Events(number).Select(e => e.EventType);

    /// <summary>Returns the time at which the nth event of a type was written, counting from 1.</summary>
    public DateTimeOffset When(string type, long number = 1, int nth = 1) =>
        Events(number).Where(e => e.EventType == type).ElementAt(nth - 1).CreatedAt;

    private ServiceProvider Build()
    {
        var services = new ServiceCollection();
        services.AddSingleton(typeof(Microsoft.Extensions.Logging.ILogger<>), typeof(NullLogger<>));
        services.AddSingleton<TimeProvider>(Time);
        services.AddSingleton<ITurnExecutor>(_executor);
        services.AddSingleton<IReminderStore>(new MemoryReminders());
        services.AddSingleton<ISessionJournal>(Journal);
        services.AddSingleton<ITargetStore>(Targets);
        services.AddSingleton<IAuditLog>(Journal);
        services.AddSingleton<IWorkerStore>(new WorkerRows(Stores, Journal));
        services.AddSingleton<IApprovalStore>(Stores);
        services.AddSingleton<IFeatureFlagStore>(Stores);
        services.AddSingleton<IRecoveryReader>(Stores);
        services.AddSingleton(Options);
        services.AddSingleton(new WorkerTimingOptions());
        services.AddSingleton(new FeatureFlagDefaults());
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
internal sealed class WorkerRows(IWorkerStore rows, MemoryJournal journal) : IWorkerStore
{
    public Task<WorkerRecord?> LoadWorkerAsync(WorkerId id) => rows.LoadWorkerAsync(id);

    public Task<IReadOnlyList<WorkerRecord>> ListWorkersAsync() => rows.ListWorkersAsync();

    public Task<IReadOnlyList<OpenAssignment>> ListOpenAssignmentsAsync(WorkerId id) =>
        Task.FromResult<IReadOnlyList<OpenAssignment>>([
            .. journal
                .Commits.SelectMany(c => c.Assignments.Select(a => (Commit: c, Row: a)))
                .GroupBy(a => a.Row.AssignmentId)
                .Select(g => g.Last())
                .Where(a => a.Row.WorkerId == id && a.Row.Status is not ("released" or "failed"))
                .Select(a => new OpenAssignment(a.Row.AssignmentId, a.Commit.Session, a.Commit.Tenant)),
        ]);

    public ValueTask<AppendOutcome> SaveWorkerAsync(WorkerRecord record, IReadOnlyList<AuditEntry> audit) => rows.SaveWorkerAsync(record, audit);
}
