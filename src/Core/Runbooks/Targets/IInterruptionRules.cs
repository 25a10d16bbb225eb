using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Targets;

/// <summary>Optionally says what goes on at a target after a step's worker is lost. Without these rules, anything might.</summary>
internal interface IInterruptionRules
{
    /// <summary>Returns whether the step's work can go on at its target after its processes on the worker have ended.</summary>
    bool OutlivesWorker(PlannedStep step);

    /// <summary>Returns the precondition for rolling back an interrupted step.</summary>
    /// <param name="unknownHosts">The hosts whose outcome is unknown, formatted as a list, or null if there are none.</param>
    string DescribeFinishedWork(PlannedStep step, string worker, string? unknownHosts);
}
