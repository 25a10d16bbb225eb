using Cavra.Actors.Runbooks.StepData;
using Cavra.Actors.Sessions;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>What a worker's result means: its outcome, and the reason when it is not a good one.</summary>
internal sealed record RunVerdict(StepOutcome Outcome, StepReason? Reason)
{
    /// <summary>Judges a result; the worker's word is checked where the session can (the exit code that was expected).</summary>
    /// <param name="progress">Where the step stands: on hosts, what was told of them says whether it acted anywhere.</param>
    public static RunVerdict Of(StepResultFrame frame, PlannedStep step, bool isRollback, StepProgress progress)
    {
        var expected = isRollback ? 0 : step.Expect.ExitCode;
        return frame.Status switch
        {
            StepOutcome.Succeeded when frame.ExitCode is { } code && code != expected => new(StepOutcome.Failed, StepReason.ExitCode),
            StepOutcome.Succeeded when !isRollback && !HasOutputs(frame, step) => new(StepOutcome.Failed, StepReason.ExpectationFailed),
            StepOutcome.Succeeded when !isRollback && !HasKept(frame, step) => new(StepOutcome.Failed, StepReason.ExpectationFailed),
            StepOutcome.Succeeded => new(StepOutcome.Succeeded, null),
            StepOutcome.Unknown => new(StepOutcome.Unknown, IsOfWorker(frame.Reason) ? StepReason.WorkerLost : frame.Reason),
            StepOutcome.NotRun => new(StepOutcome.NotRun, frame.Reason ?? StepReason.SandboxError),
            _ when !step.Hosts.IsDefaultOrEmpty => new(
                isRollback || progress.Hosts.Values.Any(h => h.MayHaveActed) ? StepOutcome.Failed : StepOutcome.NotRun,
                frame.Reason ?? StepReason.ExitCode
            ),
            _ => new(NeverRan(frame.Reason) ? StepOutcome.NotRun : StepOutcome.Failed, frame.Reason ?? StepReason.ExitCode),
        };
    }

    /// <summary>Whether the worker brought exactly what the step was to find, each value as short and clean as an input.</summary>
    private static bool HasOutputs(StepResultFrame frame, PlannedStep step)
    {
        var told = frame.Outputs.IsDefault ? [] : frame.Outputs;
        // What was found on hosts is told with them, and looked at when a step needs it.
        var wanted = step.Outputs.IsDefault || !step.Hosts.IsDefaultOrEmpty ? [] : step.Outputs.Select(o => o.Name);
        return told.Select(o => o.Name).SequenceEqual(wanted, StringComparer.Ordinal) && told.All(o => StepOutputReader.Problem(o.Value) is null);
    }

    /// <summary>Whether each file that the step names is kept. Of patterns nothing is sure, and files of hosts are told with them.</summary>
    private static bool HasKept(StepResultFrame frame, PlannedStep step) =>
        step.Keep.IsDefault || !step.Hosts.IsDefaultOrEmpty
        || step.Keep.All(k => KeptFile.IsPattern(k) || (!frame.KeptFiles.IsDefault && frame.KeptFiles.Any(f => f.Name == k)));

    private static bool NeverRan(StepReason? reason) => reason
        is StepReason.PolicyDenied
            or StepReason.DigestMismatch
            or StepReason.SandboxError
            or StepReason.CredentialError
            or StepReason.Unreachable;

    /// <summary>
    /// Whether the worker itself does not know what its processes did. Otherwise it saw them end, and work that they had begun elsewhere may go on.
    /// </summary>
    private static bool IsOfWorker(StepReason? reason) => reason is not (StepReason.Timeout or StepReason.Cancelled or StepReason.ConnectionLost);
}
