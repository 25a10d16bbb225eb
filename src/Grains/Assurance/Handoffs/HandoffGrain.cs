using Cavra.Actors.Application.Assurance;
using Cavra.Actors.Assurance;
using Cavra.Actors.Identity;
using Cavra.Actors.Journal;
using Cavra.Actors.Operations;
using Cavra.Actors.Policy.Plans.Completion;
using Cavra.Actors.Queries;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.Grains.Assurance.Handoffs;

/// <summary>
/// Hosts one handoff. A durable reminder starts the checks that are due, and their results are read from the checks' sessions.
/// <see cref="HandoffEvaluator"/> makes the decisions.
/// </summary>
[GrainType("handoff")]
internal sealed partial class HandoffGrain(IAssuranceStore store, ISessionIdGenerator ids, TimeProvider time, ILogger<HandoffGrain> log)
    : Grain,
        IHandoff,
        IRemindable
{
    private const string ReminderName = "handoff";
    private const string FallbackRunbookId = "rb-check-worker";
    private static readonly TimeSpan ShortDelay = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan SessionWaitTimeout = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan MaxReminderPeriod = TimeSpan.FromHours(1);

    private HandoffState? _state;
    private long _version;
    private IGrainTimer? _watchTimer;

    private (TenantId Tenant, string Name) Key => AssuranceGrainKey.Parse(this.GetPrimaryKeyString());

    public override async Task OnActivateAsync(CancellationToken cancellationToken)
    {
        var stored = await store.LoadStateAsync(Key.Tenant, StoredAssuranceState.Handoff, Key.Name);
        if (stored is null) return;
        using var json = JsonDocument.Parse(stored.Json);
        (_state, _version) = (AssuranceJsonSerializer.Deserialize<HandoffState>(json.RootElement), stored.Version);
        StartWatchingSessions();
    }

    public async Task<AssuranceReply> StartHandoffAsync(Actor actor, AcceptHandoff handoff, string? traceId)
    {
        if (_state is not null) return await GetHandoffAsync();
        var now = GetTruncatedUtcNow();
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
            HandoffEvaluator.CreateInitialChecks(handoff, now)
        )
        {
            Terms = handoff.Terms,
        };
        if (!await TrySaveStateAsync(state, actor, "handoff.accept", traceId))
            return AssuranceService.UnavailableReply;
        // Split a long interval into several ticks. Most of them have no check due, but they detect finished sessions whose server went
        // down.
        var interval = TimeSpan.FromMinutes(handoff.IntervalMinutes);
        await this.RegisterOrUpdateReminder(ReminderName, ShortDelay, interval / Math.Ceiling(interval / MaxReminderPeriod));
        return new(AssuranceJsonSerializer.Serialize(HandoffEvaluator.ToView(state)));
    }

    public async Task<AssuranceReply> GetHandoffAsync() =>
        _state is null ? new(null) : new(AssuranceJsonSerializer.Serialize(HandoffEvaluator.ToView(await RefreshStateAsync(_state))));

    public async Task<AssuranceReply> EndHandoffAsync(Actor actor, string? traceId)
    {
        if (_state is null) return AssuranceReply.CreateRefusal(ApiError.NotFound, "The handoff was not found.");
        if (_state.EndedAt is null)
        {
            var ended = _state with
            {
                EndedAt = GetTruncatedUtcNow(),
                Checks =
                [.. (await RefreshChecksAsync(_state.Checks)).Select(c => c with { NextRunAt = null })]
            };
            if (!await TrySaveStateAsync(ended, actor, "handoff.end", traceId, ended)) return AssuranceService.UnavailableReply;
        }

        await CancelReminderAsync();
        return await GetHandoffAsync();
    }

    public async Task ReceiveReminder(string reminderName, TickStatus status)
    {
        if (_state is not { EndedAt: null } state)
        {
            await CancelReminderAsync();
            return;
        }

        var now = GetTruncatedUtcNow();
        var next = now.AddMinutes(state.IntervalMinutes);
        var checks = ImmutableArray.CreateBuilder<HandoffCheck>();
        var refreshed = await RefreshStateAsync(state);
        if (!refreshed.Checks.Any(IsDue)) return;
        foreach (var check in refreshed.Checks)
            checks.Add(IsDue(check) ? await StartCheckAsync(state, check, now) with { NextRunAt = next } : check);
        var updated = state with { Checks = checks.ToImmutable() };
        // Record immediate results as evidence now; results of sessions are recorded when the sessions end. Unfinished checks that this
        // round supersedes are recorded in their current state.
        var findings = !HasRunningChecks(updated) ? updated : HasRunningChecks(refreshed) ? refreshed : null;
        if (!await TrySaveStateAsync(updated, Actor.ForSystem(Key.Tenant), "handoff.run", null, findings)) LogSaveFailed(Key.Name);
        StartWatchingSessions();

        bool IsDue(HandoffCheck check) => check.NextRunAt <= now + ShortDelay || ClockCorrection.IsFarAhead(check.NextRunAt, next);
    }

    private static bool HasRunningChecks(HandoffState? state) => state is { EndedAt: null } && state.Checks.Any(c => c.IsRunning);

    /// <summary>
    /// Returns the handoff updated with the current state of its sessions. Once all sessions have ended, saves their results and evidence.
    /// </summary>
    private async Task<HandoffState> RefreshStateAsync(HandoffState state)
    {
        if (!HasRunningChecks(state)) return state;
        var refreshed = state with { Checks = await RefreshChecksAsync(state.Checks) };
        if (!HasRunningChecks(refreshed) && !await TrySaveStateAsync(refreshed, Actor.ForSystem(Key.Tenant), "handoff.found", null, refreshed))
            LogSaveFailed(Key.Name);
        return refreshed;
    }

    /// <summary>
    /// Starts an interleaving timer that waits for the running sessions, so that their evidence is saved as soon as they end.
    /// </summary>
    private void StartWatchingSessions()
    {
        if (_watchTimer is not null || !HasRunningChecks(_state)) return;
        var timerOptions = new GrainTimerCreationOptions(TimeSpan.Zero, ShortDelay) { Interleave = true, KeepAlive = true };
        _watchTimer = this.RegisterGrainTimer(WaitForSessionsAsync, timerOptions);
    }

    private async Task WaitForSessionsAsync(CancellationToken cancellationToken)
    {
        if (HasRunningChecks(_state))
        {
            foreach (var check in _state!.Checks.Where(c => c.IsRunning))
            {
                var session = await GrainFactory.GetGrain<IExecutionSession>(check.LastSessionId!.Value).WaitForCompletionAsync(SessionWaitTimeout);
                var hasEnded = session is null or { State: SessionState.Completed or SessionState.Failed or SessionState.Cancelled };
                if (cancellationToken.IsCancellationRequested || !hasEnded) return;
            }

            await this.AsReference<IHandoff>().GetHandoffAsync();
        }

        if (HasRunningChecks(_state)) return;
        _watchTimer?.Dispose();
        _watchTimer = null;
    }

    /// <summary>Returns the checks with the outcomes of their finished sessions applied.</summary>
    private async Task<ImmutableArray<HandoffCheck>> RefreshChecksAsync(ImmutableArray<HandoffCheck> checks)
    {
        var refreshed = ImmutableArray.CreateBuilder<HandoffCheck>(checks.Length);
        foreach (var check in checks)
        {
            var session = check is { Status: "planned", LastSessionId: { } id }
                ? await GrainFactory.GetGrain<IExecutionSession>(id).GetViewAsync()
                : null;
            refreshed.Add(session?.State switch
            {
                SessionState.Completed => HandoffEvaluator.EvaluateCheck(check with { Evidence = WithSessionWorker(check.Evidence, session) }),
                SessionState.Failed or SessionState.Cancelled or SessionState.Rollback =>
                    check with { Status = "blocked", Detail = $"run {session.SessionId} did not complete" },
                _ => check,
            });
        }

        return refreshed.MoveToImmutable();
    }

    private static CheckEvidence? WithSessionWorker(CheckEvidence? evidence, SessionView session) =>
        evidence is null || session.WorkerId is not { } worker ? evidence : evidence with { WorkerId = worker.Value };

    private async Task<HandoffCheck> StartCheckAsync(HandoffState state, HandoffCheck check, DateTimeOffset now)
    {
        var isShadow = state.WorkerMode == "shadow";
        var request = new PlanRequest
        {
            Actor = new Actor { Subject = state.AcceptedBy, Tenant = Key.Tenant, Owner = state.AcceptedByOwner },
            TicketId = $"{state.HandoffId}-{check.Name}",
            RunbookId = HandoffEvaluator.GetRunbookId(check.Name),
            EnvironmentProfile = HandoffEvaluator.GetEnvironmentProfile(state.DeploymentEnvironment),
        };
        var catalog = GrainFactory.GetGrain<IRunbookCatalog>(Key.Tenant.Value);
        var realPlan = await catalog.PlanSessionAsync(request);
        var evidence = new CheckEvidence(
            request.RunbookId, realPlan.Plan?.RunbookVersion, realPlan.Plan?.RunbookDigest, realPlan.Plan?.PolicyRevision, null);
        if (
            realPlan.Problems is [var first, ..] && first.Code == ApiError.RunbookNotFound
            && await catalog.PlanSessionAsync(request with { RunbookId = FallbackRunbookId }) is { Plan: not null } fallback
        )
            (request, realPlan) = (request with { RunbookId = FallbackRunbookId }, fallback);
        var planned = isShadow && realPlan.Plan is not null ? await catalog.PlanSessionAsync(request with { Shadow = true }) : realPlan;
        check = check with { Differences = isShadow ? DescribeShadowDifferences(realPlan) : [], Evidence = evidence, Detail = null, LastRunAt = now };
        if (planned.Plan is null || planned.Problems.Length > 0) return check with { Status = "blocked", Detail = planned.Problems[0].Detail };

        var useWorkers = await GrainFactory.GetGrain<IFeatureFlags>("all").IsEnabledAsync(FeatureFlagNames.WorkerOrchestration, Key.Tenant);
        var (worker, workerProblem) = await HandoffWorkerFinder.FindWorkerAsync(GrainFactory, Key.Tenant, planned.Plan, useWorkers, now);
        check = check with { Evidence = evidence with { WorkerId = worker }, Detail = workerProblem };
        if (state.WorkerMode == "dry_run") return HandoffEvaluator.EvaluateCheck(check);

        var id = await ids.GetNextIdAsync(CancellationToken.None);
        var reply = await GrainFactory.GetGrain<IExecutionSession>(id.Value).ExecuteCommandAsync(new CreateSession
        {
            Actor = request.Actor,
            TicketId = request.TicketId,
            Plan = planned.Plan,
            UseWorkers = useWorkers,
            Facts = SessionFactsBuilder.Build(request, null, planned),
        });
        return reply.Refusal is null
            ? check with { Status = "planned", LastSessionId = id.Value }
            : ApplyStartRefusal(check, reply.Refusal, workerProblem);
    }

    private static HandoffCheck ApplyStartRefusal(HandoffCheck check, Refusal refusal, string? workerProblem)
    {
        // If the refusal names a session, that session belongs to this check: either the previous round is still running or this round
        // started it before a crash.
        return refusal.Extra.TryGetValue("session_id", out var sessionIdText)
            && long.TryParse(sessionIdText, NumberStyles.None, CultureInfo.InvariantCulture, out var activeSessionId)
            ? check with { Status = "planned", Detail = workerProblem ?? refusal.Detail, LastSessionId = activeSessionId }
            : check with { Status = "blocked", Detail = refusal.Detail };
    }

    private static ImmutableArray<string> DescribeShadowDifferences(PlanReply realPlan) =>
        [
            .. realPlan.Problems.Select(p => p.Detail),
            .. realPlan.Plan?.Gates.Where(g => !g.Automatic).Select(
                g => $"step {string.Join(", ", g.StepNumbers)} requires approval from {g.Quorum}") ?? [],
            .. realPlan.Plan?.Steps.SelectMany(s => s.Credentials)
                .Select(c => c.Id)
                .Distinct(StringComparer.Ordinal)
                .Select(c => $"uses credential {c}")
                ?? [],
        ];

    /// <summary>Saves the state with an audit entry. Returns false and deactivates the grain if the write was not confirmed.</summary>
    /// <param name="findings">The check results to record as evidence, or null if there are none.</param>
    private async Task<bool> TrySaveStateAsync(HandoffState state, Actor actor, string action, string? traceId, HandoffState? findings = null)
    {
        ImmutableArray<EvidenceRow> evidence = findings is not null && findings.Checks.Any(c => c.Evidence is not null)
            ? [EvidenceRowMapper.FromHandoffReadiness(HandoffEvaluator.ToView(findings), GetTruncatedUtcNow())]
            : [];
        var stored = new StoredAssuranceState(
            StoredAssuranceState.Handoff, Key.Name, _version + 1, state.EndedAt is null, AssuranceJsonSerializer.Serialize(state));
        if (
            await store.SaveStateAsync(
                stored, evidence, AssuranceService.CreateAuditEntry(actor, GetTruncatedUtcNow(), action, $"handoff:{Key.Name}", traceId))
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

    private async Task CancelReminderAsync()
    {
        if (await this.GetReminder(ReminderName) is { } reminder) await this.UnregisterReminder(reminder);
    }

    private DateTimeOffset GetTruncatedUtcNow()
    {
        var now = time.GetUtcNow();
        return new DateTimeOffset(now.UtcTicks - (now.UtcTicks % TimeSpan.TicksPerMillisecond), TimeSpan.Zero);
    }

    [LoggerMessage(
        2521,
        LogLevel.Warning,
        "Handoff {Id}: could not save the state of its checks. Cavra will use the ticket ID to find any runs that have already started"
    )]
    private partial void LogSaveFailed(string id);
}
