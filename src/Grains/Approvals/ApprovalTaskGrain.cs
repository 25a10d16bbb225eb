using Cavra.Actors.Approvals;
using Cavra.Actors.Domain.Approvals;
using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Identity;
using Cavra.Actors.Journal;
using Cavra.Actors.Queries;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.Grains.Approvals;

/// <summary>
/// Hosts <see cref="ApprovalMachine"/> for one approval. It evaluates a command, saves the row with its audit and outbox rows in one
/// transaction, updates its state, replies and notifies the session. The grain is not reentrant, so concurrent votes are evaluated one
/// after another.
/// </summary>
[GrainType("approvaltask")]
[CollectionAgeLimit(Minutes = 2)]
internal sealed partial class ApprovalTaskGrain(IApprovalStore store, IAuditLog audit, TimeProvider time, ILogger<ApprovalTaskGrain> log)
    : Grain, IApprovalTask, IRemindable
{
    private const string ReminderName = "sla";

    /// <summary>
    /// An approval that is still open after this delay gets a durable reminder. Most are decided sooner, and startup recovery reactivates
    /// the open ones.
    /// </summary>
    private static readonly TimeSpan ReminderAfter = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan ReminderPeriod = TimeSpan.FromMinutes(1);

    /// <summary>
    /// How long an open approval stays in memory after its last use. A closed approval uses the grain class's collection age.
    /// </summary>
    private static readonly TimeSpan OpenStays = TimeSpan.FromMinutes(15);

    private Approval? _task;
    private ApprovalId _id;
    private IGrainTimer? _timer;
    private bool _reminded;

    public override async Task OnActivateAsync(CancellationToken cancellationToken)
    {
        _id = new ApprovalId(this.GetPrimaryKeyString());
        _timer = this.RegisterGrainTimer(
            static (self, _) => self.OnTimer(),
            this,
            new GrainTimerCreationOptions(Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan) { KeepAlive = true }
        );
        _task = await store.Load(_id);
        Arm();
    }

    public async Task<Approval> Open(ApprovalRequest request)
    {
        var refusal = await Execute(now => new ApprovalCommand.Open(request, now), Actor.System(request.Tenant), null);
        return refusal is null ? _task! : throw new StoreUnavailableException(refusal.Detail);
    }

    public async Task<ApprovalReply> Vote(ApprovalBallot ballot)
    {
        var refusal = await Execute(now => new ApprovalCommand.Vote(ballot, now), ballot.Actor, ballot.TraceId);
        if (refusal is not null && refusal.Code != ApiError.Unavailable)
        {
            var row = new AuditEntry(
                time.GetUtcNow(),
                ballot.Actor.Subject,
                ballot.Actor.Tenant,
                "approval.vote",
                _id.Value,
                refusal.Code,
                ballot.Actor.Ip,
                ballot.TraceId
            );
            await audit.Write(row, CancellationToken.None);
        }

        return new(_task, refusal);
    }

    public async Task<Approval?> Void(string reason)
    {
        if (_task is null) return null;
        var refusal = await Execute(now => new ApprovalCommand.Void(reason, now), Actor.System(_task.Request.Tenant), null);
        return refusal is null ? _task : throw new StoreUnavailableException(refusal.Detail);
    }

    public Task<Approval?> View() => Task.FromResult(_task);

    public async Task ReceiveReminder(string reminderName, TickStatus status)
    {
        _reminded = true;
        await OnTimer();
    }

    private async Task<Refusal?> Execute(Func<DateTimeOffset, ApprovalCommand> command, Actor actor, string? traceId)
    {
        var (outcome, refusal) = await TryCarry(command, actor, traceId);
        // Another activation saved first. Reload and evaluate the command against its state.
        if (outcome == AppendOutcome.Conflict && await Reload()) (outcome, refusal) = await TryCarry(command, actor, traceId);

        if (outcome == AppendOutcome.Committed) return refusal;

        // The stored state is unknown, so deactivate; the next activation reloads it.
        LogSaveFailed(_id, outcome);
        DeactivateOnIdle();
        return Refusal.Of(ApiError.Unavailable, "Could not save the approval. Try again.");
    }

    private async Task<bool> Reload()
    {
        try
        {
            _task = await store.Load(_id);
            Arm();
            return true;
        }
        catch (StoreUnavailableException)
        {
            return false;
        }
    }

    private async Task<(AppendOutcome Outcome, Refusal? Refusal)> TryCarry(
        Func<DateTimeOffset, ApprovalCommand> command,
        Actor actor,
        string? traceId
    )
    {
        var now = time.GetUtcNow();
        var decision = ApprovalMachine.Decide(_task, command(now));
        if (decision.Events.IsEmpty) return (AppendOutcome.Committed, decision.Refusal);
        var next = ApprovalMachine.Apply(_task, decision.Events)! with { Version = (_task?.Version ?? 0) + 1 };
        var expired = decision.Events is [ApprovalEvent.Expired { Reason: ApprovalMachine.Sla }];
        var rows = ApprovalProjection.Audit(next, decision.Events, expired ? Actor.System(next.Request.Tenant) : actor, traceId, now);
        var outcome = await store.Save(next, rows, ApprovalProjection.Outbox(next, decision.Events));
        if (outcome != AppendOutcome.Committed) return (outcome, null);
        _task = next;
        Arm();
        if (!ApprovalMachine.IsOpen(_task)) _ = Nudge(_task.Request.Session);
        return (outcome, decision.Refusal);
    }

    private async Task OnTimer()
    {
        if (_task is not null)
        {
            await Execute(now => new ApprovalCommand.Tick(now), Actor.System(_task.Request.Tenant), null);
            if (_task is not null && ApprovalMachine.IsOpen(_task) && !_reminded) await SetReminder();
        }

        if (!ApprovalMachine.IsOpen(_task)) await EndReminder();
        else Arm();
    }

    private void Arm()
    {
        if (!ApprovalMachine.IsOpen(_task))
        {
            // If a reminder is registered, fire the timer once more to unregister it.
            _timer!.Change(_reminded ? TimeSpan.Zero : Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
            DelayDeactivation(TimeSpan.Zero);
            return;
        }

        DelayDeactivation(OpenStays);
        var wait = Due(_task!) - time.GetUtcNow();
        if (!_reminded && wait > ReminderAfter) wait = ReminderAfter;
        _timer!.Change(wait > TimeSpan.Zero ? wait : TimeSpan.Zero, Timeout.InfiniteTimeSpan);
    }

    private static DateTimeOffset Due(Approval task) =>
        ApprovalMachine.RemindAt(task) is { } remind && remind < task.Request.ExpiresAt ? remind : task.Request.ExpiresAt;

    private async Task SetReminder()
    {
        _reminded = true;
        try
        {
            var due = Due(_task!) - time.GetUtcNow();
            await this.RegisterOrUpdateReminder(ReminderName, due > TimeSpan.Zero ? due : TimeSpan.Zero, ReminderPeriod);
        }
        catch (Exception e)
        {
            LogReminderFailed(e, _id);
        }
    }

    private async Task EndReminder()
    {
        if (!_reminded) return;
        try
        {
            if (await this.GetReminder(ReminderName) is { } reminder) await this.UnregisterReminder(reminder);
            _reminded = false;
        }
        catch (Exception e)
        {
            LogReminderFailed(e, _id);
        }
    }

    private async Task Nudge(SessionId session)
    {
        try
        {
            await GrainFactory.GetGrain<IExecutionSession>(session.Value).Nudge();
        }
        catch (Exception e)
        {
            LogNudgeFailed(e, _id);
        }
    }

    [LoggerMessage(2201, LogLevel.Warning, "Approval {ApprovalId}: save failed with outcome {Outcome}")]
    private partial void LogSaveFailed(ApprovalId approvalId, AppendOutcome outcome);

    [LoggerMessage(2202, LogLevel.Warning, "Approval {ApprovalId}: could not update its reminder")]
    private partial void LogReminderFailed(Exception error, ApprovalId approvalId);

    [LoggerMessage(2203, LogLevel.Debug, "Approval {ApprovalId}: could not notify its run")]
    private partial void LogNudgeFailed(Exception error, ApprovalId approvalId);
}
