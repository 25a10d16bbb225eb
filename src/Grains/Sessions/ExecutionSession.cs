using Cavra.Actors.Application.Clock;
using Cavra.Actors.ChangeRecords;
using Cavra.Actors.Credentials;
using Cavra.Actors.Dispatch;
using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Domain.Sessions;
using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Domain.Sessions.Views;
using Cavra.Actors.Grains.Sessions.Telemetry;
using Cavra.Actors.Grains.Workers;
using Cavra.Actors.Hosts;
using Cavra.Actors.Identity;
using Cavra.Actors.Journal;
using Cavra.Actors.Operations;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Queries;
using Cavra.Actors.Registries;
using Cavra.Actors.Sessions;
using Cavra.Actors.Streams;
using Cavra.Actors.Wire;
using Cavra.Actors.Workers;
using Cavra.Actors.Workers.Channel;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.Grains.Sessions;

/// <summary>
/// The grain for one session. <see cref="SessionMachine"/> decides each turn, <see cref="StoredSession"/> commits it, and
/// <see cref="SessionEffects"/> applies its side effects. Any state other than the stored session can be lost at any time.
/// </summary>
[GrainType("executionsession")]
[CollectionAgeLimit(Minutes = 2)]
internal sealed class ExecutionSession : Grain, IExecutionSession, IRunPublisher, IRemindable, ISessionListener
{
    private readonly SessionContext _context;
    private readonly StoredSession _stored;
    private readonly SessionDeadlines _deadlines;
    private readonly SessionTargetLocks _targets;
    private readonly SessionDispatch _dispatch;
    private readonly SessionWorkerLink _worker;
    private readonly StepQueueCheck _queue;
    private readonly SessionEffects _effects;
    private readonly SessionCommandHandler _commands;
    private readonly SessionVoting _voting;
    private readonly SessionFollowers _followers;
    private readonly IClusterFormat? _format;
    private readonly IEventPublisher? _publisher;
    private InboxFollowers? _inboxes;
    private TaskCompletionSource? _end;

    public ExecutionSession(
        ISessionJournal journal,
        ITargetStore targets,
        IAuditLog auditLog,
        TimeProvider time,
        SessionOptions options,
        ILogger<ExecutionSession> log,
        PolicyDataSource? policy = null,
        SessionTelemetry? telemetry = null,
        IPolicyJudge? judge = null,
        IClusterFormat? format = null,
        WallClock? wall = null,
        IChangeRecords? changeRecords = null,
        IRegistryDirectory<InventoryHost>? hosts = null,
        IEventPublisher? publisher = null
    )
    {
        (_format, _publisher) = (format, publisher);
        _context = new(new(this.GetPrimaryKeyLong()), GrainFactory, time, options, log, wall);
        _stored = new(_context, journal, this, policy, telemetry, hasSecondJudge: judge is not null, format);
        _deadlines = new(_context, _stored, this, Tick, DelayDeactivation);
        _targets = new(_context, _stored, targets);
        _dispatch = new(_context, _stored, _targets);
        _worker = new(_context, _stored, _targets);
        _queue = new(_context, _worker);
        var approvals = new SessionApprovals(_context, _stored, _targets);
        var changeCheck = new SessionChangeCheck(_context, _stored, _targets, changeRecords, hosts);
        _effects = new(_stored, _context, _deadlines, _dispatch, _worker, _targets, approvals, new(_stored, judge), changeCheck);
        _commands = new(_context, _stored, _effects, _dispatch, _targets, auditLog);
        _voting = new(_context, _stored, _effects, _deadlines, _targets, approvals, _commands);
        _followers = new(e => SessionLog.FollowerRemoved(log, e, _context.Id));
    }

    public async Task<SessionReply> Execute(SessionCommand command)
    {
        if (command is CreateSession) _stored.ExpectNone();
        if (!await _stored.Refresh()) return _commands.Unavailable();
        if (_stored.Current is { } session && session.Tenant != command.Actor.Tenant)
            return new() { Refusal = Refusal.Of(ApiError.NotFound, "run not found") };
        if (command is CreateSession create)
        {
            var reply = await _commands.Create(_format?.Level < FormatLevel.Third ? create with { Facts = null } : create);
            if (_stored is { Current: null, IsStale: false }) Leave();
            return reply;
        }

        // Reload before refusing: another activation may have committed events that make the command valid.
        var asked = new SessionInput.Asked(command);
        if (SessionMachine.Decide(_stored.Current, asked, _stored.Now(command.Actor.Subject)) is Decision.Refused && !await _stored.CatchUp())
            return _commands.Unavailable();
        return command is DecideStep vote ? await _voting.Vote(vote) : await _commands.Execute(command);
    }

    public async Task<ImmutableArray<FrameReceipt>> Report(WorkerId worker, ImmutableArray<SessionFrame> frames)
    {
        if (!await _stored.Refresh()) return Resend(frames);

        // A worker permanently drops refused frames, so refuse only on the basis of the latest stored state, never a stale activation.
        if (frames.Any(f => _stored.Current?.IsCurrent(worker, f.AssignmentId) != true) && !await _stored.CatchUp()) return Resend(frames);
        if (_stored.Current is not { } session) return [.. frames.Select(_ => new FrameReceipt(false, false, ApiError.NotFound))];
        _targets.NoteResults(frames);
        var decisionContext = _stored.Now("worker:" + worker.Value);
        var batch = ReportedFrames.Of(session, worker, decisionContext, session.TraceId, frames);
        if (SessionTargetLocks.AreNeeded(batch.Session) && await _targets.Ask(batch.Session) is { } reply)
            batch = ReportedFrames.Of(_stored.Current, worker, decisionContext with { Targets = reply }, session.TraceId, frames);
        var extras = new CommitExtras { By = decisionContext.By, Audit = batch.Audit };
        var taken = batch.Events.Count > 0
            ? await _stored.Commit(batch.Session, batch.Events, extras) == AppendOutcome.Committed
            : await _commands.Audit(batch.Audit);
        if (!taken) return Resend(frames);
        if (batch.AckedFence is { } fence) _deadlines.NoteAck(fence);
        await _effects.Apply();
        return batch.Receipts;
    }

    public async Task<CredentialPermit> Credentials(WorkerId worker, CredentialRun run)
    {
        if (!await _stored.Refresh()) return new() { Refusal = SessionCommandHandler.StoreRefusal };
        if (_stored.Current is not { } session) return new() { Refusal = Refusal.Of(ApiError.NotFound, "run not found") };
        // A step is sent to a worker only after policy checks and approvals, so the current attempt has passed both.
        var key = new RunKey(run.AssignmentId, run.StepNumber, run.Attempt, run.IsRollback);
        if (!session.IsCurrent(worker, run.AssignmentId) || session.Run is not { Started: false, Stop: null } now || now.Key != key)
            return new() { Refusal = Refusal.Of(ApiError.StaleAssignment, "this step attempt is not waiting to start on this worker") };
        return new() { Tenant = session.Tenant, Environment = session.Plan.Environment, Uses = session.Plan.Steps[run.StepNumber - 1].Credentials };
    }

    public async Task<LoginPermit> Login(WorkerId worker, CredentialRun run, string host)
    {
        if (!await _stored.Refresh()) return new() { Refusal = SessionCommandHandler.StoreRefusal };
        if (_stored.Current is not { } session) return new() { Refusal = Refusal.Of(ApiError.NotFound, "run not found") };
        var key = new RunKey(run.AssignmentId, run.StepNumber, run.Attempt, run.IsRollback);
        // This is the same check as for credentials, except that the attempt may have started: a step on many hosts logs in long after it
        // starts.
        if (!session.IsCurrent(worker, run.AssignmentId) || session.Run is not { Stop: null } now || now.Key != key)
            return new() { Refusal = Refusal.Of(ApiError.StaleAssignment, "this step attempt is not assigned to this worker") };
        var step = session.Plan.Steps[run.StepNumber - 1];
        if (step.Hosts.IsDefault || step.Hosts.FirstOrDefault(h => h.Name == host) is not { } planned)
            return new() { Refusal = Refusal.Of(ApiError.NoSuchHost, "the step does not run on this host") };
        return new()
        {
            Tenant = session.Tenant,
            Step = step with
            {
                Hosts = [planned],
                HostValues = step.HostValues.IsDefault ? default : [.. step.HostValues.Where(v => v.Host == host)],
            },
            Requester = session.RequestedBy,
            Ticket = session.TicketId,
        };
    }

    public async Task<SessionView?> View() => await Known() is { } session ? SessionViews.Of(session) : null;

    public async Task<SessionView?> AwaitEnd(TimeSpan wait)
    {
        // If the database is unavailable, keep waiting. The end is reported as soon as the session can be loaded again.
        await _stored.Refresh();
        if (_stored.Current is { Ended: false } && !_context.IsLeaving)
        {
            _end ??= new(TaskCreationOptions.RunContinuationsAsynchronously);
            try
            {
                await _end.Task.WaitAsync(wait, _context.Time);
            }
            catch (TimeoutException)
            {
                // The session is still active. Return its current state.
            }
        }

        return await View();
    }

    public async Task<WhyView?> Why()
    {
        if (await Known() is not { } session) return null;
        var explanation = session.Placement.Kind == PlacementKind.Seeking ? await _dispatch.Explain(session) : null;
        var (locks, holders) = session.TargetsWaitSince is null ? ([], []) : await _targets.Explain(session);
        var isQueued = await _queue.IsQueued(session) == true;
        return Waiting.Why(session, _context.UtcNow, explanation, locks, holders, isQueued, await Silence(session));
    }

    /// <summary>Returns a message if the worker that is running a command has stopped responding; otherwise null.</summary>
    private async Task<string?> Silence(Session session)
    {
        if (session is not { Run: not null, Placement.Worker: { } holder }) return null;
        WorkerView? worker = null;
        await _context.Attempt(async () => worker = await GrainFactory.GetGrain<IAgentWorker>(holder.Value).View());
        return worker is null ? null : WorkerSilence.Of(session, worker, _stored.Now("system"));
    }

    public async Task<bool> HoldsTargets() => await _stored.Refresh() ? await _targets.AreHeld() : throw new StoreUnavailableException();

    public Task Follow(ISessionFollower follower)
    {
        _followers.Add(follower);
        return Task.CompletedTask;
    }

    public Task Unfollow(ISessionFollower follower)
    {
        _followers.Remove(follower);
        return Task.CompletedTask;
    }

    public Task FollowAsync(RunFollower follower)
    {
        _inboxes ??= new(_context.Id, _followers, _publisher ?? throw new InvalidOperationException("This silo has no streams."), _context.Time);
        _inboxes.AddOrRenew(follower);
        return Task.CompletedTask;
    }

    public Task UnfollowAsync(RunFollower follower)
    {
        _inboxes?.Remove(follower);
        return Task.CompletedTask;
    }

    public async Task Nudge()
    {
        if (await _stored.Refresh()) await _effects.Apply();
        else _deadlines.Arm();
    }

    public async Task Overdue()
    {
        // Reload only if another activation has written. A reload restarts the worker's grace period, and this method is called every
        // minute.
        if (await _stored.CatchUp()) await CheckDeadlines();
        else _deadlines.Arm();
    }

    public async Task PlaceKept(WorkerId worker, AssignmentId assignment)
    {
        if (!await _stored.CatchUp()) return;
        _worker.ForgetActivity();
        if (_stored.Current?.IsCurrent(worker, assignment) == true)
            await _context.Attempt(() => GrainFactory.GetGrain<IAgentWorker>(worker.Value).Keep(_context.Id, assignment));
        else if (_stored.Current is not null)
            _worker.Dismiss(worker, assignment);
        else
            await _context.Attempt(() => GrainFactory.GetGrain<IAgentWorker>(worker.Value).Release(assignment));
        await _effects.Apply();
    }

    public Task PlaceNeeded(WorkerId worker, AssignmentId assignment) => LetWorkerGo(new(worker, assignment, IsStopping: false));

    public async Task<bool> WorkerStops(WorkerId worker, AssignmentId assignment)
    {
        await LetWorkerGo(new(worker, assignment, IsStopping: true));
        return !_stored.IsStale && _stored.Current is { } session && (!session.IsCurrent(worker, assignment) || session.Placement.Lost);
    }

    public Task WorkerChanged(WorkerId worker, AssignmentId assignment, bool lost) => _effects.TakeWorkerUpdate(
        lost ? new SessionInput.WorkerGone(worker, assignment, SilentWorkerContext.IsSilent) : new SessionInput.WorkerBack(worker, assignment));

    public async Task ReceiveReminder(string reminderName, TickStatus status)
    {
        if (!await _stored.Refresh()) return;
        await CheckDeadlines();
        if (_stored.Current is not { Ended: false }) await _deadlines.DropReminder();
    }

    void ISessionListener.Loaded(bool first)
    {
        AnswerWaiters();
        _effects.Restart();
        if (first && _stored.Current is not null) _deadlines.ArmAtOnce();
    }

    void ISessionListener.LoadFailed() => _deadlines.Arm();

    void ISessionListener.Committed(Session? before, Session after, ImmutableArray<StoredEvent> events)
    {
        _effects.NoteCommit(before, after);
        _inboxes?.RemoveExpired();
        _followers.Tell(events);
        AnswerWaiters();
    }

    void ISessionListener.CommitFailed()
    {
        _targets.StopTaking();
        _deadlines.GiveGrace();
        _deadlines.Arm();
    }

    void ISessionListener.Superseded(bool isStored)
    {
        _targets.StopTaking();
        Leave();
        // The other activation's server may already be gone, so trigger a new activation to take over the session.
        if (isStored) _ = _context.Attempt(() => GrainFactory.GetGrain<IExecutionSession>(_context.Id.Value).Nudge()).AsTask();
    }

    private async Task LetWorkerGo(SessionInput.WorkerWanted wanted)
    {
        if (!await _stored.CatchUp()) return;
        await _stored.Commit(SessionMachine.Decide(_stored.Current, wanted, _stored.Now("system")));
        await _effects.Apply();
    }

    /// <summary>Handles the timer. A tick is only a hint to compare the current time with the session's deadlines.</summary>
    private async Task Tick()
    {
        _deadlines.Fired();
        if (!await _stored.Refresh())
        {
            _deadlines.Arm();
            return;
        }

        if (_effects.HasWorkerUpdate) await _effects.TakeWorkerUpdate();
        await CheckDeadlines();
    }

    private async Task CheckDeadlines()
    {
        if (_stored.Current is { Ended: false } session && _deadlines.IsDue(session))
        {
            if (await _queue.GivesTime(session)) _deadlines.GiveGrace();
            else await _stored.Commit(await _targets.Decide(new SessionInput.TimePassed(_deadlines.AckedAt(session)), _stored.Now("system")));
        }

        await _effects.Apply();
        await _deadlines.KeepReminder();
    }

    /// <summary>Returns the session, or null if it does not exist. Falls back to the last known state while the store is unavailable.</summary>
    private async ValueTask<Session?> Known() =>
        await _stored.Refresh() || _stored.Current is not null ? _stored.Current : throw new StoreUnavailableException();

    /// <summary>
    /// Releases callers that wait for the session to end. The end is seen either in a commit or in a reload after a commit with an unknown
    /// outcome.
    /// </summary>
    private void AnswerWaiters()
    {
        if (_stored.Current is { Ended: true }) _end?.TrySetResult();
    }

    /// <summary>
    /// Deactivates the grain and releases all waiters, because the next activation cannot start until every pending call has returned.
    /// </summary>
    private void Leave()
    {
        _context.IsLeaving = true;
        _end?.TrySetResult();
        DeactivateOnIdle();
    }

    private static ImmutableArray<FrameReceipt> Resend(ImmutableArray<SessionFrame> frames) =>
        [.. frames.Select(_ => new FrameReceipt(false, false, ApiError.Unavailable))];
}
