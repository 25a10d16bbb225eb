using Cavra.Actors.Accounts;
using Cavra.Actors.Application.Accounts;
using Cavra.Actors.Application.Clock;
using Cavra.Actors.Application.Operations;
using Cavra.Actors.Application.Sessions;
using Cavra.Actors.Domain.Schedules;
using Cavra.Actors.Domain.Workers;
using Cavra.Actors.Grains.Approvals;
using Cavra.Actors.Grains.Dispatch;
using Cavra.Actors.Grains.Operations;
using Cavra.Actors.Grains.Sessions;
using Cavra.Actors.Grains.Targets;
using Cavra.Actors.Grains.Workers;
using Cavra.Actors.Identity;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Schedules;
using Cavra.Actors.Sessions;
using Cavra.Actors.Simulation;
using Cavra.Actors.Testing.Postgres;
using Cavra.Actors.Wire;
using Microsoft.Extensions.DependencyInjection;
using static Cavra.Actors.Domain.Tests.Sessions.SessionTestData;

namespace Cavra.Actors.Grains.Schedules;

/// <summary>Hosts the schedule and session grains on the real database, with a manual clock and a scripted runbook catalog.</summary>
internal sealed class ScheduleTestHost : DatabaseSiloFixture
{
    public static readonly Actor Otto = new() { Subject = "otto", Tenant = Demo, Roles = ["operator"] };

    // Idempotency keys expire after one day of database time, so the test clock must start today.
    private ScheduleTestHost(TestStorage storage)
        : base(storage, new(new DateTimeOffset(DateTime.UtcNow.Date, TimeSpan.Zero))) => Store = new(storage.Stores.Schedules);

    public CrashingScheduleStore Store { get; }

    public CatalogPlanScript Plans { get; } = new();

    public FakeScheduleOwnerValidator Owners { get; } = new();

    /// <summary>How far the wall clock is from the clock of timers and reminders.</summary>
    public TimeSpan WallClockOffset { get; set; }

    private bool IsTrial { get; init; }

    public static Task<ScheduleTestHost> StartAsync(bool isTrial = false) =>
        CreateAndStartAsync(storage => new ScheduleTestHost(storage) { IsTrial = isTrial });

    public ISchedule GetScheduleGrain(string name = "nightly") => Grains.GetGrain<ISchedule>(ScheduleGrainKey.Create(Demo, name));

    /// <summary>Saves a schedule that runs at the start of every hour.</summary>
    public async Task<Schedule> SaveHourlyScheduleAsync(Func<Schedule, Schedule>? change = null, string name = "nightly")
    {
        var schedule = new Schedule { Name = name, RunbookId = "rb-x", TicketId = "SCHEDULE-" + name, Cron = "0 * * * *" };
        var reply = await GetScheduleGrain(name).SaveScheduleAsync(Otto, change?.Invoke(schedule) ?? schedule, null, null);
        reply.Refusal.ShouldBeNull();
        return reply.Schedule!;
    }

    /// <summary>
    /// Advances time until the schedule's history has at least <paramref name="count"/> entries, and returns them oldest first.
    /// </summary>
    public async Task<ImmutableArray<ScheduleRun>> WaitForHistoryAsync(int count, string name = "nightly")
    {
        using var timeoutSource = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        while (!await HasHistoryEntriesAsync(count, name))
        {
            if (timeoutSource.IsCancellationRequested) throw new TimeoutException($"{name} has no {count} lines");
            await AdvanceClockIfIdleAsync();
        }

        return [.. (await Stores.Schedules.GetHistoryAsync(Demo, name, CancellationToken.None))!.Value.Reverse()];
    }

    /// <summary>Returns whether the history has at least <paramref name="count"/> entries and the tick that wrote them has finished.</summary>
    public async Task<bool> HasHistoryEntriesAsync(int count, string name) =>
        await Stores.Schedules.LoadScheduleAsync(Demo, name) is { StartingOccurrence: null } stored
        && stored.History.Length >= count
        && await Reminders.ReadDueRowsAsync(Time.GetUtcNow(), 1) is [];

    /// <summary>Advances the clock by one second, unless a reminder is still being processed. The database responds in real time.</summary>
    public async Task AdvanceClockIfIdleAsync()
    {
        // Advancing by zero still fires timers that are already overdue.
        Time.Advance(await Reminders.ReadDueRowsAsync(Time.GetUtcNow(), 1) is [] ? TimeSpan.FromSeconds(1) : TimeSpan.Zero);
        await Task.Yield();
    }

    public async Task<ImmutableArray<SessionView>> ListSessionsAsync(string ticket = "SCHEDULE-nightly") =>
        (await Stores.Sessions.ListSessionsAsync(Demo, new() { TicketId = ticket }, CancellationToken.None)).Items;

    public Task CancelStartedSessionAsync(ScheduleRun run) =>
        Grains.GetGrain<IExecutionSession>(run.SessionId!.Value.Value).ExecuteCommandAsync(new CancelSession("test") { Actor = Otto });

    public Task<StoredSchedule?> LoadStoredScheduleAsync(string name = "nightly") => Stores.Schedules.LoadScheduleAsync(Demo, name);

    public async Task<ImmutableArray<string>> ListAuditEntriesAsync() =>
        [.. (await Stores.Audit.ListEntriesAsync(Demo, 200, null, CancellationToken.None)).Items.Select(a => $"{a.Actor} {a.Action} {a.Outcome}").Reverse()];

    protected override void AddServices(IServiceCollection services)
    {
        services.AddSingleton(new WallClock(new ShiftedClock(this))).AddSafeguardStandIns();
        services.AddSingleton<IScheduleStore>(Store).AddSingleton<IScheduleOwnerValidator>(Owners);
        services.AddSingleton(Stores.Journal).AddSingleton(Stores.Targets).AddSingleton(Stores.Audit).AddSingleton(Stores.Workers);
        services
            .AddSingleton(Stores.Approvals)
            .AddSingleton(Stores.FeatureFlags)
            .AddSingleton(Stores.Idempotency)
            .AddSingleton(Stores.SessionIds);
        services.AddSingleton(Options).AddSingleton(new WorkerTimingOptions()).AddSingleton(new FeatureFlagDefaults()).AddSingleton(Plans);
        services.AddTransient<SessionStarter>().AddSingleton<ServiceAccountAuthorizer>().AddSingleton<IAccountDirectory, ThrowingAccountDirectory>();
        services.AddSingleton<IAccountStore>(Stores.Accounts);
        if (IsTrial) services.AddSingleton<TrialMode>();
    }

    protected override void AddGrains(VirtualSiloOptions options) => options
        .AddGrain<ScheduleGrain>()
        .AddGrain<CatalogStandIn>()
        .AddGrain<ExecutionSession>()
        .AddGrain<DispatchGrain>()
        .AddGrain<WorkerDirectoryGrain>()
        .AddGrain<ApprovalTaskGrain>()
        .AddGrain<TargetLocksGrain>()
        .AddGrain<FeatureFlagsGrain>();

    private sealed class ShiftedClock(ScheduleTestHost host) : TimeProvider
    {
        public override DateTimeOffset GetUtcNow() => host.Time.GetUtcNow() + host.WallClockOffset;
    }
}

/// <summary>Controls the catalog stand-in's response and records its last request.</summary>
internal sealed class CatalogPlanScript
{
    public Refusal? Refusal { get; set; }

    public PlanRequest? LastRequest { get; set; }
}

/// <summary>An owner validator that denies the one owner chosen by the test.</summary>
internal sealed class FakeScheduleOwnerValidator : IScheduleOwnerValidator
{
    public string? DeniedOwner { get; set; }

    public Task<string?> GetDenialReasonAsync(TenantId tenant, string owner) =>
        Task.FromResult(owner == DeniedOwner ? $"its owner {owner} no longer has the role operator" : null);
}

/// <summary>Throws on every call. A schedule is not a service account, so the directory must never be queried.</summary>
internal sealed class ThrowingAccountDirectory : IAccountDirectory
{
    public long Version => throw new NotSupportedException();

    public IReadOnlyDictionary<string, ServiceAccount> GetItems(TenantId tenant) => throw new NotSupportedException();

    public AgentStop? GetAiAgentStop(TenantId tenant) => throw new NotSupportedException();

    public TokenHolder? FindCachedByTokenHash(string hash) => throw new NotSupportedException();

    public ValueTask<TokenHolder?> FindByTokenHashAsync(string hash, CancellationToken cancellationToken) => throw new NotSupportedException();

    public void RecordTokenUse(TokenHolder holder) => throw new NotSupportedException();

    public IDisposable SubscribeToChanges(Action onChanged) => throw new NotSupportedException();

    public Task RefreshAsync(CancellationToken cancellationToken) => throw new NotSupportedException();
}

internal sealed class CatalogStandIn(CatalogPlanScript script) : Grain, IRunbookCatalog, ISessionPlanner
{
    public Task<PlanReply> PlanSessionAsync(PlanRequest request, CancellationToken cancellationToken = default)
    {
        script.LastRequest = request;
        return Task.FromResult(script.Refusal is { } refusal ? new PlanReply { Problems = [refusal] } : new PlanReply { Plan = Steps(1) });
    }

    public Task<ImmutableArray<RunbookSummary>> ListRunbooksAsync() => throw new NotSupportedException();

    public Task<ImmutableArray<RunbookSummary>> SearchRunbooksAsync(RunbookQuery query) => throw new NotSupportedException();

    public Task<RunbookLifeReply> ChangeLifecycleAsync(ChangeRunbookLife command) => throw new NotSupportedException();

    public Task<RunbookRetirement?> GetRetirementAsync(string runbookId) => Task.FromResult<RunbookRetirement?>(null);

    public Task<RunbookDocument?> GetRunbookAsync(string runbookId, int? version) => throw new NotSupportedException();

    public Task<TakenRunbooks> ImportCommitAsync(TakeRunbooks command) => throw new NotSupportedException();

    public Task<PutRunbookReply> SaveRunbookAsync(PutRunbook command) => throw new NotSupportedException();

    public Task<ImmutableArray<RunbookProblem>> ValidateRunbookAsync(string text, string contentType) => throw new NotSupportedException();

    public Task<RunbookCheck> AnalyzeRunbookAsync(string text, string contentType) => throw new NotSupportedException();
}
