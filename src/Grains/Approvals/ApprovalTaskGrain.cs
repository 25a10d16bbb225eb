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
    private static readonly TimeSpan DurableReminderDelay = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan ReminderPeriod = TimeSpan.FromMinutes(1);

    /// <summary>
    /// How long an open approval stays in memory after its last use. A closed approval uses the grain class's collection age.
    /// </summary>
    private static readonly TimeSpan OpenApprovalLifetime = TimeSpan.FromMinutes(15);

    private Approval? _approval;
    private ApprovalId _id;
    private IGrainTimer? _timer;
    private bool _hasReminder;

    public override async Task OnActivateAsync(CancellationToken cancellationToken)
    {
        _id = new ApprovalId(this.GetPrimaryKeyString());
        _timer = this.RegisterGrainTimer(
            static (self, _) => self.OnTimerAsync(),
            this,
            new GrainTimerCreationOptions(Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan) { KeepAlive = true }
        );
        _approval = await store.LoadApprovalAsync(_id);
        ScheduleTimer();
    }

    public async Task<Approval> OpenApprovalAsync(ApprovalRequest request)
    {
        var predecessor = _approval is null && request.EscalatedFrom is { } id ? await store.LoadApprovalAsync(id) : null;
        var refusal = await ExecuteCommandAsync(now => new ApprovalCommand.Open(request, now, predecessor), Actor.ForSystem(request.Tenant), null);
        return refusal is null ? _approval! : throw new StoreUnavailableException(refusal.Detail);
    }

    public async Task<ApprovalReply> CastVoteAsync(ApprovalBallot ballot)
    {
        var refusal = await ExecuteCommandAsync(now => new ApprovalCommand.Vote(ballot, now), ballot.Actor, ballot.TraceId);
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
            await audit.WriteEntryAsync(row, CancellationToken.None);
        }

        return new(_approval, refusal);
    }

    public async Task<Approval?> VoidApprovalAsync(string reason)
    {
        if (_approval is null) return null;
        var refusal = await ExecuteCommandAsync(now => new ApprovalCommand.Void(reason, now), Actor.ForSystem(_approval.Request.Tenant), null);
        return refusal is null ? _approval : throw new StoreUnavailableException(refusal.Detail);
    }

    public Task<Approval?> GetApprovalAsync() => Task.FromResult(_approval);

    public async Task ReceiveReminder(string reminderName, TickStatus status)
    {
        _hasReminder = true;
        await OnTimerAsync();
    }

    private async Task<Refusal?> ExecuteCommandAsync(Func<DateTimeOffset, ApprovalCommand> createCommand, Actor actor, string? traceId)
    {
        var (outcome, refusal) = await EvaluateAndSaveAsync(createCommand, actor, traceId);
        // Another activation saved first. Reload and evaluate the command against its state.
        if (outcome == AppendOutcome.Conflict && await TryReloadApprovalAsync())
            (outcome, refusal) = await EvaluateAndSaveAsync(createCommand, actor, traceId);

        if (outcome == AppendOutcome.Committed) return refusal;

        // The stored state is unknown, so deactivate; the next activation reloads it.
        LogSaveFailed(_id, outcome);
        DeactivateOnIdle();
        return Refusal.Create(ApiError.Unavailable, "Could not save the approval. Try again.");
    }

    private async Task<bool> TryReloadApprovalAsync()
    {
        try
        {
            _approval = await store.LoadApprovalAsync(_id);
            ScheduleTimer();
            return true;
        }
        catch (StoreUnavailableException)
        {
            return false;
        }
    }

    private async Task<(AppendOutcome Outcome, Refusal? Refusal)> EvaluateAndSaveAsync(
        Func<DateTimeOffset, ApprovalCommand> createCommand,
        Actor actor,
        string? traceId
    )
    {
        var now = time.GetUtcNow();
        var decision = ApprovalMachine.HandleCommand(_approval, createCommand(now));
        if (decision.Events.IsEmpty) return (AppendOutcome.Committed, decision.Refusal);
        var next = ApprovalMachine.ApplyEvents(_approval, decision.Events)! with { Version = (_approval?.Version ?? 0) + 1 };
        var expired = decision.Events is [ApprovalEvent.Expired { Reason: ApprovalMachine.SlaReason }];
        var rows = ApprovalProjection.BuildAuditEntries(next, decision.Events, expired ? Actor.ForSystem(next.Request.Tenant) : actor, traceId, now);
        var outcome = await store.SaveApprovalAsync(next, rows, ApprovalProjection.BuildOutboxRows(next, decision.Events));
        if (outcome != AppendOutcome.Committed) return (outcome, null);
        _approval = next;
        ScheduleTimer();
        if (!ApprovalMachine.IsOpen(_approval)) _ = NotifySessionAsync(_approval.Request.Session);
        return (outcome, decision.Refusal);
    }

    private async Task OnTimerAsync()
    {
        if (_approval is not null)
        {
            await ExecuteCommandAsync(now => new ApprovalCommand.Tick(now), Actor.ForSystem(_approval.Request.Tenant), null);
            if (_approval is not null && ApprovalMachine.IsOpen(_approval) && !_hasReminder) await RegisterSlaReminderAsync();
        }

        if (!ApprovalMachine.IsOpen(_approval)) await UnregisterSlaReminderAsync();
        else ScheduleTimer();
    }

    private void ScheduleTimer()
    {
        if (!ApprovalMachine.IsOpen(_approval))
        {
            // If a reminder is registered, fire the timer once more to unregister it.
            _timer!.Change(_hasReminder ? TimeSpan.Zero : Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
            DelayDeactivation(TimeSpan.Zero);
            return;
        }

        DelayDeactivation(OpenApprovalLifetime);
        var delay = GetNextDeadline(_approval!) - time.GetUtcNow();
        if (!_hasReminder && delay > DurableReminderDelay) delay = DurableReminderDelay;
        _timer!.Change(delay > TimeSpan.Zero ? delay : TimeSpan.Zero, Timeout.InfiniteTimeSpan);
    }

    private static DateTimeOffset GetNextDeadline(Approval approval) =>
        ApprovalMachine.GetReminderTime(approval) is { } remindAt && remindAt < approval.Request.ExpiresAt ? remindAt : approval.Request.ExpiresAt;

    private async Task RegisterSlaReminderAsync()
    {
        _hasReminder = true;
        try
        {
            var due = GetNextDeadline(_approval!) - time.GetUtcNow();
            await this.RegisterOrUpdateReminder(ReminderName, due > TimeSpan.Zero ? due : TimeSpan.Zero, ReminderPeriod);
        }
        catch (Exception e)
        {
            LogReminderFailed(e, _id);
        }
    }

    private async Task UnregisterSlaReminderAsync()
    {
        if (!_hasReminder) return;
        try
        {
            if (await this.GetReminder(ReminderName) is { } reminder) await this.UnregisterReminder(reminder);
            _hasReminder = false;
        }
        catch (Exception e)
        {
            LogReminderFailed(e, _id);
        }
    }

    private async Task NotifySessionAsync(SessionId session)
    {
        try
        {
            await GrainFactory.GetGrain<IExecutionSession>(session.Value).RequestReconcileAsync();
        }
        catch (Exception e)
        {
            LogSessionNotificationFailed(e, _id);
        }
    }

    [LoggerMessage(2201, LogLevel.Warning, "Approval {ApprovalId}: save failed with outcome {Outcome}")]
    private partial void LogSaveFailed(ApprovalId approvalId, AppendOutcome outcome);

    [LoggerMessage(2202, LogLevel.Warning, "Approval {ApprovalId}: could not update its reminder")]
    private partial void LogReminderFailed(Exception error, ApprovalId approvalId);

    [LoggerMessage(2203, LogLevel.Debug, "Approval {ApprovalId}: could not notify its run")]
    private partial void LogSessionNotificationFailed(Exception error, ApprovalId approvalId);
}
