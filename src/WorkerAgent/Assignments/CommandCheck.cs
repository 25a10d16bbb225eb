using Cavra.Actors.Identity;
using Cavra.Actors.Policy;
using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Policy.Sandbox;
using Cavra.Actors.Runbooks.Digests;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Runbooks.StepData;
using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Execution;
using Cavra.Actors.WorkerAgent.Sandbox;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.WorkerAgent.Assignments;

/// <summary>Verifies that a command exactly matches the planned and approved step, and builds its execution parameters.</summary>
internal sealed class CommandCheck(WorkerId worker, IStepPolicy policy, IStepDigest digests, WritablePaths paths)
{
    private const int LongestTimeoutSeconds = 24 * 3600;

    /// <summary>Validates the command. Returns either the execution to run, or a not-run result with the reason for the refusal.</summary>
    internal (StepRun? Run, StepEnd? Refused) Judge(AssignFrame assignment, PlannedStep? step, CommandFrame command, string workFolder)
    {
        if (step is null)
            return (null, StepEnd.NotRun(StepReason.DigestMismatch, $"the plan has no step {command.StepNumber}"));
        if (assignment is { RunbookId: { } runbook, RunbookDigest: { } runbookDigest })
            step = StepTemplates.Fill(
                step,
                command.Values,
                new StepOrigin(runbook, assignment.RunbookVersion, runbookDigest, assignment.EnvironmentProfile),
                command.HostValues
            );
        if (StepTemplates.Problem(step, command.Values, command.HostValues) is { } value)
            return (null, StepEnd.NotRun(StepReason.ValueMissing, value));
        if (Mismatch(assignment, step, command) is { } mismatch)
            return (null, StepEnd.NotRun(StepReason.DigestMismatch, mismatch));
        if (policy.Refusal(assignment, step, command.IsRollback) is { } denied)
            return (null, StepEnd.NotRun(StepReason.PolicyDenied, denied));
        if (SandboxProfile.Find(step.SandboxProfile) is not { } profile)
            return (null, StepEnd.NotRun(StepReason.SandboxError, $"unknown sandbox profile {step.SandboxProfile}"));
        if (step.Writable.Select(paths.Refusal).FirstOrDefault(refusal => refusal is not null) is { } refusal)
            return (null, StepEnd.NotRun(StepReason.SandboxError, $"writable: {refusal}"));
        if (Hosts(step, command) is not { } hosts)
            return (null, StepEnd.NotRun(StepReason.DigestMismatch, "the command targets hosts that do not belong to the step"));
        if (command.TimeoutS is < 1 or > LongestTimeoutSeconds)
            return (null, StepEnd.NotRun(StepReason.DigestMismatch, $"invalid timeout of {command.TimeoutS} s"));
        return (Build(step, command, profile, workFolder) with { Hosts = hosts }, null);
    }

    private string? Mismatch(AssignFrame assignment, PlannedStep step, CommandFrame command)
    {
        var planned = command.IsRollback ? step.Rollback?.Command : step.Command;
        var digest = command.IsRollback ? step.RollbackDigest : step.Digest;
        if (planned is null)
            return $"step {step.Number} has no rollback";
        if (!planned.Equals(command.Command))
            return "the command sent to the worker does not match the run's plan";
        if (!string.Equals(digest, command.Digest, StringComparison.OrdinalIgnoreCase))
            return "the digest sent to the worker does not match the run's plan";
        return string.Equals(digests.Compute(assignment, step, command.IsRollback), command.Digest, StringComparison.OrdinalIgnoreCase)
            ? TokenMismatch(assignment, step, command)
            : "the digest sent to the worker does not match the command to be run";
    }

    /// <summary>An approval token is valid only for one attempt of one step, in one session and on one worker.</summary>
    private string? TokenMismatch(AssignFrame assignment, PlannedStep step, CommandFrame command)
    {
        if (command.ApprovalToken is not { } token)
            return NeedsApproval(assignment, step, command) ? "the plan requires approval, but the command was sent without an approval" : null;
        var expected = ApprovalBinding.Token(
            assignment.TenantId,
            assignment.SessionId,
            worker,
            step.Number,
            command.Attempt,
            step.Digest,
            step.Decision.Revision
        );
        return string.Equals(token, expected, StringComparison.Ordinal) ? null : "the approval does not apply to this execution of the step";
    }

    /// <summary>Rollbacks carry no approval. With <c>final_only</c>, a step is approved after it runs, unless it needs two approvals.</summary>
    private static bool NeedsApproval(AssignFrame assignment, PlannedStep step, CommandFrame command) =>
        !command.IsRollback && assignment.ValidationMode is { } mode && step.Decision.Verdict == Verdict.RequireApproval
        && (mode != ValidationMode.FinalOnly || step.Decision.TwoKey);

    /// <summary>
    /// Returns the planned hosts that the command targets. Returns null unless they are a duplicate-free subset of the step's hosts.
    /// </summary>
    private static ImmutableArray<PlannedHost>? Hosts(PlannedStep step, CommandFrame command)
    {
        if (step.Hosts.IsDefaultOrEmpty || command.Hosts.IsDefaultOrEmpty)
            return step.Hosts.IsDefaultOrEmpty == command.Hosts.IsDefaultOrEmpty ? [] : null;
        var known = step.Hosts.ToDictionary(host => host.Name, StringComparer.Ordinal);
        var isGood = command.Hosts.All(known.ContainsKey) && command.Hosts.Distinct(StringComparer.Ordinal).Count() == command.Hosts.Length;
        return isGood ? [.. command.Hosts.Select(name => known[name])] : null;
    }

    private static StepRun Build(PlannedStep step, CommandFrame command, SandboxProfile profile, string workFolder) => new()
    {
        Command = ReadOnlyEnforcement.Apply(step, command.Command),
        Planned = step,
        IsRollback = command.IsRollback,
        Profile = profile,
        WorkFolder = workFolder,
        Cwd = step.WorkingDirectory,
        Timeout = TimeSpan.FromSeconds(command.TimeoutS),
        Writable = step.Writable,
        ReadOnlyPaths = ReadOnlyEnforcement.FindReadOnlyPaths(step),
        Network = step.Network,
        Expect = command.IsRollback ? new StepExpectation(0, null) : step.Expect,
    };
}
