using Cavra.Actors.Credentials;
using Cavra.Actors.Dispatch;
using Cavra.Actors.Hosts;
using Cavra.Actors.Identity;
using Cavra.Actors.Workers.Channel;
using Orleans.CodeGeneration;

namespace Cavra.Actors.Sessions;

/// <summary>One execution of a runbook for a ticket. Keyed by session ID.</summary>
[Alias("cavra.IExecutionSession"), Version(3)]
public interface IExecutionSession : IGrainWithIntegerKey
{
    /// <summary>Executes a user's command and returns the updated session or a refusal.</summary>
    [Alias("Execute")]
    Task<SessionReply> ExecuteCommandAsync(SessionCommand command);

    /// <summary>
    /// Applies a worker's frames in order, in one turn and one commit. Stale or duplicate frames have no effect and are marked as such in
    /// their receipts.
    /// </summary>
    /// <param name="worker">The worker, as identified by the channel's certificate.</param>
    /// <param name="frames">Up to 256 frames for this session.</param>
    [Alias("Report")]
    Task<ImmutableArray<FrameReceipt>> ReportFramesAsync(WorkerId worker, ImmutableArray<SessionFrame> frames);

    /// <summary>
    /// Returns the credentials that the plan grants to a step attempt. Succeeds only while that exact command is dispatched to this worker
    /// and has not started. Does not modify the session.
    /// </summary>
    [Alias("Credentials")]
    Task<CredentialPermit> AuthorizeCredentialsAsync(WorkerId worker, CredentialRun run);

    /// <summary>
    /// Returns the details needed to issue an SSH certificate for a step attempt on a host. Succeeds only while that exact command is
    /// dispatched to this worker and is not being stopped. Does not modify the session.
    /// </summary>
    /// <param name="host">One of the step's hosts.</param>
    [Alias("Login")]
    Task<LoginPermit> AuthorizeLoginAsync(WorkerId worker, CredentialRun run, string host);

    /// <summary>Returns the session's current state, or null if the session does not exist.</summary>
    [Alias("View"), AlwaysInterleave]
    Task<SessionView?> GetViewAsync();

    /// <summary>
    /// Waits until the session finishes or the timeout elapses, then returns its state. Returns null if the session does not exist. If the
    /// grain deactivates, the call returns an unfinished session early and the caller should retry.
    /// </summary>
    /// <param name="timeout">The timeout: at most 25 seconds, which is below the grain call timeout.</param>
    [Alias("AwaitEnd"), AlwaysInterleave]
    Task<SessionView?> WaitForCompletionAsync(TimeSpan timeout);

    /// <summary>Explains what the session is waiting for. Returns null if the session does not exist.</summary>
    [Alias("Why")]
    Task<WhyView?> ExplainWaitAsync();

    /// <summary>
    /// Returns true if the session may still act on its locked targets, because it is active or one of its steps may still be running.
    /// </summary>
    [Alias("HoldsTargets"), AlwaysInterleave]
    Task<bool> IsUsingTargetsAsync();

    /// <summary>Returns whether the session is on its way to asking for its locks. Returns null if the session does not exist.</summary>
    [Alias("WillLock"), AlwaysInterleave]
    Task<bool?> WillRequestLocksAsync();

    /// <summary>
    /// Signals that something the session is waiting for may have changed. The session rechecks and reapplies the side effects that its
    /// state requires. Idempotent.
    /// </summary>
    [Alias("Nudge"), OneWay]
    Task RequestReconcileAsync();

    /// <summary>
    /// Called when the database shows that a session deadline passed without a turn. If another activation has written since, the in-memory
    /// state is stale and is reloaded.
    /// </summary>
    [Alias("Overdue"), OneWay]
    Task OnDeadlineMissedAsync();

    /// <summary>Called when the worker or its channel is lost. Affects only the current assignment.</summary>
    /// <param name="isSilent">Whether the worker went silent instead of closing its connection.</param>
    [Alias("WorkerLost"), OneWay]
    Task OnWorkerLostAsync(WorkerId worker, AssignmentId assignment, bool isSilent);

    /// <summary>Called when the worker reconnects. Affects only the current assignment.</summary>
    /// <param name="release">The worker's version, if it reports one.</param>
    [Alias("WorkerReconnected"), OneWay]
    Task OnWorkerReconnectedAsync(WorkerId worker, AssignmentId assignment, string? release);

    /// <summary>
    /// Called periodically while a worker holds a slot for this session, to repair lost messages. Based on its stored state, the session
    /// either confirms the assignment or releases the slot and notifies the worker. Idempotent.
    /// </summary>
    [Alias("PlaceKept"), OneWay]
    Task ReconcileWorkerSlotAsync(WorkerId worker, AssignmentId assignment);

    /// <summary>
    /// Called when another session needs the worker's slot, or when the worker no longer has this session. A session that is waiting for a
    /// person releases the worker and requests a new one when it continues. Other sessions ignore the call. Idempotent.
    /// </summary>
    [Alias("PlaceNeeded"), OneWay]
    Task RequestSlotReleaseAsync(WorkerId worker, AssignmentId assignment);

    /// <summary>
    /// Called when the worker wants to shut down. Returns true if this session allows it: the session is waiting for a person and will
    /// continue on another worker unless this one is back by then.
    /// </summary>
    [Alias("WorkerStops")]
    Task<bool> TryAllowWorkerShutdownAsync(WorkerId worker, AssignmentId assignment);
}
