using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Targets;

/// <summary>Optional rules for a step whose worker is lost. Without them, Cavra assumes that its work can continue at the target.</summary>
internal interface IInterruptionRules
{
    /// <summary>Returns whether the step's work can continue at its target after its processes on the worker have ended.</summary>
    bool OutlivesWorker(PlannedStep step);

    /// <summary>Returns the precondition for rolling back an interrupted step.</summary>
    /// <param name="unknownHosts">The hosts whose outcome is unknown, formatted as a list, or null if there are none.</param>
    string DescribeFinishedWork(PlannedStep step, string worker, string? unknownHosts);
}
