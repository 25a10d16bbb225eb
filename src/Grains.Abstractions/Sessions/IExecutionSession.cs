using Cavra.Actors.Credentials;
using Cavra.Actors.Dispatch;
using Cavra.Actors.Hosts;
using Cavra.Actors.Identity;
using Cavra.Actors.Workers.Channel;
using Orleans.CodeGeneration;

namespace Cavra.Actors.Sessions;

/// <summary>One run of a runbook against a ticket; the key is its session number.</summary>
[Alias("cavra.IExecutionSession"), Version(2)]
public interface IExecutionSession : IGrainWithIntegerKey
{
    /// <summary>Carries out what a person asks; answers with the session afterwards or a refusal.</summary>
    [Alias("Execute")]
    Task<SessionReply> Execute(SessionCommand command);

    /// <summary>
    /// Takes what a worker reports, in order, in one turn and one commit. Stale or repeated frames change nothing and are answered as such.
    /// </summary>
    /// <param name="worker">The channel's worker, by certificate.</param>
    /// <param name="frames">At most 256 frames of this session.</param>
    [Alias("Report")]
    Task<ImmutableArray<FrameReceipt>> Report(WorkerId worker, ImmutableArray<SessionFrame> frames);

    /// <summary>
    /// Which credentials a run may have: those of the plan, as long as exactly that command is out at that worker and has not started. Changes
    /// nothing.
    /// </summary>
    [Alias("Credentials")]
    Task<CredentialPermit> Credentials(WorkerId worker, CredentialRun run);

    /// <summary>What a run does on a host, as long as exactly that command is out at that worker and is not being stopped. Changes nothing.</summary>
    /// <param name="host">A host of its step.</param>
    [Alias("Login")]
    Task<LoginPermit> Login(WorkerId worker, CredentialRun run, string host);

    /// <summary>The session as it is now; null when there is none.</summary>
    [Alias("View"), AlwaysInterleave]
    Task<SessionView?> View();

    /// <summary>
    /// The session once it has ended or the wait is over, whichever is first; null when there is none. Earlier, and not ended, when the activation
    /// that was asked goes: ask again.
    /// </summary>
    /// <param name="wait">At most 25 s, below the limit of a call.</param>
    [Alias("AwaitEnd"), AlwaysInterleave]
    Task<SessionView?> AwaitEnd(TimeSpan wait);

    /// <summary>Why it does not run; null when there is no such session.</summary>
    [Alias("Why")]
    Task<WhyView?> Why();

    /// <summary>Whether the session may still act on the targets that it has taken: it lives, or a run of it may not have ended yet.</summary>
    [Alias("HoldsTargets"), AlwaysInterleave]
    Task<bool> HoldsTargets();

    /// <summary>
    /// Tells the follower of every commit from now on, until it cannot be told, leaves, or this activation ends: followers ask again now
    /// and then. Repeats do no harm. Used only while the cluster has servers without <see cref="Streams.IRunPublisher"/>.
    /// </summary>
    [Alias("Follow"), AlwaysInterleave]
    Task Follow(ISessionFollower follower);

    /// <summary>The follower reads no more.</summary>
    [Alias("Unfollow"), AlwaysInterleave, OneWay]
    Task Unfollow(ISessionFollower follower);

    /// <summary>Something that the session waits for may have changed: look again and make the world match the state. Repeats do no harm.</summary>
    [Alias("Nudge"), OneWay]
    Task Nudge();

    /// <summary>
    /// By the store a deadline of the session passed without a turn. What is remembered here may then be older than the store (another activation
    /// wrote); if it is, it is read anew.
    /// </summary>
    [Alias("Overdue"), OneWay]
    Task Overdue();

    /// <summary>
    /// The worker's channel or the worker itself was lost (<paramref name="lost"/>), or is back. Only the current assignment is touched.
    /// </summary>
    [Alias("WorkerChanged"), OneWay]
    Task WorkerChanged(WorkerId worker, AssignmentId assignment, bool lost);

    /// <summary>
    /// The worker keeps a place for the session under an assignment. The session, as the store knows it, says that it counts on it, or gives the
    /// place back and tells the worker. Asked now and then, which heals what was lost on the way. Repeats do no harm.
    /// </summary>
    [Alias("PlaceKept"), OneWay]
    Task PlaceKept(WorkerId worker, AssignmentId assignment);

    /// <summary>
    /// Another session needs the place at the worker, or the worker does not have this session any more: one that waits for people gives its worker
    /// up, and looks for one when it goes on. Others change nothing. Repeats do no harm.
    /// </summary>
    [Alias("PlaceNeeded"), OneWay]
    Task PlaceNeeded(WorkerId worker, AssignmentId assignment);

    /// <summary>
    /// The worker wants to stop. True when it may, as far as this session is concerned: the session waits for people, and goes on elsewhere unless
    /// the worker is back by then.
    /// </summary>
    [Alias("WorkerStops")]
    Task<bool> WorkerStops(WorkerId worker, AssignmentId assignment);
}
