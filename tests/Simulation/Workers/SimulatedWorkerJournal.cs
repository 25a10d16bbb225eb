using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Identity;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.Simulation;

/// <summary>A simulated worker's on-disk journal: accepted assignments, started attempts and their results.</summary>
internal sealed class SimulatedWorkerJournal
{
    public Dictionary<AssignmentId, AssignFrame> Accepted { get; } = [];

    public HashSet<AssignmentId> Released { get; } = [];

    /// <summary>The attempts in the order in which they started. An attempt's result is null until it is known.</summary>
    public Dictionary<RunKey, SimulatedJournalEntry> Attempts { get; } = [];
}

internal sealed class SimulatedJournalEntry(SessionId session)
{
    public SessionId Session { get; } = session;

    public StepResultFrame? Result { get; set; }

    public bool Reported { get; set; }
}

/// <summary>The in-memory state of an assignment on a running simulated worker.</summary>
internal sealed class SimulatedAssignmentState(AssignFrame frame)
{
    public AssignFrame Frame { get; } = frame;

    /// <summary>The pre-flight result, once it has run. It is not stored in the journal.</summary>
    public PreflightFrame? Preflight { get; set; }

    public bool HasStartedPreflight { get; set; }

    public CommandFrame? Running { get; set; }

    /// <summary>The sequence number of the command that is waiting for a free slot, or null if none is waiting.</summary>
    public int? QueueNumber { get; set; }

    public bool IsStopRequested { get; set; }

    /// <summary>Whether a hold was requested, so that no further host starts.</summary>
    public bool IsHoldRequested { get; set; }

    public bool IsClosing { get; set; }
}
