namespace Cavra.Actors.Simulation;

/// <summary>
/// The rare situations that a suite of simulation runs must reach. Each is counted, because a situation that is never reached is untested.
/// </summary>
internal static class CoverageSituation
{
    public const string Completed = "session completed";
    public const string Failed = "session failed";
    public const string Cancelled = "session cancelled";
    public const string TicketBusy = "two creates for one ticket";
    public const string CreateRepeated = "create repeated after an unknown outcome";
    public const string KeyReplayed = "idempotency key answered again";
    public const string RollbackAfterGrant = "rollback after its grant stopped";
    public const string GrantRevokedInRun = "grant revoked during a run";
    public const string GrantExpiredInRun = "grant expired during a run";
    public const string GrantUsedUp = "grant had no use left";
    public const string NoAck = "no ACK in time";
    public const string LateAck = "ACK after its assignment ended";
    public const string AssignmentRefused = "worker refused the assignment";
    public const string PreflightFailed = "pre-flight failed";
    public const string FailedAssignment = "assignment attempts used up";
    public const string StaleFrame = "report under an old fence refused";
    public const string DuplicateFrame = "report taken before answered as duplicate";
    public const string OutOfOrder = "report out of order";
    public const string ResultAfterEnd = "result after the session's end";
    public const string CommandRepeated = "command received again by its worker";
    public const string CommandNotHeld = "command for an assignment not held";
    public const string WorkerLostInStep = "worker lost while a step ran";
    public const string WorkerLostBetween = "worker lost between steps";
    public const string WorkerRecovered = "lost worker came back";
    public const string LostAttemptOverlapped = "lost run went on beside the next one";
    public const string LateOutcome = "outcome of a lost run told later";
    public const string UnknownAfterRestart = "worker restarted while its step ran";
    public const string ResultFromJournal = "result reported from the journal after a restart";
    public const string ZombieHeldBack = "zombie without lease started nothing";
    public const string WaitedForTurn = "step waited for its turn on a full worker";
    public const string Revoked = "heartbeat revoked an assignment";
    public const string CrashWithActiveSessions = "host crashed with live sessions";
    public const string CrashAtCommit = "host crashed between commit and answer";
    public const string CommitUnknown = "commit done, answer lost";
    public const string CommitNotDone = "commit failed before it was done";
    public const string Conflict = "version conflict";
    public const string StoreOverloaded = "store overloaded";
    public const string Outage = "store outage with live sessions";
    public const string Partitioned = "worker behind a partition";
    public const string ChannelReplaced = "channel cut and opened again";
    public const string WorkerOffline = "worker held to be offline";
    public const string Drained = "worker drained";
    public const string Approved = "approval given";
    public const string Rejected = "approval rejected";
    public const string AutoApproved = "approval given by rule";
    public const string ApprovalExpired = "approval expired, successor opened";
    public const string ApprovalVoided = "approval voided";
    public const string VoteRace = "approve against reject at once";
    public const string DoubleClick = "approved twice at once";
    public const string SelfApproval = "self approval refused";
    public const string VoteTooLate = "vote on what was decided";
    public const string RolloutStopped = "host failed before the last one was begun";
    public const string HostsOutOfOrder = "hosts ended in another order than they began";
    public const string HostRolledBack = "step taken back on a host";
    public const string RemoteWorkContinued = "server went on after its client's end";
    public const string StepFailed = "step failed";
    public const string StepTimedOut = "step timed out";
    public const string StepRetried = "step retried";
    public const string RolledBack = "rollback done";
    public const string RollbackFailed = "rollback failed";
    public const string RollbackMoved = "rollback on another assignment";
    public const string CancelWhileRunning = "cancelled while a step ran";
    public const string CancelWhileQueued = "cancelled while queued";
    public const string CancelWhileWaiting = "cancelled while an approval was open";
    public const string PausedByOperator = "paused by an operator";
    public const string Resumed = "resumed";
    public const string TargetWaited = "session waited for a target";
    public const string TargetAcquiredAfterWait = "waiting session got its targets";
    public const string TargetReleased = "paused session gave back targets that it had not acted on";
    public const string WorkerReleased = "waiting session gave its worker back";
    public const string BudgetExhausted = "action budget used up, a human asked";
    public const string QueueTimeout = "queue timeout";
    public const string DoubleActivation = "two activations of one session wrote, one was let";
    public const string BackoutQueued = "backed out while queued or assigned";
    public const string BackoutWaiting = "backed out while an approval was open";
    public const string BackoutExecuting = "backed out while executing";
    public const string BackoutPaused = "backed out while paused";
    public const string BackoutRollback = "backed out while rolling back";
    public const string ExpiryLate = "approval expired while no timer fired";
    public const string VoteAtExpiry = "votes around the instant of expiry";
    public const string DigestMismatch = "vote on another digest refused";
    public const string VotedTwice = "second vote of one person refused";
    public const string TwoKeys = "approval given by two people";
    public const string RollbackDenied = "rollback denied by policy";
    public const string ClockForwardInStep = "clock stepped forward while a step ran";
    public const string ClockBackWhileWaiting = "clock stepped back while an approval waited";

    public const string SecretPrinted = "secret printed";
    public const string SecretEncoded = "secret printed in another form";
    public const string SecretSplit = "secret printed over two pieces";
    public const string LostWhileWaiting = "worker lost while an approval was open";
    public const string StoppedWhileWaiting = "worker stopped while its session waited";
    public const string DataLost = "worker started again without its data folder";
    public const string ApprovedWhileStopped = "approved while the worker was stopped";
    public const string WorkerSlotYielded = "waiting session gave its place to another";
    public const string LostWhilePaused = "worker lost while paused";
    public const string Unresponsive = "no result in time";
    public const string OtherWorkerApproval = "approved for one worker, asked again for another";
    public const string RetryNeedsHuman = "runbook's own retry asked a human";
    public const string RetryOfRolledBack = "step run again that was rolled back";
    public const string ThreeRolledBack = "three steps to be rolled back at once";
    public const string RollbackOfRetried = "rollback of what an earlier attempt did";
    public const string RollbackWithoutWorker = "rollback began without a worker";
    public const string StopForRollback = "running step stopped for a rollback";
    public const string PauseAfterStep = "pause after the running step";
    public const string PausedBetweenHosts = "paused between the hosts of a step";
    public const string StopForPause = "running step stopped for a pause";
    public const string FinalGate = "approval after the last step";
    public const string FinalGateRejected = "approval after the last step rejected";
    public const string EscalatedTwice = "approval expired a second time";
    public const string RejectedAfterVote = "rejected after a vote in favour";
    public const string CancelWhilePaused = "cancelled while paused";
    public const string CancelDuringRollback = "cancelled during a rollback";
    public const string LateSuccess = "lost run turned out well";
    public const string LostTwice = "session lost two workers";
    public const string ResumedPastFailure = "resumed past a failed step";
    public const string HostSkipped = "group went on without a host";
    public const string AnsweredTwice = "question answered twice at once";
    public const string InvalidAnswer = "answer refused that does not fit its question";
    public const string AnsweredLate = "answer after its question was over";
    public const string NeverAnswered = "question that nobody answered in time";
    public const string ManualStepNotDone = "person could not do a step";
    public const string ManualRollbackDone = "step taken back by a person";
    public const string ManualRollbackNotDone = "step not taken back by a person";
    public const string StoppedByPolicy = "step stopped by a new requirement";
    public const string StoppedByInventory = "step stopped by a changed host";
    public const string AskedUnderNewPolicy = "approval requested for a new requirement";
    public const string CommitsLost = "failover lost commits of an active session";
    public const string LostChangeRepeatedOnRequest = "lost change repeated after a person continued";
    public const string SustainedOverload = "store overloaded for a long time";
    public const string RollbackInFreeze = "rollback ran during a freeze";
    public const string PreviewChanged = "preview showed something else right before its step";

    /// <summary>
    /// A frozen worker's step outlived its timeout while another session wanted its target. This is too rare to require within a thousand
    /// seeds.
    /// </summary>
    public static readonly string OrphanPastDeadline = "orphan beyond its bound";

    /// <summary>All situations that a suite must reach.</summary>
    public static ImmutableArray<string> All { get; } =
        [.. typeof(CoverageSituation).GetFields().Where(f => f.IsLiteral).Select(f => (string)f.GetRawConstantValue()!)];
}

/// <summary>Counts how often each situation was reached.</summary>
internal sealed class SituationCounts
{
    private readonly SortedDictionary<string, long> _counts = new(StringComparer.Ordinal);

    public IReadOnlyDictionary<string, long> Counts => _counts;

    public void Increment(string situation) => _counts[situation] = _counts.GetValueOrDefault(situation) + 1;

    public void Add(SituationCounts other)
    {
        foreach (var (name, count) in other._counts) _counts[name] = _counts.GetValueOrDefault(name) + count;
    }

    public IEnumerable<string> GetUnreachedSituations() => CoverageSituation.All.Where(s => !_counts.ContainsKey(s));
}
