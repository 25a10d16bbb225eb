using Cavra.Actors.Runbooks.Kubernetes;
using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Execution;
using Cavra.Actors.WorkerAgent.Execution.Commands;
using Cavra.Actors.WorkerAgent.Execution.Folders;
using Cavra.Actors.WorkerAgent.Kubernetes.Api;
using Cavra.Actors.WorkerAgent.Kubernetes.Preview;
using Cavra.Actors.WorkerAgent.Kubernetes.Proxy;
using Cavra.Actors.WorkerAgent.Sandbox;

namespace Cavra.Actors.WorkerAgent.Kubernetes;

/// <summary>Runs a command in a sandbox whose only way to its cluster is a <see cref="KubernetesProxy"/>.</summary>
/// <param name="clientSearchPath">The folders in which to look for Kubernetes clients that are installed outside <c>/usr</c>.</param>
internal sealed class ProxiedCommandRunner(StepCommandRunner commands, ISandboxLauncher launcher, string? clientSearchPath)
{
    /// <summary>Runs the command as a dry run, and replaces its output with the changes.</summary>
    /// <param name="format">Returns the text to print, given the changes and the end of the command's standard error.</param>
    internal async Task<StepExecutionResult> DryRunAsync(
        CommandInvocation invocation, KubernetesSession session, KubernetesPreviewRecorder preview, Func<string, string, string> format,
        CancellationToken cancellationToken)
    {
        var step = invocation.Step;
        using var scratch = new ScratchDirectory();
        var workFolderCopy = WorkFolderCopier.TryCopy(step, scratch, launcher.User?.Id);
        using var proxy = new KubernetesProxy(session, KubernetesAccessMode.Preview, step.Redactor, interceptor: null, approvedChanges: null, preview)
        {
            KeptPaths = preview.KeptPaths,
        };
        var dryRun = invocation with
        {
            Step = step with { WorkFolder = workFolderCopy ?? step.WorkFolder },
            ConfigureSandbox = request => KubernetesSandboxSetup.RestrictToDryRun(request, workFolderCopy is not null),
            ReplaceOutput = (exitCode, errorTail) => format(FormatPreview(step, proxy, exitCode, errorTail), errorTail),
        };
        var result = await RunAsync(dryRun, session, proxy, cancellationToken);
        var report = preview.Report;
        var findings = result.Outcome == StepOutcome.Succeeded
            ? CreateFindings(step, preview, session.Cluster.IsTyped)
            : result.Findings ?? await FindRefusalAsync(step, session, proxy, cancellationToken);
        return result with { Preview = report, HasPreviewGap = report.HasGap, Findings = findings };
    }

    internal async Task<StepExecutionResult> RunAsync(
        CommandInvocation invocation, KubernetesSession session, KubernetesProxy proxy, CancellationToken cancellationToken)
    {
        var step = invocation.Step;
        byte[]? archive;
        try
        {
            archive = session.Cluster.Files is { } files ? await LocalFileLoader.LoadAsync(files, step, cancellationToken) : null;
        }
        catch (KubernetesRefusalException error)
        {
            var refusal = $"cannot use the local files: {error.Message}";
            return new() { Outcome = StepOutcome.NotRun, Reason = StepReason.SandboxError, Detail = refusal, Findings = new() { Refusal = refusal } };
        }

        var proxied = invocation with
        {
            ConfigureSandbox = request =>
            {
                request = KubernetesSandboxSetup.AddProxy(invocation.ConfigureSandbox(request), session.Cluster, proxy, clientSearchPath);
                return archive is null ? request : KubernetesSandboxSetup.AddLocalFiles(request, archive);
            },
        };
        var result = await commands.RunAsync(proxied, cancellationToken);
        if (step.Planned?.Copy is not null)
            return session.AddToResult(result, step.Redactor);

        if (proxy.HasUnknownPodSecret)
            await invocation.Pump.WriteStatusAsync(
                "the output is hidden, because the command prints a secret of the pod whose value Cavra cannot read, and so cannot mask\n");
        else if (step.Redactor.IsMaskingEverything)
            await invocation.Pump.WriteStatusAsync(
                "the step handled more Secret values than Cavra can mask, so the rest of its output is hidden. Select fewer Secrets\n");
        return session.AddToResult(CheckResult(result, step, proxy, session), step.Redactor);
    }

    private static ChangeFindings? CreateFindings(StepExecution step, KubernetesPreviewRecorder preview, bool isTyped)
    {
        var findings = preview.Notes?.Findings.ToFindings(step.Redactor.MaskText);

        // A typed call names its own objects, whatever runs before it. Any other command may depend on what earlier steps leave behind.
        var isRepeatable = preview.AreEarlierChangesKnown || (isTyped && PreviewCompletenessEvaluator.IsOneCall(step.Command));
        if (!isRepeatable || preview.Report.HasGap || KubeCommandText.MayBranch(step.Command) || preview.Footprint.Namespaces.IsDefault)
            return findings;

        return (findings ?? new()) with { Namespaces = preview.Footprint.Namespaces };
    }

    private static async Task<ChangeFindings?> FindRefusalAsync(
        StepExecution step, KubernetesSession session, KubernetesProxy proxy, CancellationToken cancellationToken)
    {
        if (!session.Cluster.IsTyped || proxy.ForbiddenRequest is not { } request || cancellationToken.IsCancellationRequested)
            return null;
        if (await new PermissionChecker(session.Client).IsAllowedAsync(request, cancellationToken) != false)
            return null;
        return new() { Refusal = step.Redactor.MaskText(PermissionChecker.FormatRefusal($"{request}", session.Cluster.Name)) };
    }

    private static string? FindProblem(StepExecutionResult result, StepExecution step, KubernetesProxy proxy)
    {
        if (proxy.RefusedChange is not null)
            return proxy.Preview is null ? "the step did not match its preview" : "the preview is incomplete";
        if (result.Outputs.IsDefault || !step.Redactor.HasMaskedObservedValue)
            return null;
        return result.Outputs.FirstOrDefault(output => output.Value.Contains("***", StringComparison.Ordinal)) is { Name: { } name }
            ? $"the output {name} contains the value of a Kubernetes Secret. Read the Secret in the step that needs it"
            : null;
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
        if (proxy.Preview.InvalidChange is { } invalid)
            proxy.Preview.InvalidChange = step.Redactor.MaskText(invalid);
        // Otherwise, a command could hide an object from approvers by putting its name in a Secret.
        step.Redactor.ForgetObservedValues();
        return report.Format(completeness);
    }

    /// <summary>Fails a command that went on after Cavra refused a change, or whose outputs would silently be masks.</summary>
    private static StepExecutionResult CheckResult(StepExecutionResult result, StepExecution step, KubernetesProxy proxy, KubernetesSession session)
    {
        if (FindProblem(result, step, proxy) is not { } problem)
            return result;
        session.LastProblem = proxy.RefusedChange;
        return result.Outcome != StepOutcome.Succeeded ? result
            : result with { Outcome = StepOutcome.Failed, Reason = StepReason.ExpectationFailed, Detail = problem, Outputs = default };
    }
}
