using Cavra.Actors.Runbooks.Kubernetes;
using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Execution;
using Cavra.Actors.WorkerAgent.Execution.Commands;
using Cavra.Actors.WorkerAgent.Kubernetes.Preview;

namespace Cavra.Actors.WorkerAgent.Kubernetes.Queues;

/// <summary>Dry-runs a command before its approval, as if the commands before it had run. An instance serves one dry run.</summary>
internal sealed class KubernetesPreviewer(CommandInvocation invocation, KubernetesSession session, EarlierChanges earlier)
{
    private const string NotKnown = "Warning: the result is not known yet, because an earlier step may change the same objects.\n";
    private const string Dependency = "it depends on an earlier step, whose result is not known yet";

    internal KubernetesPreviewRecorder Preview { get; } = new(session.Client, session.Cluster, earlier)
    {
        Notes = ChangeNotes.ForPreview(invocation.Step, session),
        TriesForce = session.Cluster.IsTyped,
        ReportProgress = invocation.Step.ExtendEstimate,
    };

    private bool MayLackObjects => !earlier.AreKnown || (earlier.AffectWorkloads && Preview.Footprint.HasReadGeneratedObjects);

    private bool IsErrorCertain => !MayLackObjects || Preview.HasCertainError;

    internal async Task<StepExecutionResult> RunAsync(ProxiedCommandRunner programs, CancellationToken cancellationToken)
    {
        var step = invocation.Step;
        var dryRun = invocation with { HoldsErrorOutput = !earlier.IsEmpty };
        var result = await programs.DryRunAsync(dryRun, session, Preview, Format, cancellationToken);
        if (!IsErrorCertain)
            result = result with { StderrTail = "", Detail = result.Reason == StepReason.ExitCode ? Dependency : result.Detail };

        // An earlier step may grant the permission, or create what the command needs.
        if (!earlier.IsEmpty && !step.Planned!.Inspection!.IsBinding)
            return result.Findings is { } findings ? result with { Findings = findings with { Refusal = null } } : result;

        if (step.IsPreview || FindRefusal(result) is not { } refusal)
            return result;

        return result with
        {
            Outcome = StepOutcome.Failed,
            Reason = StepReason.ExpectationFailed,
            Findings = new() { Refusal = $"no approval was requested, because {refusal}" },
        };
    }

    /// <summary>A script can have its own answer to an error.</summary>
    private string? FindRefusal(StepExecutionResult result)
    {
        if (!session.Cluster.IsTyped || result.Findings?.Refusal is not null || KubeCommandText.MayBranch(invocation.Step.Command))
            return null;

        if (result.Reason == StepReason.ExitCode && Preview.InvalidChange is { } invalid)
            return invalid;

        if (result.Outcome != StepOutcome.Succeeded || Preview.Conflicts.Find(conflict => conflict.IsCertain) is not { } first)
            return null;

        return $"{first.Subject} has changes from another manager ({first.Fields}). To overwrite them as the preview shows, add --force-conflicts";
    }

    private string Format(string changes, string errors)
    {
        if (earlier.IsEmpty)
            return changes;

        if (Preview.Report.HasGap && !IsErrorCertain)
            return $"Warning: not all of this was tried, because {Dependency}.\n" + (Preview.Report.HasChanges ? Preview.Report.FormatChanges() : "");

        var isUncertain = !earlier.AreKnown || (earlier.AffectWorkloads && Preview.Footprint.HasReadReplicas);
        return (isUncertain ? NotKnown : "") + errors + (errors is "" or [.., '\n'] ? "" : "\n") + changes;
    }
}
