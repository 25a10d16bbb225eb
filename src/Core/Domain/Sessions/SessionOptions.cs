using Cavra.Actors.Operations;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions;

/// <summary>
/// The limits of time and number that a session keeps; the host binds them from its settings. Deadlines already given out stay as they are.
/// </summary>
public sealed record SessionOptions
{
    // Beyond a day for every SLA that can be configured, and within the range of a duration.
    private const int MostDoublings = 17;
    private static readonly TimeSpan RarestApproval = TimeSpan.FromDays(1);

    /// <summary>Until when a chosen worker must say ACK (<c>CAVRA_ASSIGNMENT__ACK_TIMEOUT</c>); 5 s by default.</summary>
    public TimeSpan AckTimeout { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>From the ACK until the pre-flight must be reported; 60 s.</summary>
    public TimeSpan PreflightTimeout { get; init; } = TimeSpan.FromSeconds(60);

    /// <summary>
    /// Waits after the first, second, ... failed assignment (<c>CAVRA_ASSIGNMENT__BACKOFF</c>); the last one counts for all beyond. 5, 15, 45 s by
    /// default.
    /// </summary>
    public ImmutableArray<TimeSpan> AssignmentBackoff { get; init; } = [TimeSpan.FromSeconds(5), TimeSpan.FromSeconds(15), TimeSpan.FromSeconds(45)];

    /// <summary>Assignment attempts before the session fails (<c>CAVRA_ASSIGNMENT__ATTEMPTS</c>); 3 by default.</summary>
    public int AssignmentAttempts { get; init; } = 3;

    /// <summary>How long a session waits for a worker that fits (<c>CAVRA_ASSIGNMENT__QUEUE_TIMEOUT</c>); 30 min.</summary>
    public TimeSpan QueueTimeout { get; init; } = TimeSpan.FromMinutes(30);

    /// <summary>What a result may take beyond its step's timeout before the worker counts as out of reach; 30 s.</summary>
    public TimeSpan ResultSlack { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>How long stopping a running step may take; 30 s.</summary>
    public TimeSpan StopTimeout { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>
    /// How long a crashed worker has to restart and confirm that its step has stopped; 5 min. After that, operators may be repairing things by hand,
    /// so only they start the rollback.
    /// </summary>
    public TimeSpan CrashConfirmationWindow { get; init; } = TimeSpan.FromMinutes(5);

    /// <summary>Approval SLA for prod (<c>CAVRA_APPROVALS__SLA__PROD</c>); 10 min by default.</summary>
    public TimeSpan ApprovalSlaProd { get; init; } = TimeSpan.FromMinutes(10);

    /// <summary>Approval SLA for staging (<c>CAVRA_APPROVALS__SLA__STAGING</c>); 30 min by default.</summary>
    public TimeSpan ApprovalSlaStaging { get; init; } = TimeSpan.FromMinutes(30);

    /// <summary>Approval SLA for dev (<c>CAVRA_APPROVALS__SLA__DEV</c>); 30 min by default.</summary>
    public TimeSpan ApprovalSlaDev { get; init; } = TimeSpan.FromMinutes(30);

    /// <summary>
    /// How long before an open approval expires its approvers are reminded (<c>CAVRA_APPROVALS__REMIND_BEFORE</c>), at most half of the SLA;
    /// 2 min, zero for never.
    /// </summary>
    public TimeSpan ApprovalReminder { get; init; } = TimeSpan.FromMinutes(2);

    /// <summary>How long after a question people are told of it again, while nobody answers (<c>CAVRA_QUESTIONS__REMIND_AFTER</c>).</summary>
    public ImmutableArray<TimeSpan> QuestionReminders { get; init; } = [TimeSpan.FromMinutes(10), TimeSpan.FromHours(1), TimeSpan.FromDays(1)];

    /// <summary>How long a session that waits for targets keeps its worker's place; 15 s.</summary>
    public TimeSpan TargetWaitTimeout { get; init; } = TimeSpan.FromSeconds(15);

    /// <summary>What workers get after a restart or a database outage, before a deadline that they could not meet counts; 20 s.</summary>
    public TimeSpan RestartGrace { get; init; } = TimeSpan.FromSeconds(20);

    /// <summary>A wait shorter than this has no durable reminder (docs/adr/0003); 2 s.</summary>
    public TimeSpan ReminderAfter { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>Before an effect that failed (a frame, a grain call) is tried again; 1 s.</summary>
    public TimeSpan EffectRetry { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>How often a session that waits for a worker asks the dispatcher again; 1 min.</summary>
    public TimeSpan SearchRefresh { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>How long an approval of an environment may wait: its SLA, doubled for each time that nobody answered, up to a day.</summary>
    /// <param name="unanswered">How often it was asked for before.</param>
    public TimeSpan ApprovalSla(TargetEnvironment environment, int unanswered = 0)
    {
        var sla = environment switch
        {
            TargetEnvironment.Prod => ApprovalSlaProd,
            TargetEnvironment.Staging => ApprovalSlaStaging,
            _ => ApprovalSlaDev,
        };
        return RetryDelay.Calculate(Math.Min(unanswered, MostDoublings) + 1, sla, sla > RarestApproval ? sla : RarestApproval);
    }

    /// <summary>When approvers are reminded of an approval that was requested and expires then; null for never.</summary>
    public DateTimeOffset? RemindAt(DateTimeOffset requested, DateTimeOffset expires)
    {
        if (ApprovalReminder <= TimeSpan.Zero || expires <= requested) return null;
        var half = (expires - requested) / 2;
        return expires - (ApprovalReminder < half ? ApprovalReminder : half);
    }

    /// <summary>The wait after the n-th failed assignment (1, 2, ...).</summary>
    public TimeSpan Backoff(int failures) =>
        AssignmentBackoff.IsEmpty ? TimeSpan.Zero : AssignmentBackoff[Math.Clamp(failures, 1, AssignmentBackoff.Length) - 1];
}
