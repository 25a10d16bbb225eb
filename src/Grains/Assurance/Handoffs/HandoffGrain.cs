using Cavra.Actors.Application.Assurance;
using Cavra.Actors.Assurance;
using Cavra.Actors.Identity;
using Cavra.Actors.Journal;
using Cavra.Actors.Operations;
using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Queries;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.Grains.Assurance.Handoffs;

/// <summary>
/// Hosts one handoff. A durable reminder starts the checks that are due, and their results are read from the checks' sessions.
/// <see cref="HandoffRules"/> makes the decisions.
/// </summary>
[GrainType("handoff")]
internal sealed partial class HandoffGrain(IAssuranceStore store, ISessionIds ids, TimeProvider time, ILogger<HandoffGrain> log)
    : Grain,
        IHandoff,
        IRemindable
{
    private const string ReminderName = "handoff";
    private const string GeneralRunbook = "rb-check-worker";
    private static readonly TimeSpan AtOnce = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan LongestWait = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan LongestUnseen = TimeSpan.FromHours(1);

    private HandoffState? _state;
    private long _version;
    private IGrainTimer? _watch;

    private (TenantId Tenant, string Name) Key => AssuranceKey.Read(this.GetPrimaryKeyString());

    public override async Task OnActivateAsync(CancellationToken cancellationToken)
    {
        if (await store.Load(Key.Tenant, StoredState.Handoff, Key.Name) is not { } stored) return;
        using var json = JsonDocument.Parse(stored.Json);
        (_state, _version) = (AssuranceJson.Read<HandoffState>(json.RootElement), stored.Version);
        Watch();
    }

    public async Task<AssuranceReply> Accept(Actor actor, AcceptHandoff handoff, string? traceId)
    {
        if (_state is not null) return await View();
        var now = Now();
        var state = new HandoffState(
            Key.Name,
            handoff.TenantId,
            handoff.WorkerMode,
            handoff.DeploymentEnvironment,
            handoff.IntervalMinutes,
            actor.Subject,
            actor.Owner,
            now,
            null,
            HandoffRules.Begin(handoff, now)
        )
        {
            Terms = handoff.Terms ?? new(),
        };
        if (!await Save(state, actor, "handoff.accept", traceId))
            return AssuranceService.Unavailable;
        // Split a long interval into several ticks. Most of them have no check due, but they detect finished sessions whose server went
        // down.
        var interval = TimeSpan.FromMinutes(handoff.IntervalMinutes);
        await this.RegisterOrUpdateReminder(ReminderName, AtOnce, interval / Math.Ceiling(interval / LongestUnseen));
        return new(AssuranceJson.Text(HandoffRules.View(state)));
    }

    public async Task<AssuranceReply> View() => _state is null ? new(null) : new(AssuranceJson.Text(HandoffRules.View(await Look(_state))));

    public async Task<AssuranceReply> End(Actor actor, string? traceId)
    {
        if (_state is null) return AssuranceReply.No(ApiError.NotFound, "Handoff not found.");
        if (_state.EndedAt is null)
        {
            var ended = _state with { EndedAt = Now(), Checks = [.. (await Looked(_state.Checks)).Select(c => c with { NextRunAt = null })] };
            if (!await Save(ended, actor, "handoff.end", traceId, ended)) return AssuranceService.Unavailable;
        }

        await Rest();
        return await View();
    }

    public async Task ReceiveReminder(string reminderName, TickStatus status)
    {
        if (_state is not { EndedAt: null } state)
        {
            await Rest();
            return;
        }

        var now = Now();
        var next = now.AddMinutes(state.IntervalMinutes);
        var checks = ImmutableArray.CreateBuilder<HandoffCheck>();
        var looked = await Look(state);
        if (!looked.Checks.Any(c => c.NextRunAt <= now + AtOnce)) return;
        foreach (var check in looked.Checks)
            checks.Add(check.NextRunAt <= now + AtOnce ? await Begin(state, check, now) with { NextRunAt = next } : check);
        var after = state with { Checks = checks.ToImmutable() };
        // Record immediate results as evidence now; results of sessions are recorded when the sessions end. Unfinished checks that this
        // round supersedes are recorded in their current state.
        var found = !IsRunning(after) ? after : IsRunning(looked) ? looked : null;
        if (!await Save(after, Actor.System(Key.Tenant), "handoff.run", null, found)) LogNotSaved(Key.Name);
        Watch();
    }

    private static bool IsRunning(HandoffState? state) => state is { EndedAt: null } && state.Checks.Any(c => c.IsRunning);

    /// <summary>
    /// Returns the handoff updated with the current state of its sessions. Once all sessions have ended, saves their results and evidence.
    /// </summary>
    private async Task<HandoffState> Look(HandoffState state)
    {
        if (!IsRunning(state)) return state;
        var looked = state with { Checks = await Looked(state.Checks) };
        if (!IsRunning(looked) && !await Save(looked, Actor.System(Key.Tenant), "handoff.found", null, looked)) LogNotSaved(Key.Name);
        return looked;
    }

    /// <summary>
    /// Starts an interleaving timer that waits for the running sessions, so that their evidence is saved as soon as they end.
    /// </summary>
    private void Watch()
    {
        if (_watch is not null || !IsRunning(_state)) return;
        var often = new GrainTimerCreationOptions(TimeSpan.Zero, AtOnce) { Interleave = true, KeepAlive = true };
        _watch = this.RegisterGrainTimer(AwaitSessions, often);
    }

    private async Task AwaitSessions(CancellationToken stop)
    {
        if (IsRunning(_state))
        {
            foreach (var check in _state!.Checks.Where(c => c.IsRunning))
            {
                var session = await GrainFactory.GetGrain<IExecutionSession>(check.LastSessionId!.Value).AwaitEnd(LongestWait);
                var hasEnded = session is null or { State: SessionState.Completed or SessionState.Failed or SessionState.Cancelled };
                if (stop.IsCancellationRequested || !hasEnded) return;
            }

            await this.AsReference<IHandoff>().View();
        }

        if (IsRunning(_state)) return;
        _watch?.Dispose();
        _watch = null;
    }

    /// <summary>Returns the checks with the outcomes of their finished sessions applied.</summary>
    private async Task<ImmutableArray<HandoffCheck>> Looked(ImmutableArray<HandoffCheck> checks)
    {
        var looked = ImmutableArray.CreateBuilder<HandoffCheck>(checks.Length);
        foreach (var check in checks)
        {
            var session = check is { Status: "planned", LastSessionId: { } id } ? await GrainFactory.GetGrain<IExecutionSession>(id).View() : null;
            looked.Add(session?.State switch
            {
                SessionState.Completed => HandoffRules.Judge(check with { Evidence = Ran(check.Evidence, session) }),
                SessionState.Failed or SessionState.Cancelled or SessionState.Rollback =>
                    check with { Status = "blocked", Detail = $"run {session.SessionId} did not complete" },
                _ => check,
            });
        }

        return looked.MoveToImmutable();
    }

    private static CheckEvidence? Ran(CheckEvidence? evidence, SessionView session) =>
        evidence is null || session.WorkerId is not { } worker ? evidence : evidence with { WorkerId = worker.Value };

    private async Task<HandoffCheck> Begin(HandoffState state, HandoffCheck check, DateTimeOffset now)
    {
        var shadow = state.WorkerMode == "shadow";
        var request = new PlanRequest
        {
            Actor = new Actor { Subject = state.AcceptedBy, Tenant = Key.Tenant, Owner = state.AcceptedByOwner },
            TicketId = $"{state.HandoffId}-{check.Name}",
            RunbookId = HandoffRules.RunbookFor(check.Name),
            EnvironmentProfile = HandoffRules.ProfileFor(state.DeploymentEnvironment),
        };
        var catalog = GrainFactory.GetGrain<IRunbookCatalog>(Key.Tenant.Value);
        var real = await catalog.Plan(request);
        var evidence = new CheckEvidence(request.RunbookId, real.Plan?.RunbookVersion, real.Plan?.RunbookDigest, real.Plan?.PolicyRevision, null);
        if (
            real.Problems is [var first, ..] && first.Code == ApiError.RunbookNotFound
            && await catalog.Plan(request with { RunbookId = GeneralRunbook }) is { Plan: not null } general
        )
            (request, real) = (request with { RunbookId = GeneralRunbook }, general);
        var planned = shadow && real.Plan is not null ? await catalog.Plan(request with { Shadow = true }) : real;
        check = check with { Differences = shadow ? Differences(real) : [], Evidence = evidence, Detail = null, LastRunAt = now };
        if (planned.Plan is null || planned.Problems.Length > 0) return check with { Status = "blocked", Detail = planned.Problems[0].Detail };

        var useWorkers = await GrainFactory.GetGrain<IFeatureFlags>("all").IsEnabled(FeatureFlagNames.WorkerOrchestration, Key.Tenant);
        var (worker, missing) = await HandoffWorkers.Find(GrainFactory, Key.Tenant, planned.Plan, useWorkers, now);
        check = check with { Evidence = evidence with { WorkerId = worker }, Detail = missing };
        if (state.WorkerMode == "dry_run") return HandoffRules.Judge(check);

        var id = await ids.Next(CancellationToken.None);
        var reply = await GrainFactory.GetGrain<IExecutionSession>(id.Value).Execute(new CreateSession
        {
            Actor = request.Actor,
            TicketId = request.TicketId,
            Plan = planned.Plan,
            UseWorkers = useWorkers,
            Facts = PlanFacts.Of(request, null, planned),
        });
        if (reply.Refusal is null) return check with { Status = "planned", LastSessionId = id.Value };

        // If the refusal names a session, that session belongs to this check: either the previous round is still running or this round
        // started it before a crash.
        return
            reply.Refusal.Extra.TryGetValue("session_id", out var busy)
            && long.TryParse(busy, NumberStyles.None, CultureInfo.InvariantCulture, out var running)
            ? check with
            {
                Status = "planned",
                Detail = missing ?? reply.Refusal.Detail,
                LastSessionId = running,
            }
            : check with
            {
                Status = "blocked",
                Detail = reply.Refusal.Detail,
            };
    }

    private static ImmutableArray<string> Differences(PlanReply real) =>
        [
            .. real.Problems.Select(p => p.Detail),
            .. real.Plan?.Gates.Where(g => !g.Automatic).Select(
                g => $"step {string.Join(", ", g.StepNumbers)} requires approval from {g.Quorum}") ?? [],
            .. real.Plan?.Steps.SelectMany(s => s.Credentials)
                .Select(c => c.Id)
                .Distinct(StringComparer.Ordinal)
                .Select(c => $"uses credential {c}")
                ?? [],
        ];

    /// <summary>Saves the state with an audit entry. Returns false and deactivates the grain if the write was not confirmed.</summary>
    /// <param name="found">The check results to record as evidence, or null if there are none.</param>
    private async Task<bool> Save(HandoffState state, Actor actor, string action, string? traceId, HandoffState? found = null)
    {
        ImmutableArray<EvidenceRow> evidence = found is not null && found.Checks.Any(c => c.Evidence is not null)
            ? [EvidenceRows.Of(HandoffRules.View(found), Now())]
            : [];
        var stored = new StoredState(StoredState.Handoff, Key.Name, _version + 1, state.EndedAt is null, AssuranceJson.Text(state));
        if (
            await store.Save(stored, evidence, AssuranceService.Audit(actor, Now(), action, $"handoff:{Key.Name}", traceId))
            == AppendOutcome.Committed
        )
        {
            (_state, _version) = (state, stored.Version);
            return true;
        }

        // The write may or may not have committed. Deactivate so that the next activation reloads the stored state.
        DeactivateOnIdle();
        return false;
    }

    private async Task Rest()
    {
        if (await this.GetReminder(ReminderName) is { } reminder) await this.UnregisterReminder(reminder);
    }

    private DateTimeOffset Now()
    {
        var now = time.GetUtcNow();
        return new DateTimeOffset(now.UtcTicks - (now.UtcTicks % TimeSpan.TicksPerMillisecond), TimeSpan.Zero);
    }

    [LoggerMessage(
        2521,
        LogLevel.Warning,
        "Handoff {Id}: could not save the state of its checks. Runs that have already started will be looked up by ticket"
    )]
    private partial void LogNotSaved(string id);
}
