using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Policy.Sandbox;
using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Execution.Folders;
using Cavra.Actors.WorkerAgent.Kubernetes;
using Cavra.Actors.WorkerAgent.Kubernetes.Preview;
using Cavra.Actors.WorkerAgent.Kubernetes.Proxy;
using Cavra.Actors.WorkerAgent.Sandbox;

namespace Cavra.Actors.WorkerAgent.Execution;

// Runs a step that has a Kubernetes cluster behind its own API proxy.
internal sealed partial class StepCommandRunner
{
    /// <summary>The folders in which to look for Kubernetes clients that are installed outside <c>/usr</c>.</summary>
    internal string? ClientSearchPath { get; init; } = Environment.GetEnvironmentVariable("PATH");

    /// <summary>Connects to the step's cluster. The API server's address must pass the same checks as any network target.</summary>
    /// <exception cref="KubernetesStartException">The step cannot use the cluster.</exception>
    internal async Task<KubernetesSession> OpenKubernetesSessionAsync(StepExecution step, StepOutputPump pump, CancellationToken cancellationToken)
    {
        var access = step.Kube!;
        var server = new Uri(access.Cluster.Server);
        var target = $"{(server.HostNameType == UriHostNameType.IPv6 ? server.Host : server.IdnHost)}:{server.Port}";
        try
        {
            if ((await targets.ResolveTargetsAsync([target], cancellationToken)).Pinned is not [var pinned])
                throw new KubernetesStartException(StepReason.Unreachable, $"cluster {access.Cluster.Name}: {server.Host} does not resolve on this worker");
            if (targets.ValidateTarget(target) is { } problem)
                throw new SandboxException(SandboxControlNames.EgressByList, problem);
            var auditTrail = new KubernetesAuditTrail(request => pump.ReportKubernetesRequestAsync(
                request.Name is { } name ? request with { Name = step.Redactor.MaskText(name) } : request));
            return await KubernetesSession.OpenAsync(access, pinned.Address, auditTrail, cancellationToken);
        }
        catch (SandboxException error)
        {
            throw new KubernetesStartException(StepReason.SandboxError, $"cluster {access.Cluster.Name}: {error.Message}");
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            throw new KubernetesStartException(StepReason.Cancelled, "the step was stopped before it ran");
        }
    }

    /// <summary>Writes the changes that a preview found in place of the command's own output, which claims that they were made.</summary>
    private static async Task PumpPreviewAsync(
        RunningCommand running, Stream outSource, Stream errorSource, RedactingOutputDecoder output, RedactingOutputDecoder error,
        StepOutputPump pump)
    {
        var (proxy, redactor) = (running.Step.KubeProxy!, running.Step.Redactor);
        await Task.WhenAll(outSource.CopyToAsync(Stream.Null), pump.PumpStreamAsync(errorSource, error));
        var exit = await running.Process.Completion;
        if (redactor.IsMaskingEverything)
            proxy.RefusedChange = "the command handles more Secret values than Cavra can mask. Split the change into several steps";
        var errorTail = error.GetTail(SandboxStepExecutor.ResultTailCharacters);
        var completeness = exit.ExitCode != 0 || proxy.RefusedChange is not null ? PreviewCompleteness.Failed
            : PreviewCompletenessEvaluator.Evaluate(running.Step.Command, errorTail, proxy.HasFailedRequest);
        var report = proxy.Preview!.Report;
        report.MaskDetails(redactor.MaskText);
        // Otherwise, a command could hide an object from approvers by putting its name in a Secret.
        redactor.ForgetObservedValues();
        using var text = new MemoryStream(Encoding.UTF8.GetBytes(report.Format(completeness)));
        await pump.PumpStreamAsync(text, output);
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

    private SandboxRequest AddKubernetesProxy(SandboxRequest request, StepExecution step) => step.KubeProxy is not { } proxy ? request
        : KubernetesSandboxSetup.AddProxy(proxy.Preview is null ? request : KubernetesSandboxSetup.RestrictToDryRun(request, step.HasWorkFolderCopy),
            step.Kube!.Cluster, proxy, ClientSearchPath);

    private async Task<StepExecutionResult> RunWithClusterAsync(
        StepExecution step, Func<Task> recordStart, Func<Task> ensureLease, StepOutputPump pump, CancellationToken cancellationToken)
    {
        // The repeated run of a hand-written preview is not a change, so it is not rolled back.
        var (mode, interceptor) = step.Planned switch
        {
            { IsDryRun: true } => (KubernetesAccessMode.Preview, null),
            { } planned when KubeAccessAnalyzer.IsLimitedToReads(planned, step.IsRollback) => (KubernetesAccessMode.ReadOnly, null),
            _ => (KubernetesAccessMode.ReadWrite, step.IsPreview ? null : step.KubeInterceptor),
        };
        var approvedChanges = step is { IsRollback: false, Planned.Preview.IsAuto: true } ? step.ApprovedChanges ?? [] : null;
        using var scratch = new ScratchDirectory();
        if (mode == KubernetesAccessMode.Preview && WorkFolderCopier.TryCopy(step, scratch, launcher.User?.Id) is { } copy)
            step = step with { WorkFolder = copy, HasWorkFolderCopy = true };
        try
        {
            using var session = await OpenKubernetesSessionAsync(step, pump, cancellationToken);
            using var proxy = new KubernetesProxy(session, mode, step.Redactor, interceptor, approvedChanges);
            var result = await RunCoreAsync(step with { KubeProxy = proxy }, null, null, recordStart, ensureLease, pump, cancellationToken);
            if (step.Redactor.IsMaskingEverything)
                await pump.WriteStatusAsync("the step handled more Secret values than Cavra can mask, so the rest of its output is hidden. Select fewer Secrets\n");
            return session.AddToResult(CheckResult(result, step, proxy, session), step.Redactor) with { KubePreview = proxy.Preview?.Report };
        }
        catch (KubernetesStartException error)
        {
            return StepExecutionResult.CreateNotRun(error.Reason, step.Redactor.MaskText(error.Message));
        }
    }
}
