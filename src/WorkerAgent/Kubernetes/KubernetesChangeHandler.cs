using Cavra.Actors.Kubernetes;
using Cavra.Actors.Policy.Kubernetes;
using Cavra.Actors.Policy.Sandbox;
using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Changes;
using Cavra.Actors.WorkerAgent.Execution;
using Cavra.Actors.WorkerAgent.Execution.Commands;
using Cavra.Actors.WorkerAgent.Kubernetes.Api;
using Cavra.Actors.WorkerAgent.Kubernetes.Pods;
using Cavra.Actors.WorkerAgent.Kubernetes.Preview;
using Cavra.Actors.WorkerAgent.Kubernetes.Proxy;
using Cavra.Actors.WorkerAgent.Kubernetes.Queues;
using Cavra.Actors.WorkerAgent.Kubernetes.Rollback;
using Cavra.Actors.WorkerAgent.Sandbox;
using Cavra.Actors.WorkerAgent.Sandbox.Egress;
using Cavra.Actors.WorkerAgent.Undo;

namespace Cavra.Actors.WorkerAgent.Kubernetes;

/// <summary>
/// Runs a step that has a Kubernetes cluster behind its own API proxy, which dry-runs, saves and verifies each request. A rollback calls the
/// cluster from the worker, without a process or a sandbox.
/// </summary>
internal sealed class KubernetesChangeHandler(StepCommandRunner commands, ISandboxLauncher launcher, NetworkTargetResolver targets, TimeProvider time)
    : IChangeHandler
{
    private readonly DryRunEffectCache _effects = new(time);

    /// <summary>The folders in which to look for Kubernetes clients that are installed outside <c>/usr</c>.</summary>
    internal string? ClientSearchPath { get; init; } = Environment.GetEnvironmentVariable("PATH");

    private ProxiedCommandRunner Programs => new(commands, launcher, ClientSearchPath);

    public bool CanHandle(StepExecution step) => step.Kube is not null;

    public async Task<StepExecutionResult> InspectAsync(CommandInvocation invocation, CancellationToken cancellationToken)
    {
        var step = invocation.Step;
        var inspection = step.Planned!.Inspection!;
        using var session = await OpenSessionAsync(step, invocation.Pump, cancellationToken);
        if (inspection.EnteredNamespace is { } entered)
            return await CheckPodAccessAsync(invocation, session, entered, cancellationToken);
        var previewer = new KubernetesPreviewer(invocation, session, _effects.FindEarlier(step));
        var result = await previewer.RunAsync(Programs, cancellationToken);
        if (step.IsPreview)
            return result;
        _effects.Store(step, previewer.Preview, result);
        // An error may have hidden changes that the step needs.
        if (result.HasPreviewGap)
            result = result with { Outputs = default };
        if (result is not { Outcome: StepOutcome.Succeeded, Findings: { } findings })
            return result;

        if (session.Cluster.DeletesReplica)
            findings = findings with { IsSpareReplica = await SpareReplicaChecker.IsSpareAsync(step.Command, session, cancellationToken) };

        var hasOnlyEndedPods = session.Cluster.DeletesPods && previewer.Preview.Notes?.EndedPodCount == previewer.Preview.Report.Changes.Count;
        if (!hasOnlyEndedPods || result.HasPreviewGap)
            return result with { Findings = findings };
        // Pods keep ending while the request waits, so the step is held to deleting ended pods instead of to their names.
        return result with { Findings = findings with { HasOnlyEndedPods = true }, Outputs = default };
    }

    public async Task<StepExecutionResult> PreviewAsync(CommandInvocation invocation, CancellationToken cancellationToken)
    {
        if (invocation.Step.Planned is { Undo: not null })
            return await UndoAsync(invocation, cancellationToken);
        using var session = await OpenSessionAsync(invocation.Step, invocation.Pump, cancellationToken);
        var preview = new KubernetesPreviewRecorder(session.Client, session.Cluster)
        {
            Notes = ChangeNotes.ForPreview(invocation.Step, session),
        };
        var result = await Programs.DryRunAsync(invocation, session, preview, (changes, _) => changes, cancellationToken);
        _effects.Store(invocation.Step, preview, result);
        if (result.Findings?.Refusal is { } refusal)
            await invocation.Pump.WriteStatusAsync(refusal + "\n");
        return result;
    }

    public async Task<StepExecutionResult> ApplyAsync(CommandInvocation invocation, CancellationToken cancellationToken)
    {
        var step = invocation.Step;
        if (step.Planned is { Undo: not null })
            return await UndoAsync(invocation, cancellationToken);
        _effects.Forget(step.WorkFolder);
        var mode = SelectMode(step);
        var findings = step.Planned is { OfferedUndo: not null } ? new FindingsCollector() : null;
        var approvedChanges = step is { IsRollback: false, Planned.Preview.IsAuto: true } or { ApprovedPreview: PreviewReport }
            ? (step.ApprovedPreview as PreviewReport)?.Changes ?? []
            : null;

        using var session = await OpenSessionAsync(ConfineToLocks(step), invocation.Pump, cancellationToken);
        var interceptor = await FindPodGuardAsync(step, session, cancellationToken);
        if (mode == KubernetesAccessMode.ReadWrite && step.SavedObjects is { } saved)
            interceptor ??= new ObjectSavingInterceptor(saved, time, findings) { Drifts = new(session.Client, session.Cluster) };

        using var proxy = new KubernetesProxy(session, mode, step.Redactor, interceptor, approvedChanges);
        var result = await Programs.RunAsync(PodCopyScript.ReplaceCommand(invocation), session, proxy, cancellationToken);
        return result with { Findings = findings?.ToFindings(step.Redactor.MaskText) };
    }

    public async Task<StepExecutionResult> RestoreAsync(CommandInvocation invocation, CancellationToken cancellationToken)
    {
        using var session = await OpenSessionAsync(invocation.Step, invocation.Pump, cancellationToken);
        var result = await AutomaticRollbackRunner.RunAsync(invocation, new DataKeepingRestorer(session.Client, time), time, cancellationToken);
        return session.AddToResult(result, invocation.Step.Redactor);
    }

    private static KubernetesAccessMode SelectMode(StepExecution step)
    {
        if (step.Kube!.Cluster.ReadsSecrets)
            return KubernetesAccessMode.ReadSecrets;

        var isReadOnly = step.Planned is { } planned && KubeAccessAnalyzer.IsLimitedToReads(planned, step.IsRollback);
        return isReadOnly ? KubernetesAccessMode.ReadOnly : KubernetesAccessMode.ReadWrite;
    }

    /// <summary>A run that has locked only the namespaces of the step's dry run must not change any other.</summary>
    private static StepExecution ConfineToLocks(StepExecution step) => step.ChangeScope is { LockedNamespaces: { IsDefaultOrEmpty: false } locked }
        ? step with { Kube = step.Kube! with { Cluster = step.Kube.Cluster with { WriteNamespaces = locked } } }
        : step;

    /// <summary>Holds a deletion of pods to the reason why one approval was enough. Returns null if its requests need no check.</summary>
    private static async Task<IKubernetesMutationInterceptor?> FindPodGuardAsync(
        StepExecution step, KubernetesSession session, CancellationToken cancellationToken)
    {
        var cluster = session.Cluster;
        if (cluster is { DeletesReplica: false, DeletesPods: false } || step.ChangeScope is { CanDeleteLastReplica: true }
            || (cluster.DeletesReplica && await SpareReplicaChecker.IsSpareAsync(step.Command, session, cancellationToken)))
            return null;

        return cluster.DeletesPods
            ? new EndedPodGuard()
            : throw new StepStartException(StepReason.ExpectationFailed, "the pod has no other ready replica now. Submit it again, for two approvals");
    }

    private async Task<StepExecutionResult> CheckPodAccessAsync(
        CommandInvocation invocation, KubernetesSession session, string entered, CancellationToken cancellationToken)
    {
        if (await new PermissionChecker(session.Client).IsExecForbiddenAsync(entered, cancellationToken))
        {
            var refusal = PermissionChecker.FormatRefusal($"create pods/exec in namespace {entered}", session.Cluster.Name);
            return new() { Outcome = StepOutcome.NotRun, Reason = StepReason.CredentialError, Findings = new() { Refusal = refusal } };
        }

        return invocation.Step.Planned!.Inspection!.Searches.IsEmpty
            ? new() { Outcome = StepOutcome.Succeeded, ExitCode = 0 }
            : await MountedSecretChecker.CheckAsync(invocation, session, Programs, cancellationToken);
    }

    private async Task<StepExecutionResult> UndoAsync(CommandInvocation invocation, CancellationToken cancellationToken)
    {
        // The only program of an undo is Cavra's own call of `helm rollback`, which prints no part of a release.
        var access = invocation.Step.Kube!;
        var step = invocation.Step with { Kube = access with { Cluster = access.Cluster with { AllowHelmSecrets = true } } };
        using var session = await OpenSessionAsync(step, invocation.Pump, cancellationToken);
        var result = await new KubernetesUndoRunner(invocation, session, Programs, time).RunAsync(cancellationToken);
        return session.AddToResult(result, invocation.Step.Redactor);
    }

    private static OutputChunk ToEvidence(KubernetesRequestRecord request, StepExecution step) =>
        new(0, KubernetesRequestRecord.ChunkType, "")
        {
            KubernetesRequest = request.Name is { } name ? request with { Name = step.Redactor.MaskText(name) } : request,
        };

    /// <summary>Connects to the step's cluster. The API server's address must pass the same checks as any network target.</summary>
    /// <exception cref="StepStartException">The step cannot use the cluster.</exception>
    private async Task<KubernetesSession> OpenSessionAsync(StepExecution step, StepOutputPump pump, CancellationToken cancellationToken)
    {
        var access = step.Kube!;
        var server = new Uri(access.Cluster.Server);
        var target = $"{(server.HostNameType == UriHostNameType.IPv6 ? server.Host : server.IdnHost)}:{server.Port}";
        try
        {
            if ((await targets.ResolveTargetsAsync([target], cancellationToken)).Pinned is not [var pinned])
                throw new StepStartException(StepReason.Unreachable, $"cluster {access.Cluster.Name}: {server.Host} does not resolve on this worker");
            if (targets.ValidateTarget(target) is { } problem)
                throw new SandboxException(SandboxControlNames.EgressByList, problem);
            var auditTrail = new KubernetesAuditTrail(request => pump.ReportEvidenceAsync(ToEvidence(request, step)));
            return await KubernetesSession.OpenAsync(access, pinned.Address, auditTrail, cancellationToken);
        }
        catch (SandboxException error)
        {
            throw new StepStartException(StepReason.SandboxError, $"cluster {access.Cluster.Name}: {error.Message}");
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            throw new StepStartException(StepReason.Cancelled, "the step was stopped before it ran");
        }
    }
}
