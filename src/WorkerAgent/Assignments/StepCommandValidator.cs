using Cavra.Actors.Hosts.Terminals;
using Cavra.Actors.Identity;
using Cavra.Actors.Policy;
using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Policy.Sandbox;
using Cavra.Actors.Runbooks.Digests;
using Cavra.Actors.Runbooks.Previews;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Runbooks.StepData;
using Cavra.Actors.Runbooks.Terminals;
using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Execution;
using Cavra.Actors.WorkerAgent.Sandbox;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.WorkerAgent.Assignments;

/// <summary>Verifies that a command exactly matches the planned and approved step, and builds its execution parameters.</summary>
internal sealed class StepCommandValidator(WorkerId worker, IStepPolicy policy, IStepDigestCalculator digests, WritablePathValidator paths)
{
    private const int MaxTimeoutSeconds = 24 * 3600;

    /// <summary>Validates the command. Returns either the execution to run, or a not-run result with the reason for the refusal.</summary>
    internal (StepExecution? Run, StepExecutionResult? Refused) ValidateAndPrepare(
        AssignFrame assignment, PlannedStep? step, CommandFrame command, string workFolder)
    {
        if (step is null)
            return (null, StepExecutionResult.CreateNotRun(StepReason.DigestMismatch, $"the plan has no step {command.StepNumber}"));
        if (command.IsItem && (!step.RunsByItem || command.IsRollback))
            return (null, StepExecutionResult.CreateNotRun(StepReason.DigestMismatch, $"step {step.Number} does not run item by item"));
        if (command.IsItem)
            step = LoopItems.Narrow(step, command.HostValues);
        if (assignment is { RunbookId: { } runbook, RunbookDigest: { } runbookDigest })
        {
            var origin = new StepOrigin(runbook, assignment.RunbookVersion, runbookDigest, assignment.EnvironmentProfile);
            step = TerminalStepBinder.BindState(step, command.ShellState, command.ShellChanges, origin);
            step = StepOutputSubstitution.SubstituteOutputs(step, command.Values, origin, command.HostValues);
        }

        if (StepOutputSubstitution.ValidateOutputValues(step, command.Values, command.HostValues) is { } valueProblem)
            return (null, StepExecutionResult.CreateNotRun(StepReason.ValueMissing, valueProblem));
        if (FindPlanMismatch(assignment, step, command) is { } mismatch)
            return (null, StepExecutionResult.CreateNotRun(StepReason.DigestMismatch, mismatch));
        if ((command.Hosts.IsDefaultOrEmpty ? [ShellStates.Worker] : command.Hosts)
            .Select(machine => TerminalStepBinder.ValidateState(step, machine, command.IsRollback))
            .FirstOrDefault(p => p is not null) is { } stateProblem)
            return (null, StepExecutionResult.CreateNotRun(StepReason.DigestMismatch, stateProblem));
        if (policy.GetDenialReason(assignment, step, command.IsRollback) is { } denialReason)
            return (null, StepExecutionResult.CreateNotRun(StepReason.PolicyDenied, denialReason));
        if (command.Estimate is { } estimate)
        {
            if (!IsHarmless(assignment, step, estimate))
                return (null, StepExecutionResult.CreateNotRun(StepReason.PolicyDenied, "the worker's policy allows no read before the approval"));
            step = estimate.ApplyTo(step);
        }

        if (SandboxProfile.FindByName(step.SandboxProfile) is not { } profile)
            return (null, StepExecutionResult.CreateNotRun(StepReason.SandboxError, $"unknown sandbox profile {step.SandboxProfile}"));
        if (step.Writable.Select(paths.ValidatePath).FirstOrDefault(refusal => refusal is not null) is { } refusal)
            return (null, StepExecutionResult.CreateNotRun(StepReason.SandboxError, $"writable: {refusal}"));
        if (ResolveTargetHosts(step, command) is not { } hosts)
            return (null, StepExecutionResult.CreateNotRun(StepReason.DigestMismatch, "the command targets hosts that are not listed for this step"));
        if (command.TimeoutS is < 1 or > MaxTimeoutSeconds)
            return (null, StepExecutionResult.CreateNotRun(StepReason.DigestMismatch, $"invalid timeout of {command.TimeoutS} s"));
        var execution = BuildStepExecution(step, command, profile, workFolder);
        if (UnnumberedPreview.IsAttempt(command.Attempt))
            execution = ToInspection(execution);
        return (execution with
        {
            Assignment = assignment,
            Hosts = hosts,
            FindSecretDenialReason = revealed => policy.GetSecretDenialReason(assignment, revealed, command.IsRollback),
        }, null);
    }

    private string? FindPlanMismatch(AssignFrame assignment, PlannedStep step, CommandFrame command)
    {
        var planned = command.IsRollback ? step.Rollback?.Command : step.Command;
        var digest = command.IsRollback ? step.RollbackDigest : step.Digest;
        if (planned is null)
            return $"step {step.Number} has no rollback";
        if (!planned.Equals(command.Command))
            return "the command sent to the worker does not match the run's plan";
        if (!string.Equals(digest, command.Digest, StringComparison.OrdinalIgnoreCase))
            return "the digest sent to the worker does not match the run's plan";
        return string.Equals(digests.ComputeDigest(assignment, step, command.IsRollback), command.Digest, StringComparison.OrdinalIgnoreCase)
            ? FindApprovalMismatch(assignment, step, command)
            : "the digest sent to the worker does not match the command to be run";
    }

    /// <summary>An approval token is valid only for one attempt of one step, in one session and on one worker.</summary>
    private string? FindApprovalMismatch(AssignFrame assignment, PlannedStep step, CommandFrame command)
    {
        if (UnnumberedPreview.IsAttempt(command.Attempt))
            return HasInspection(step, command) && !command.IsRollback ? null : $"step {step.Number} has no inspection";
        if (command.Estimate is not null)
            return "an estimate needs the attempt number of an inspection";
        if (command.ApprovalToken is not { } token)
            return NeedsApproval(assignment, step, command) ? "the plan requires approval, but the command was sent without an approval" : null;
        var expected = ApprovalBinding.ComputeToken(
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

    private static bool HasInspection(PlannedStep step, CommandFrame command) =>
        step.InspectsItself
        || (command.Estimate is not null && step.Preview is null)
        || (command.ChangeScope?.Recheck is not null && step is { HostChange: not null, Preview.IsAuto: true });

    /// <summary>No digest covers an estimate, so the worker asks its own policy about the read.</summary>
    private bool IsHarmless(AssignFrame assignment, PlannedStep step, PreviewEstimate estimate)
    {
        var listsOwnCommand = estimate.HostChange?.Probe is not { } probe || probe.Command.Equals(step.Command);
        return listsOwnCommand && policy.AllowsEstimate(assignment, PreviewReadRule.CreateRead(step, estimate.Inspection.Command));
    }

    /// <summary>Replaces the execution of a step's command with that of its inspection, on all hosts in parallel.</summary>
    private static StepExecution ToInspection(StepExecution command)
    {
        var inspection = PreviewStepFactory.CreateFromStep(command.Planned!);
        if (inspection.Rollout is not null)
            inspection = inspection with { Rollout = new(inspection.Hosts.Length, inspection.Hosts.Length, 0) };
        return command with { Planned = inspection, Command = inspection.Command, PreviewedStep = command.Planned, Expect = new(0, null) };
    }

    /// <summary>Rollbacks carry no approval. With <c>final_only</c>, a step is approved after it runs, unless it needs two approvals.</summary>
    private static bool NeedsApproval(AssignFrame assignment, PlannedStep step, CommandFrame command) =>
        !command.IsRollback && assignment.ValidationMode is { } mode && step.Decision.Verdict == Verdict.RequireApproval
        && (mode != ValidationMode.FinalOnly || step.Decision.TwoKey);

    /// <summary>
    /// Returns the planned hosts that the command targets. Returns null unless they are a duplicate-free subset of the step's hosts.
    /// </summary>
    private static ImmutableArray<PlannedHost>? ResolveTargetHosts(PlannedStep step, CommandFrame command)
    {
        if (command.Hosts.IsDefaultOrEmpty)
            return step.AllHosts.IsEmpty ? [] : null;
        var plannedHosts = step.AllHosts.ToDictionary(host => host.Name, StringComparer.Ordinal);
        var isValid = command.Hosts.All(plannedHosts.ContainsKey) && command.Hosts.Distinct(StringComparer.Ordinal).Count() == command.Hosts.Length;
        return isValid ? [.. command.Hosts.Select(name => plannedHosts[name])] : null;
    }

    private static StepExecution BuildStepExecution(PlannedStep step, CommandFrame command, SandboxProfile profile, string workFolder) => new()
    {
        Command = ReadOnlyStepEnforcer.RestrictCommand(step, command.Command),
        Planned = step,
        IsRollback = command.IsRollback,
        Profile = profile,
        WorkFolder = workFolder,
        Cwd = step.WorkingDirectory,
        Timeout = TimeSpan.FromSeconds(command.TimeoutS),
        Writable = step.Writable,
        ReadOnlyPaths = ReadOnlyStepEnforcer.FindReadOnlyPaths(step),
        Network = step.Network,
        Expect = command.IsRollback ? new StepExpectation(0, null) : step.Expect,
    };
}
