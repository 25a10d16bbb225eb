using Cavra.Actors.Approvals;
using Cavra.Actors.Identity;
using Cavra.Actors.Policy;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Sessions;
using Cavra.Actors.Targets;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>What can come to a session.</summary>
internal abstract record SessionInput
{
    private SessionInput() { }

    /// <summary>A person asks.</summary>
    public sealed record Asked(SessionCommand Command) : SessionInput;

    /// <summary>A worker reports.</summary>
    public sealed record Told(WorkerId Worker, SessionFrame Frame) : SessionInput;

    /// <summary>The dispatcher offers a worker.</summary>
    public sealed record Offered(WorkerId Worker, TransportChannel Transport, bool StopsBetweenHosts = false) : SessionInput;

    /// <summary>An approval task as it stands now.</summary>
    public sealed record TaskSeen(Approval Task) : SessionInput;

    /// <summary>A worker or its channel is gone. <paramref name="IsSilent"/>: it stopped answering without closing its connection.</summary>
    public sealed record WorkerGone(WorkerId Worker, AssignmentId Assignment, bool IsSilent = false) : SessionInput;

    /// <summary>A worker is back.</summary>
    public sealed record WorkerBack(WorkerId Worker, AssignmentId Assignment) : SessionInput;

    /// <summary>The worker of a session that waits for people is wanted: it stops for now, or another session needs the place.</summary>
    public sealed record WorkerWanted(WorkerId Worker, AssignmentId Assignment, bool IsStopping) : SessionInput;

    /// <summary>Targets that the session waits for may be had; the moment says whether.</summary>
    public sealed record TargetsSeen : SessionInput;

    /// <summary>What the second judge says of a step's command, now that it is known; null when there is no such judge (any more).</summary>
    public sealed record OpinionSeen(int Step, int Attempt, PolicyDecision? Decision) : SessionInput;

    /// <summary>Time went by. <paramref name="AckedAt"/>: when the present assignment's ACK came, if it did; an ACK is not an event.</summary>
    public sealed record TimePassed(DateTimeOffset? AckedAt) : SessionInput;
}

/// <summary>What a decision may use besides state and input: no clock and no ids of its own.</summary>
/// <param name="Session">The session's number.</param>
/// <param name="Now">Now, to the millisecond.</param>
/// <param name="By">Who acts.</param>
/// <param name="Options">The limits in force.</param>
/// <param name="Policy">The policy data in force; null leaves every step as it was planned.</param>
internal readonly record struct DecisionContext(SessionId Session, DateTimeOffset Now, string By, SessionOptions Options, PolicyData? Policy = null)
{
    /// <summary>The time of day, by which rules about times judge; <see cref="Now"/> only moves on evenly.</summary>
    public DateTimeOffset? Wall { get; init; }

    /// <summary>How it stands with the session's targets; null when they were not asked for.</summary>
    public TargetReply? Targets { get; init; }

    /// <summary>The ticket's change record as it is now; null when it was not looked up for this decision.</summary>
    public ChangeLookup? ChangeLookup { get; init; }

    /// <summary>Whether a second judge must see commands that become known during the run.</summary>
    public bool HasSecondJudge { get; init; }

    /// <summary>Whether every host knows runs that give their targets back while people decide.</summary>
    public bool MayGiveTargetsBack { get; init; }
}
