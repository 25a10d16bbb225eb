using Cavra.Actors.Kubernetes;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Policy.Sandbox;
using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Execution;
using Cavra.Actors.WorkerAgent.Execution.Commands;
using Cavra.Actors.WorkerAgent.Execution.Folders;
using Cavra.Actors.WorkerAgent.Kubernetes.Preview;
using Cavra.Actors.WorkerAgent.Kubernetes.Proxy;
using Cavra.Actors.WorkerAgent.Kubernetes.Rollback;
using Cavra.Actors.WorkerAgent.ReversibleChanges;
using Cavra.Actors.WorkerAgent.Sandbox;
using Cavra.Actors.WorkerAgent.Sandbox.Egress;

namespace Cavra.Actors.WorkerAgent.Kubernetes;

/// <summary>
/// Runs a step that has a Kubernetes cluster behind its own API proxy, which dry-runs, saves and verifies each request. A rollback calls the
/// cluster from the worker, without a process or a sandbox.
/// </summary>
internal sealed class KubernetesChangeHandler(StepCommandRunner commands, ISandboxLauncher launcher, NetworkTargetResolver targets, TimeProvider time)
    : IChangeHandler
{
    /// <summary>The folders in which to look for Kubernetes clients that are installed outside <c>/usr</c>.</summary>
    internal string? ClientSearchPath { get; init; } = Environment.GetEnvironmentVariable("PATH");

    public bool CanHandle(StepExecution step) => step.Kube is not null;

    public async Task<StepExecutionResult> InspectAsync(CommandInvocation invocation, CancellationToken cancellationToken)
    {
        if (!invocation.Step.Planned!.Inspection!.IsBinding)
            await invocation.WriteOutputAsync("Warning: the result is not known yet, because an earlier step may change the same objects.\n");
        return await PreviewAsync(invocation, cancellationToken);
    }

    public async Task<StepExecutionResult> PreviewAsync(CommandInvocation invocation, CancellationToken cancellationToken)
    {
        var step = invocation.Step;
        if (step.Planned is { Undo: not null })
            return await UndoAsync(invocation, cancellationToken);
        using var scratch = new ScratchDirectory();
        var workFolderCopy = WorkFolderCopier.TryCopy(step, scratch, launcher.User?.Id);
        using var session = await OpenSessionAsync(step, invocation.Pump, cancellationToken);
        using var proxy = new KubernetesProxy(session, KubernetesAccessMode.Preview, step.Redactor, interceptor: null, approvedChanges: null);
        var dryRun = invocation with
        {
            Step = step with { WorkFolder = workFolderCopy ?? step.WorkFolder },
            ConfigureSandbox = request => KubernetesSandboxSetup.RestrictToDryRun(request, workFolderCopy is not null),
            ReplaceOutput = (exitCode, errorTail) => FormatPreview(step, proxy, exitCode, errorTail),
        };
        var result = await RunBehindProxyAsync(dryRun, session, proxy, cancellationToken);
        return result with { Preview = proxy.Preview!.Report, HasPreviewGap = proxy.Preview.Report.HasGap };
    }

    public async Task<StepExecutionResult> ApplyAsync(CommandInvocation invocation, CancellationToken cancellationToken)
    {
        var step = invocation.Step;
        if (step.Planned is { Undo: not null })
            return await UndoAsync(invocation, cancellationToken);
        var isReadOnly = step.Planned is { } planned && KubeAccessAnalyzer.IsLimitedToReads(planned, step.IsRollback);
        var mode = isReadOnly ? KubernetesAccessMode.ReadOnly : KubernetesAccessMode.ReadWrite;
        var interceptor = !isReadOnly && step.SavedObjects is { } saved ? new ObjectSavingInterceptor(saved, time) : null;
        var approvedChanges = step is { IsRollback: false, Planned.Preview.IsAuto: true }
            ? (step.ApprovedPreview as PreviewReport)?.Changes ?? []
            : null;
        using var session = await OpenSessionAsync(step, invocation.Pump, cancellationToken);
        using var proxy = new KubernetesProxy(session, mode, step.Redactor, interceptor, approvedChanges);
        return await RunBehindProxyAsync(invocation, session, proxy, cancellationToken);
    }

    public async Task<StepExecutionResult> RestoreAsync(CommandInvocation invocation, CancellationToken cancellationToken)
    {
        using var session = await OpenSessionAsync(invocation.Step, invocation.Pump, cancellationToken);
        var result = await AutomaticRollbackRunner.RunAsync(invocation, new ObjectRestorer(session.Client, time), time, cancellationToken);
        return session.AddToResult(result, invocation.Step.Redactor);
    }

    private async Task<StepExecutionResult> UndoAsync(CommandInvocation invocation, CancellationToken cancellationToken)
    {
        using var session = await OpenSessionAsync(invocation.Step, invocation.Pump, cancellationToken);
        var result = await new KubernetesUndoRunner(invocation, session.Client, time).RunAsync(cancellationToken);
        return session.AddToResult(result, invocation.Step.Redactor);
    }

    private static string FormatPreview(StepExecution step, KubernetesProxy proxy, int? exitCode, string errorTail)
    {
        if (step.Redactor.IsMaskingEverything)
            proxy.RefusedChange = "the command handles more Secret values than Cavra can mask. Split the change into several steps";
        var completeness = exitCode != 0 || proxy.RefusedChange is not null ? PreviewCompleteness.Failed
            : PreviewCompletenessEvaluator.Evaluate(step.Command, errorTail, proxy.HasFailedRequest);
        var report = proxy.Preview!.Report;
        report.HasGap = completeness is PreviewCompleteness.HadErrors or PreviewCompleteness.Failed;
        report.MaskDetails(step.Redactor.MaskText);
        // Otherwise, a command could hide an object from approvers by putting its name in a Secret.
        step.Redactor.ForgetObservedValues();
        return report.Format(completeness);
    }

    /// <summary>Fails a command that went on after Cavra refused a change, or whose outputs would silently be masks.</summary>
    private static StepExecutionResult CheckResult(StepExecutionResult result, StepExecution step, KubernetesProxy proxy, KubernetesSession session)
    {
        var problem = proxy.RefusedChange is not null ? proxy.Preview is null ? "the step did not match its preview" : "the preview is incomplete"
            : !result.Outputs.IsDefault && step.Redactor.HasMaskedObservedValue
                && result.Outputs.FirstOrDefault(output => output.Value.Contains("***", StringComparison.Ordinal)) is { Name: { } name }
                ? $"the output {name} contains the value of a Kubernetes Secret. Read the Secret in the step that needs it"
            : null;
        if (problem is null)
            return result;
        session.LastProblem = proxy.RefusedChange;
        return result.Outcome != StepOutcome.Succeeded ? result
            : result with { Outcome = StepOutcome.Failed, Reason = StepReason.ExpectationFailed, Detail = problem, Outputs = default };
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

    private async Task<StepExecutionResult> RunBehindProxyAsync(
        CommandInvocation invocation, KubernetesSession session, KubernetesProxy proxy, CancellationToken cancellationToken)
    {
        var step = invocation.Step;
        var proxied = invocation with
        {
            ConfigureSandbox = request =>
                KubernetesSandboxSetup.AddProxy(invocation.ConfigureSandbox(request), session.Cluster, proxy, ClientSearchPath),
        };
        var result = await commands.RunAsync(proxied, cancellationToken);
        if (step.Redactor.IsMaskingEverything)
            await invocation.Pump.WriteStatusAsync(
                "the step handled more Secret values than Cavra can mask, so the rest of its output is hidden. Select fewer Secrets\n");
        return session.AddToResult(CheckResult(result, step, proxy, session), step.Redactor);
    }
}
