using Cavra.Actors.Operations;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions;

/// <summary>Timeouts and limits for sessions, bound from the server's settings. Changes do not affect deadlines that are already set.</summary>
public sealed record SessionOptions
{
    // Enough doublings for any configurable SLA to exceed a day, without overflowing a `TimeSpan`.
    private const int MaxSlaDoublings = 17;
    private static readonly TimeSpan MaxEscalatedSla = TimeSpan.FromDays(1);

    /// <summary>
    /// The time for a selected worker to acknowledge its assignment (<c>CAVRA_ASSIGNMENT__ACK_TIMEOUT</c>). The default is 5 seconds.
    /// </summary>
    public TimeSpan AckTimeout { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>The time from the acknowledgement until the worker must report its pre-flight result. The default is 60 seconds.</summary>
    public TimeSpan PreflightTimeout { get; init; } = TimeSpan.FromSeconds(60);

    /// <summary>
    /// The delays after successive failed assignments (<c>CAVRA_ASSIGNMENT__BACKOFF</c>). The last value applies to all further failures.
    /// The default is 5, 15 and 45 seconds.
    /// </summary>
    public ImmutableArray<TimeSpan> AssignmentBackoff { get; init; } = [TimeSpan.FromSeconds(5), TimeSpan.FromSeconds(15), TimeSpan.FromSeconds(45)];

    /// <summary>The number of assignment attempts before the session fails (<c>CAVRA_ASSIGNMENT__ATTEMPTS</c>). The default is 3.</summary>
    public int AssignmentAttempts { get; init; } = 3;

    /// <summary>How long a session waits for a matching worker (<c>CAVRA_ASSIGNMENT__QUEUE_TIMEOUT</c>). The default is 30 minutes.</summary>
    public TimeSpan QueueTimeout { get; init; } = TimeSpan.FromMinutes(30);

    /// <summary>How long automatic rollbacks keep their saved copies (<c>CAVRA_SAVED_COPIES__AGE</c>). The default is 7 days.</summary>
    public TimeSpan SavedCopyLifetime { get; init; } = PlannedUndo.DefaultLifetime;

    /// <summary>
    /// The extra time after a step's timeout before a missing result marks the worker as unreachable. The default is 30 seconds.
    /// </summary>
    public TimeSpan ResultGracePeriod { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>The time allowed for stopping a running step. The default is 30 seconds.</summary>
    public TimeSpan StopTimeout { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>
    /// How long a crashed worker has to restart and confirm that its step has stopped. After that, operators may be making manual repairs,
    /// so only they can start the rollback. The default is 5 minutes.
    /// </summary>
    public TimeSpan CrashConfirmationWindow { get; init; } = TimeSpan.FromMinutes(5);

    /// <summary>The approval SLA for prod (<c>CAVRA_APPROVALS__SLA__PROD</c>). The default is 10 minutes.</summary>
    public TimeSpan ApprovalSlaProd { get; init; } = TimeSpan.FromMinutes(10);

    /// <summary>The approval SLA for staging (<c>CAVRA_APPROVALS__SLA__STAGING</c>). The default is 30 minutes.</summary>
    public TimeSpan ApprovalSlaStaging { get; init; } = TimeSpan.FromMinutes(30);

    /// <summary>The approval SLA for dev (<c>CAVRA_APPROVALS__SLA__DEV</c>). The default is 30 minutes.</summary>
    public TimeSpan ApprovalSlaDev { get; init; } = TimeSpan.FromMinutes(30);

    /// <summary>
    /// How long before an approval expires its approvers are reminded (<c>CAVRA_APPROVALS__REMIND_BEFORE</c>), capped at half of the SLA.
    /// The default is 2 minutes; zero disables reminders.
    /// </summary>
    public TimeSpan ApprovalReminderLeadTime { get; init; } = TimeSpan.FromMinutes(2);

    /// <summary>The delays after which reminders are sent for an unanswered question (<c>CAVRA_QUESTIONS__REMIND_AFTER</c>).</summary>
    public ImmutableArray<TimeSpan> QuestionReminderDelays { get; init; } = [TimeSpan.FromMinutes(10), TimeSpan.FromHours(1), TimeSpan.FromDays(1)];

    /// <summary>How long a session keeps its worker slot while it waits for target locks. The default is 15 seconds.</summary>
    public TimeSpan TargetWaitTimeout { get; init; } = TimeSpan.FromSeconds(15);

    /// <summary>
    /// The extra time that workers get for deadlines that passed during a server restart or database outage. The default is 20 seconds.
    /// </summary>
    public TimeSpan RestartGrace { get; init; } = TimeSpan.FromSeconds(20);

    /// <summary>Waits shorter than this do not register a durable Orleans reminder (docs/adr/0003). The default is 2 seconds.</summary>
    public TimeSpan DurableReminderThreshold { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>The delay before retrying a failed side effect, such as sending a frame or calling a grain. The default is 1 second.</summary>
    public TimeSpan EffectRetryDelay { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>How often a session that is waiting for a worker repeats its request to the dispatcher. The default is 1 minute.</summary>
    public TimeSpan DispatchRefreshInterval { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>Returns how long an approval stays open: the environment's SLA, doubled for each earlier expiry, up to one day.</summary>
    /// <param name="expiredCount">The number of earlier requests for the same approval that expired.</param>
    public TimeSpan GetApprovalSla(TargetEnvironment environment, int expiredCount = 0)
    {
        var sla = environment switch
        {
            TargetEnvironment.Prod => ApprovalSlaProd,
            TargetEnvironment.Staging => ApprovalSlaStaging,
            _ => ApprovalSlaDev,
        };
        return RetryDelay.CalculateBackoff(Math.Min(expiredCount, MaxSlaDoublings) + 1, sla, sla > MaxEscalatedSla ? sla : MaxEscalatedSla);
    }

    /// <summary>Returns when to remind the approvers of an approval, or null if no reminder is sent.</summary>
    public DateTimeOffset? GetApprovalReminderTime(DateTimeOffset requested, DateTimeOffset expires)
    {
        if (ApprovalReminderLeadTime <= TimeSpan.Zero || expires <= requested) return null;
        var half = (expires - requested) / 2;
        return expires - (ApprovalReminderLeadTime < half ? ApprovalReminderLeadTime : half);
    }

    /// <summary>Returns the delay after the given number of failed assignments, starting at 1.</summary>
    public TimeSpan GetAssignmentBackoff(int failures) =>
        AssignmentBackoff.IsEmpty ? TimeSpan.Zero : AssignmentBackoff[Math.Clamp(failures, 1, AssignmentBackoff.Length) - 1];
}
