using Cavra.Actors.Sessions;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.WorkerAgent.Assignments;

/// <summary>The worker's own policy check of a step, independent of the server's decision.</summary>
public interface IStepPolicy
{
    /// <summary>Returns the reason that the step or its rollback must not run on this worker, or null if it may run.</summary>
    string? GetDenialReason(AssignFrame assignment, PlannedStep step, bool isRollback);

    /// <summary>Returns whether the read of an estimate may run without an approval.</summary>
    bool AllowsEstimate(AssignFrame assignment, PlannedStep read);

    /// <summary>Checks a step again with the secrets in its shell state decrypted. The reason never contains a value.</summary>
    string? GetSecretDenialReason(AssignFrame assignment, PlannedStep revealed, bool isRollback);
}

/// <summary>Recomputes the digest of the exact command that will run.</summary>
public interface IStepDigestCalculator
{
    /// <summary>
    /// Returns the SHA-256 digest in hex. Returns null if the assignment lacks the required data, in which case the step does not run.
    /// </summary>
    string? ComputeDigest(AssignFrame assignment, PlannedStep step, bool isRollback);
}
