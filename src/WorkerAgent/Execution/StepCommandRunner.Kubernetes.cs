using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Policy.Sandbox;
using Cavra.Actors.Sessions;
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
    private static async Task WritePreviewReportAsync(
        KubernetesPreviewRecorder preview, ICommandProcess process, Stream commandOutput, RedactingOutputDecoder output, StepOutputPump pump)
    {
        await commandOutput.CopyToAsync(Stream.Null);
        var isComplete = (await process.Completion).ExitCode == 0;
        using var report = new MemoryStream(isComplete || preview.HasChanges ? Encoding.UTF8.GetBytes(preview.CreateReport()) : []);
        await pump.PumpStreamAsync(report, output);
    }

    private SandboxRequest AddKubernetesProxy(SandboxRequest request, StepExecution step) => step.KubeProxy is not { } proxy ? request
        : KubernetesSandboxSetup.AddProxy(
            proxy.Preview is null ? request : KubernetesSandboxSetup.RestrictToDryRun(request), step.Kube!.Cluster, proxy, ClientSearchPath);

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
        try
        {
            using var session = await OpenKubernetesSessionAsync(step, pump, cancellationToken);
            using var proxy = new KubernetesProxy(session, mode, interceptor);
            var result = await RunCoreAsync(step with { KubeProxy = proxy }, null, null, recordStart, ensureLease, pump, cancellationToken);
            // A script can ignore an error, but approvers must not get a preview that omits part of the change.
            if (result.Outcome == StepOutcome.Succeeded && proxy.RefusedChange is { } refusal)
            {
                session.LastProblem = refusal;
                result = result with { Outcome = StepOutcome.Failed, Reason = StepReason.ExpectationFailed, Detail = "the preview is incomplete", Outputs = default };
            }

            return session.AddToResult(result, step.Redactor);
        }
        catch (KubernetesStartException error)
        {
            return StepExecutionResult.CreateNotRun(error.Reason, step.Redactor.MaskText(error.Message));
        }
    }
}
