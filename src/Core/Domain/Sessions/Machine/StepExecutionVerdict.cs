using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.Runbooks.StepData;
using Cavra.Actors.Sessions;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>The validated outcome of a step execution, with a reason if it did not succeed.</summary>
internal sealed record StepExecutionVerdict(StepOutcome Outcome, StepReason? Reason)
{
    /// <summary>Whether the attempt failed and certainly changed nothing.</summary>
    public bool IsUnchanged { get; private init; }

    /// <summary>
    /// Determines the outcome from a worker's result. A reported success is verified where possible, for example against the expected exit
    /// code.
    /// </summary>
    /// <param name="progress">The step's progress. Its per-host states show whether the step acted on any host.</param>
    public static StepExecutionVerdict FromResultFrame(StepResultFrame frame, PlannedStep step, bool isRollback, StepProgress progress)
    {
        var expected = isRollback ? 0 : step.Expect.ExitCode;
        return frame.Status switch
        {
            StepOutcome.Succeeded when frame.ExitCode is { } code && code != expected => new(StepOutcome.Failed, StepReason.ExitCode),
            StepOutcome.Succeeded when !isRollback && !HasExpectedResults(frame, step) => new(StepOutcome.Failed, StepReason.ExpectationFailed),
            StepOutcome.Succeeded => new(StepOutcome.Succeeded, null),
            // A host cannot confirm the end of another user's process, but nothing can race with a read.
            StepOutcome.Unknown when frame.Reason == StepReason.Timeout && step is { IsProvenReadOnly: true, Rollback: null } =>
                new(StepOutcome.Failed, StepReason.Timeout),
            StepOutcome.Unknown => new(StepOutcome.Unknown, IsCausedByWorkerLoss(frame.Reason) ? StepReason.WorkerLost : frame.Reason),
            StepOutcome.NotRun => new(StepOutcome.NotRun, frame.Reason ?? StepReason.SandboxError),
            // A rollback such as `SET balance = balance - 10` must not follow a transaction that was not committed.
            _ when frame.IsUnchanged && SqlStepRules.IsTransactional(step) => CreateUnchanged(StepOutcome.NotRun, frame),
            _ when StepHostFold.AreAllUnchanged(progress.Hosts) => CreateUnchanged(StepOutcome.Failed, frame),
            _ when !step.Hosts.IsDefaultOrEmpty => new(
                isRollback || progress.Hosts.Values.Any(h => h.MayHaveActed) ? StepOutcome.Failed : StepOutcome.NotRun,
                frame.Reason ?? StepReason.ExitCode
            ),
            _ when frame.IsUnchanged && !IsFailureBeforeStart(frame.Reason) => CreateUnchanged(StepOutcome.Failed, frame),
            _ => new(IsFailureBeforeStart(frame.Reason) ? StepOutcome.NotRun : StepOutcome.Failed, frame.Reason ?? StepReason.ExitCode),
        };
    }

    /// <summary>Hosts report their outputs and artifacts with their progress. A later step validates the outputs that it uses.</summary>
    private static bool HasExpectedResults(StepResultFrame frame, PlannedStep step) =>
        step.Hosts.IsDefaultOrEmpty ? HasExpectedOutputs(frame, step) && HasExpectedArtifacts(frame, step) : frame.Outputs.IsDefaultOrEmpty;

    /// <summary>
    /// Returns whether the result has exactly the step's declared outputs, and each value meets the length and character limits for inputs.
    /// </summary>
    private static bool HasExpectedOutputs(StepResultFrame frame, PlannedStep step)
    {
        var reported = frame.Outputs.IsDefault ? [] : frame.Outputs;
        var expected = step.Outputs.IsDefault ? [] : step.Outputs.Select(o => o.Name);
        return reported.Select(o => o.Name).SequenceEqual(expected, StringComparer.Ordinal)
            && reported.All(o => StepOutputReader.IsValid(step, o));
    }

    /// <summary>Returns whether every artifact that the step names was stored. A pattern may match nothing.</summary>
    private static bool HasExpectedArtifacts(StepResultFrame frame, PlannedStep step) =>
        step.Keep.IsDefault
        || step.Keep.All(k => KeptFile.ContainsWildcard(k) || (!frame.KeptFiles.IsDefault && frame.KeptFiles.Any(f => f.Name == k)));

    private static StepExecutionVerdict CreateUnchanged(StepOutcome outcome, StepResultFrame frame) =>
        new(outcome, frame.Reason ?? StepReason.ExitCode) { IsUnchanged = true };

    private static bool IsFailureBeforeStart(StepReason? reason) => reason
        is StepReason.PolicyDenied
            or StepReason.DigestMismatch
            or StepReason.SandboxError
            or StepReason.CredentialError
            or StepReason.Unreachable;

    /// <summary>
    /// Returns whether the outcome is unknown because the worker lost track of its processes. Otherwise the worker saw them exit, but
    /// remote work that they started may continue.
    /// </summary>
    private static bool IsCausedByWorkerLoss(StepReason? reason) =>
        reason is not (StepReason.Timeout or StepReason.Cancelled or StepReason.ConnectionLost);
}
