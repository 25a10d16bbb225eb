using Cavra.Actors.Application.Clock;
using Cavra.Actors.Application.Credentials;
using Cavra.Actors.Application.Runbooks;
using Cavra.Actors.ChangeRecords;
using Cavra.Actors.Dispatch;
using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Domain.Sessions;
using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Domain.Sessions.Views;
using Cavra.Actors.Grains.Sessions.Telemetry;
using Cavra.Actors.Grants;
using Cavra.Actors.Identity;
using Cavra.Actors.Journal;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Queries;
using Cavra.Actors.Sessions;
using Cavra.Actors.Streams;
using Cavra.Actors.Wire;
using Cavra.Actors.Workers;
using Cavra.Actors.Workers.Channel;
using Microsoft.Extensions.Logging;
using Orleans.Serialization;

namespace Cavra.Actors.Grains.Sessions;

/// <summary>
/// The grain for one session. <see cref="SessionMachine"/> decides each turn, <see cref="StoredSession"/> commits it, and
/// <see cref="SessionEffectRunner"/> applies its side effects. Any state other than the stored session can be lost at any time.
/// </summary>
[GrainType("executionsession")]
[CollectionAgeLimit(Minutes = 2)]
internal sealed partial class ExecutionSession : Grain, IExecutionSession, IRunPublisher, IRemindable, ISessionStoreListener
{
    private readonly SessionContext _context;
    private readonly StoredSession _stored;
    private readonly SessionDeadlineScheduler _deadlines;
    private readonly SessionTargetLocks _targets;
    private readonly SessionDispatchClient _dispatch;
    private readonly SessionWorkerLink _worker;
    private readonly QueuedStepChecker _queue;
    private readonly SessionEffectRunner _effects;
    private readonly SessionCommandHandler _commands;
    private readonly SessionVoteHandler _voting;
    private readonly SessionEventBroadcaster _followers;
    private readonly SessionOverviewCache? _overview;
    private readonly IEventPublisher? _publisher;
    private readonly IStepCheckSource _stepChecks;
    private InboxFollowerRegistry? _inboxes;
    private TaskCompletionSource? _endSignal;

    public ExecutionSession(
        ISessionJournal journal,
        ITargetStore targets,
        IAuditLog auditLog,
        TimeProvider time,
        SessionOptions options,
        ILogger<ExecutionSession> log,
        IStepCheckSource stepChecks,
        IGrantStore grants,
        ShellStateProtector protector,
        IExternalPolicyEngine secondEvaluator,
        IChangeRecordReader changeRecords,
        IWorkerStore workers,
        SessionTelemetry? telemetry = null,
        WallClock? wallClock = null,
        IEventPublisher? publisher = null,
        ISessionOverviewStore? overviews = null,
        Serializer? serializer = null,
        FolderIndexLoader? folders = null
    )
    {
        (_publisher, _stepChecks) = (publisher, stepChecks);
        _context = new(new(this.GetPrimaryKeyLong()), GrainFactory, time, options, log, wallClock);
        _stored = new(
            _context, journal, this, telemetry, hasSecondEvaluator: secondEvaluator.IsConfigured, protector, stepChecks, grants, folders, workers);
        _deadlines = new(_context, _stored, this, OnTimerTickAsync, DelayDeactivation);
        _targets = new(_context, _stored, targets);
        _dispatch = new(_context, _stored, _targets);
        _worker = new(_context, _stored, _targets);
        _queue = new(_context, _worker);
        var approvals = new SessionApprovalCoordinator(_context, _stored, _targets);
        var changeCheck = new SessionChangeLookupRunner(_context, _stored, _targets, changeRecords);
        _effects = new(_stored, _context, _deadlines, _dispatch, _worker, _targets, approvals, new(_stored, secondEvaluator), changeCheck);
        _commands = new(_context, _stored, _effects, _dispatch, _targets, auditLog, changeCheck);
        _voting = new(_context, _stored, _effects, _deadlines, _targets, approvals, _commands);
        _followers = new(e => SessionLog.LogFollowerRemoved(log, e, _context.Id));
        _overview = overviews is null || serializer is null ? null : new(_context, _stored, overviews, serializer);
    }

    public async Task<SessionReply> ExecuteCommandAsync(SessionCommand command)
    {
        _commands.WantsBriefReply = command.WantsBriefReply;
        if (!await _stepChecks.TryCatchUpAsync(command)) return _commands.CreateUnavailableReply();
        if (command is CreateSession) _stored.SkipInitialLoad();
        if (!await _stored.TryEnsureLoadedAsync()) return _commands.CreateUnavailableReply();
        if (_stored.Current is { } session && session.Tenant != command.Actor.Tenant)
            return new() { Refusal = Refusal.Create(ApiError.NotFound, "run not found") };
        if (command is CreateSession create)
        {
            var reply = await _commands.CreateNewSessionAsync(create);
            if (_stored is { Current: null, IsStale: false }) ReleaseWaitersAndDeactivate();
            return reply;
        }

        // Reload before refusing: another activation may have committed events that make the command valid.
        var input = new SessionInput.CommandReceived(command);
        if (SessionMachine.HandleInput(_stored.Current, input, _stored.CreateDecisionContext(command.Actor.Subject)) is SessionDecision.Refused
            && !await _stored.TryReloadIfChangedAsync())
            return _commands.CreateUnavailableReply();
        return command is DecideStep vote ? await _voting.SubmitVoteAsync(vote) : await _commands.ExecuteCommandAsync(command);
    }

    public async Task<ImmutableArray<FrameReceipt>> ReportFramesAsync(WorkerId worker, ImmutableArray<SessionFrame> frames)
    {
        if (!await _stored.TryEnsureLoadedAsync() || await _stored.TryPrepareFramesAsync(frames) is not { } prepared)
            return CreateResendReceipts(frames);
        frames = prepared;

        // A worker permanently drops refused frames, so refuse only on the basis of the latest stored state, never a stale activation.
        if (frames.Any(f => _stored.Current?.IsCurrentAssignment(worker, f.AssignmentId) != true) && !await _stored.TryReloadIfChangedAsync())
            return CreateResendReceipts(frames);
        if (_stored.Current is not { } session)
            return [.. frames.Select(_ => new FrameReceipt(false, false, ApiError.NotFound))];
        _targets.RecordOrphanResults(frames);
        var decisionContext = _stored.CreateDecisionContext("worker:" + worker.Value);
        if (frames.Any(frame => frame is PreflightFrame or StepResultFrame))
        {
            if (await _stored.TryAddGrantsAsync(decisionContext) is not { } withGrants) return CreateResendReceipts(frames);
            decisionContext = withGrants;
        }

        var batch = ReportedFrameBatch.FromFrames(session, worker, decisionContext, session.TraceId, frames);
        if (SessionTargetLocks.NeedsLocks(batch.Session) && await _targets.RequestLocksAsync(batch.Session) is { } reply)
            batch = ReportedFrameBatch.FromFrames(_stored.Current, worker, decisionContext with { Targets = reply }, session.TraceId, frames);
        var extras = new SessionCommitContext { By = decisionContext.ActorSubject, Audit = batch.AuditEntries, Leases = batch.Leases };
        var isStored = batch.Events.Count > 0
            ? await _stored.CommitEventsAsync(batch.Session, batch.Events, extras) == AppendOutcome.Committed
            : await _commands.TryWriteAuditAsync(batch.AuditEntries);
        if (!isStored) return CreateResendReceipts(frames);
        if (batch.AckedFence is { } fence) _deadlines.RecordAck(fence);
        await _effects.ApplyPendingEffectsAsync();
        return batch.Receipts;
    }

    public async Task<WhyView?> ExplainWaitAsync()
    {
        var session = await GetLastKnownSessionAsync();
        if (session is null) return null;
        var explanation = session.Placement.Kind == PlacementKind.Seeking ? await _dispatch.ExplainRequestAsync(session) : null;
        var (locks, holders) = session.TargetsWaitSince is null ? ([], []) : await _targets.DescribeBlockingLocksAsync(session);
        var isQueued = await _queue.IsStepQueuedAsync(session) == true;
        var why = SessionWaitExplainer.BuildWhyView(
            session, _context.UtcNow, explanation, locks, holders, isQueued, await DescribeWorkerSilenceAsync(session));
        if (!LockTakeoverRules.CanRequest(session)) return why;
        if (session.TargetsWaitSince is null) (locks, holders) = await _targets.DescribeBlockingLocksAsync(session);
        var offers = LockTakeoverRules.FindOffers(session, locks, holders).ToImmutableArray();
        return offers.IsEmpty ? why : why with { TakeoverOffers = offers };
    }

    /// <summary>Returns a message if the worker that is running a command has stopped responding; otherwise null.</summary>
    private async Task<string?> DescribeWorkerSilenceAsync(Session session)
    {
        if (session is not { Run: not null, Placement.Worker: { } workerId })
            return null;
        WorkerView? worker = null;
        await _context.TryApplyEffectAsync(async () => worker = await GrainFactory.GetGrain<IAgentWorker>(workerId.Value).GetWorkerViewAsync());
        return worker is null ? null : WorkerSilenceFormatter.FormatSilenceWarning(session, worker, _stored.CreateDecisionContext("system"));
    }

    public async Task<bool> IsUsingTargetsAsync() =>
        await _stored.TryEnsureLoadedAsync() ? await _targets.AreLocksHeldAsync() : throw new StoreUnavailableException();

    public async Task<bool?> WillRequestLocksAsync() =>
        await _stored.TryEnsureLoadedAsync() ? _targets.WillRequestLocks() : throw new StoreUnavailableException();

    public Task FollowAsync(RunFollower follower)
    {
        _inboxes ??= new(_context.Id, _followers, _publisher ?? throw new InvalidOperationException("Streaming is not configured on this server."), _context.Time);
        _inboxes.AddOrRenew(follower);
        return Task.CompletedTask;
    }

    public Task UnfollowAsync(RunFollower follower)
    {
        _inboxes?.Remove(follower);
        return Task.CompletedTask;
    }

    public async Task RequestReconcileAsync()
    {
        if (await _stored.TryEnsureLoadedAsync()) await _effects.ApplyPendingEffectsAsync();
        else _deadlines.ScheduleNextTick();
    }

    public async Task OnDeadlineMissedAsync()
    {
        // Reload only if another activation has written. A reload restarts the worker's grace period, and this method is called every
        // minute.
        if (await _stored.TryReloadIfChangedAsync()) await CheckDeadlinesAsync();
        else _deadlines.ScheduleNextTick();
    }

    public async Task ReconcileWorkerSlotAsync(WorkerId worker, AssignmentId assignment)
    {
        if (!await _stored.TryReloadIfChangedAsync()) return;
        _worker.ResetReportedStatus();
        if (_stored.Current?.IsCurrentAssignment(worker, assignment) == true)
            await _context.TryApplyEffectAsync(
                () => GrainFactory.GetGrain<IAgentWorker>(worker.Value).ConfirmAssignmentAsync(_context.Id, assignment));
        else if (_stored.Current is not null)
            _worker.ReleaseStaleAssignment(worker, assignment);
        else
            await _context.TryApplyEffectAsync(() => GrainFactory.GetGrain<IAgentWorker>(worker.Value).ReleaseSlotAsync(assignment));
        await _effects.ApplyPendingEffectsAsync();
    }

    public Task RequestSlotReleaseAsync(WorkerId worker, AssignmentId assignment) =>
        HandleWorkerReclaimAsync(new(worker, assignment, IsStopping: false));

    public async Task<bool> TryAllowWorkerShutdownAsync(WorkerId worker, AssignmentId assignment)
    {
        await HandleWorkerReclaimAsync(new(worker, assignment, IsStopping: true));
        return !_stored.IsStale && _stored.Current is { } session && (!session.IsCurrentAssignment(worker, assignment) || session.Placement.Lost);
    }

    public Task OnWorkerLostAsync(WorkerId worker, AssignmentId assignment, bool isSilent) =>
        _effects.ApplyWorkerUpdateAsync(new SessionInput.WorkerDisconnected(worker, assignment, isSilent));

    public Task OnWorkerReconnectedAsync(WorkerId worker, AssignmentId assignment, string? release) =>
        _effects.ApplyWorkerUpdateAsync(new SessionInput.WorkerReconnected(worker, assignment, release));

    public async Task ReceiveReminder(string reminderName, TickStatus status)
    {
        if (!await _stored.TryEnsureLoadedAsync()) return;
        await CheckDeadlinesAsync();
        if (_stored.Current is not { Ended: false }) await _deadlines.CancelReminderAsync();
    }

    void ISessionStoreListener.OnLoaded(bool isFirstLoad)
    {
        ReleaseWaitersIfEnded();
        _effects.ResetAfterLoad();
        _overview?.ScheduleSave();
        if (isFirstLoad && _stored.Current is not null) _deadlines.ScheduleImmediateTick();
    }

    void ISessionStoreListener.OnLoadFailed() => _deadlines.ScheduleNextTick();

    void ISessionStoreListener.OnCommitted(Session? before, Session after, ImmutableArray<StoredEvent> events)
    {
        _effects.HandleCommit(before, after);
        _inboxes?.RemoveExpired();
        _followers.PublishEvents(events);
        _overview?.ScheduleSave();
        ReleaseWaitersIfEnded();
    }

    void ISessionStoreListener.OnCommitFailed()
    {
        _targets.HandleFailedCommit();
        _deadlines.StartGracePeriod();
        _deadlines.ScheduleNextTick();
    }

    void ISessionStoreListener.OnSuperseded(bool isStored)
    {
        _targets.EndAcquisition();
        ReleaseWaitersAndDeactivate();
        // The other activation's server may already be gone, so trigger a new activation to take over the session.
        if (isStored)
            _ = _context.TryApplyEffectAsync(() => GrainFactory.GetGrain<IExecutionSession>(_context.Id.Value).RequestReconcileAsync()).AsTask();
    }

    private async Task HandleWorkerReclaimAsync(SessionInput.WorkerReleaseRequested input)
    {
        if (!await _stored.TryReloadIfChangedAsync()) return;
        await _stored.TryCommitDecisionAsync(SessionMachine.HandleInput(_stored.Current, input, _stored.CreateDecisionContext("system")));
        await _effects.ApplyPendingEffectsAsync();
    }

    /// <summary>Handles the timer. A tick is only a hint to compare the current time with the session's deadlines.</summary>
    private async Task OnTimerTickAsync()
    {
        _deadlines.MarkTimerFired();
        if (!await _stored.TryEnsureLoadedAsync())
        {
            _deadlines.ScheduleNextTick();
            return;
        }

        if (_effects.HasWorkerUpdate) await _effects.ApplyPendingWorkerUpdateAsync();
        await CheckDeadlinesAsync();
    }

    private async Task CheckDeadlinesAsync()
    {
        if (_stored.Current is { Ended: false } session && _deadlines.HasDeadlinePassed(session))
        {
            if (await _queue.ShouldExtendDeadlineAsync(session)) _deadlines.StartGracePeriod();
            else await _stored.TryCommitDecisionAsync(await _targets.DecideWithLocksAsync(
                new SessionInput.TimePassed(_deadlines.GetAckTime(session)), _stored.CreateDecisionContext("system")));
        }

        await _effects.ApplyPendingEffectsAsync();
        await _deadlines.EnsureReminderAsync();
    }

    /// <summary>Returns the session, or null if it does not exist. Falls back to the last known state while the store is unavailable.</summary>
    private async ValueTask<Session?> GetLastKnownSessionAsync() =>
        await _stored.TryEnsureLoadedAsync() || _stored.Current is not null ? _stored.Current : throw new StoreUnavailableException();

    /// <summary>
    /// Releases callers that wait for the session to end. The end is seen either in a commit or in a reload after a commit with an unknown
    /// outcome.
    /// </summary>
    private void ReleaseWaitersIfEnded()
    {
        if (_stored.Current is { Ended: true }) _endSignal?.TrySetResult();
    }

    /// <summary>
    /// Deactivates the grain and releases all waiters, because the next activation cannot start until every pending call has returned.
    /// </summary>
    private void ReleaseWaitersAndDeactivate()
    {
        _context.IsDeactivating = true;
        _endSignal?.TrySetResult();
        DeactivateOnIdle();
    }

    private static ImmutableArray<FrameReceipt> CreateResendReceipts(ImmutableArray<SessionFrame> frames) =>
        [.. frames.Select(_ => new FrameReceipt(false, false, ApiError.Unavailable))];
}
