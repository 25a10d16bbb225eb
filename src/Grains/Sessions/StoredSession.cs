using Cavra.Actors.Application.Credentials;
using Cavra.Actors.Application.Runbooks;
using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Domain.Sessions.Views;
using Cavra.Actors.Grains.Sessions.Telemetry;
using Cavra.Actors.Grants;
using Cavra.Actors.Identity;
using Cavra.Actors.Policy.Folders;
using Cavra.Actors.Queries;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;
using Cavra.Actors.Workers;

namespace Cavra.Actors.Grains.Sessions;

/// <summary>The in-memory copy of a stored session. It is reloaded when stale and changes only through commits.</summary>
internal sealed partial class StoredSession(
    SessionContext context,
    ISessionJournal journal,
    ISessionStoreListener listener,
    SessionTelemetry? telemetry,
    bool hasSecondEvaluator,
    ShellStateProtector protector,
    IStepCheckSource stepChecks,
    IGrantStore grants,
    FolderIndexLoader? folders,
    IWorkerStore workers
)
{
    // A read that only an older grant covers asks for approval.
    private const int MaxGrantsPerHolder = 200;

    private static readonly TimeSpan MaxClockSkew = TimeSpan.FromMinutes(1);
    private ImmutableArray<byte> _lastHash;
    private Task<bool>? _loading;
    private IReadOnlyDictionary<string, FolderIndex>? _folders;

    /// <summary>True until this activation first accesses the store.</summary>
    private bool _isFirstAccess = true;

    /// <summary>Encrypts the session's shell state.</summary>
    public ShellStateProtector Protector => protector;

    /// <summary>The session, or null if it does not exist.</summary>
    public Session? Current { get; private set; }

    /// <summary>
    /// Whether the in-memory state may differ from the store, as it can after a failed load or an append with an unknown outcome.
    /// </summary>
    public bool IsStale { get; private set; } = true;

    /// <summary>
    /// Skips the initial load because the session is about to be created. If the session already exists, the append conflicts.
    /// </summary>
    public void SkipInitialLoad()
    {
        if (_isFirstAccess && _loading is null) IsStale = _isFirstAccess = false;
    }

    /// <summary>Loads the folders of a session that is about to be created. Returns false if the store cannot be read.</summary>
    public async ValueTask<bool> TryLoadFoldersAsync(CreateSession command)
    {
        try
        {
            if (Current is null) await LoadFoldersAsync(command.Actor.Tenant, command.Plan);
            return true;
        }
        catch (StoreUnavailableException e)
        {
            SessionLog.LogLoadFailed(context.Log, e, context.Id);
            return false;
        }
    }

    /// <summary>Loads the session if the in-memory state is stale. Returns false if the store cannot be read.</summary>
    /// <param name="loadHistory">An optional loader to use instead of the journal.</param>
    public ValueTask<bool> TryEnsureLoadedAsync(Func<Task<SessionHistory>>? loadHistory = null)
    {
        if (!IsStale) return new(true);
        if (_loading is { } pending)
            return new(pending);
        var loading = LoadFromJournalAsync(loadHistory);
        if (!loading.IsCompleted) _loading = loading;
        return new(loading);
    }

    /// <summary>
    /// Reads the last sequence number and reloads the session only if it is stale or another activation has written. Returns false if the
    /// store cannot be read.
    /// </summary>
    public async ValueTask<bool> TryReloadIfChangedAsync()
    {
        if (!IsStale)
        {
            try
            {
                if (await journal.GetLastSequenceAsync(context.Id) != (Current?.LastSeq ?? 0)) IsStale = true;
            }
            catch (StoreUnavailableException e)
            {
                SessionLog.LogLoadFailed(context.Log, e, context.Id);
                return false;
            }
        }

        return await TryEnsureLoadedAsync();
    }

    /// <summary>Reloads the session if it has changed, and checks its worker's format again. Returns false if the store cannot be read.</summary>
    public async ValueTask<bool> TryReloadWithWorkerAsync()
    {
        if (!await TryReloadIfChangedAsync()) return false;
        if (Current is not { Ended: false } session) return true;
        try
        {
            var isOutdated = await IsWorkerOutdatedAsync(session);
            Current = MarkWorker(Current, isOutdated);
            return true;
        }
        catch (StoreUnavailableException e)
        {
            SessionLog.LogLoadFailed(context.Log, e, context.Id);
            return false;
        }
    }

    /// <summary>Returns the session as it is stored. It leaves the in-memory copy alone, so it is safe while another turn commits.</summary>
    /// <exception cref="StoreUnavailableException">The store cannot be read.</exception>
    public async Task<Session?> ReadLatestAsync()
    {
        var known = Current;
        var storedSeq = await journal.GetLastSequenceAsync(context.Id);
        if (storedSeq == (known?.LastSeq ?? 0)) return known;

        // The other turn has usually got its commit's result by now.
        if (storedSeq == Current?.LastSeq) return Current;
        return await journal.LoadHistoryAsync(context.Id) is { } history ? SessionHistoryFold.ReplayEvents(history) : null;
    }

    /// <summary>Creates the context for a decision at the current time.</summary>
    /// <param name="tenant">The tenant to use if the session does not exist yet.</param>
    public DecisionContext CreateDecisionContext(string subject, TenantId? tenant = null)
    {
        tenant = Current?.Tenant ?? tenant;
        var now = TruncateToMilliseconds(ClampToLastEventTime(context.UtcNow));
        var decisionContext = new DecisionContext(context.Id, now, subject, context.Options, Policy: null)
        {
            Folders = _folders,
            HasExternalPolicy = hasSecondEvaluator,
            WallClockTime = context.WallClockNow,
        };
        return tenant is null ? decisionContext : stepChecks.AddToContext(decisionContext, tenant.Value);
    }

    /// <summary>
    /// Adds the requester's grants if one could approve the run. They are never cached, so that a revocation applies on every server at once.
    /// Returns null if they cannot be read.
    /// </summary>
    public async ValueTask<DecisionContext?> TryAddGrantsAsync(DecisionContext decisionContext)
    {
        if (Current is not { Ended: false } session) return decisionContext;
        GrantFilter? filter = session switch
        {
            { Origin.Window: not null } => new() { SessionId = session.Id },
            { Plan.GrantMatch: { } match } => new() { GrantId = match.GrantId },
            _ when session.Plan.GrantScope is not null || GrantRules.HasGrantedPreview(session) =>
                new() { Holder = session.Plan.GrantScope?.Holder ?? session.RequestedBy, OpenAt = decisionContext.Now },
            _ => null,
        };
        if (filter is null) return decisionContext;
        try
        {
            var page = await grants.ListAsync(session.Tenant, filter, MaxGrantsPerHolder, null, CancellationToken.None);
            return decisionContext with { Grants = page.Items };
        }
        catch (StoreUnavailableException)
        {
            return null;
        }
    }

    /// <summary>Refuses to start a step whose grant ended while the step was waiting on its worker.</summary>
    public async ValueTask<Refusal?> RefuseIfGrantEndedAsync()
    {
        if (Current is not { Run: { Started: false, Key.IsRollback: false } attempt } session) return null;
        if (!GrantRules.CanLoseApproval(session, attempt.Key.Step)) return null;
        if (WindowRules.IsStartingLate(session, context.UtcNow))
            return Refusal.Create(ApiError.ApprovalExpired, "The run's start window closed before the step started.");
        if (await TryAddGrantsAsync(CreateDecisionContext("system")) is not { } current) return SessionCommandHandler.StoreUnavailableRefusal;
        return GrantRules.HasLostGrant(session, attempt.Key.Step, current) ? Refusal.Create(ApiError.ApprovalExpired, GrantRules.Ended.Reason) : null;
    }

    /// <summary>
    /// Returns a time that is not earlier than the last event, which a server with a slightly fast clock may have stamped. A lead beyond
    /// <see cref="MaxClockSkew"/> is ignored, because deadlines based on a wrong clock would not be reached.
    /// </summary>
    private DateTimeOffset ClampToLastEventTime(DateTimeOffset now) =>
        Current is { } session && session.LastAt > now && session.LastAt - now < MaxClockSkew ? session.LastAt : now;

    private static DateTimeOffset TruncateToMilliseconds(DateTimeOffset timestamp) =>
        new(timestamp.UtcTicks - (timestamp.UtcTicks % TimeSpan.TicksPerMillisecond), TimeSpan.Zero);

    // The dispatcher assigns no outdated worker, so only an upgrade can make the assigned one outdated.
    private async Task<bool> IsWorkerOutdatedAsync(Session session) =>
        session.Placement.Worker is { } id && await workers.LoadWorkerAsync(id) is { } worker
        && WorkerFormat.FindMismatch(worker.Registration.Labels) is not null;

    private static Session MarkWorker(Session session, bool isOutdated) =>
        session.Placement.IsOutdated == isOutdated ? session : session with { Placement = session.Placement with { IsOutdated = isOutdated } };

    /// <summary>The check before each step analyzes the scripts in the plan's folders.</summary>
    private async Task LoadFoldersAsync(TenantId tenant, SessionPlan plan) =>
        _folders = folders is null ? null : await folders.LoadAsync(tenant, plan, CancellationToken.None);

    // Reads can interleave with a turn, so all callers share a single load. Otherwise a slow load could overwrite newer state.
    private async Task<bool> LoadFromJournalAsync(Func<Task<SessionHistory>>? loadHistory)
    {
        try
        {
            var history = loadHistory is null ? await journal.LoadHistoryAsync(context.Id) : await loadHistory();
            var loaded = history is null ? null : SessionHistoryFold.ReplayEvents(history);
            if (loaded is { Ended: false }) await LoadFoldersAsync(loaded.Tenant, loaded.Plan);
            Current = loaded is { Ended: false } ? MarkWorker(loaded, await IsWorkerOutdatedAsync(loaded)) : loaded;
            if (Current is { Ended: false }) Current = DeadlineCorrector.Correct(Current, context.UtcNow, context.Options);
            _lastHash = history is null ? default : history.Events[^1].Hash;
            var restoreId = Current is { Ended: false } && history!.RestoreId != Current.RestoreId ? history.RestoreId : null;
            IsStale = restoreId is not null;
            var isFirstLoad = _isFirstAccess;
            _isFirstAccess = false;
            listener.OnLoaded(isFirstLoad);

            // No turn may act on a state that lacks commits, so the session stays stale until it has recorded that.
            if (restoreId is not null)
                IsStale = !await TryCommitDecisionAsync(SessionMachine.ReconcileLostCommits(Current!, restoreId, CreateDecisionContext("system")));
            return !IsStale;
        }
        catch (StoreUnavailableException e)
        {
            SessionLog.LogLoadFailed(context.Log, e, context.Id);
            listener.OnLoadFailed();
            return false;
        }
        finally
        {
            _loading = null;
        }
    }
}
