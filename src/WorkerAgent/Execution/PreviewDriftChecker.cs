using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Runbooks.StepData;
using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Kubernetes.Preview;

namespace Cavra.Actors.WorkerAgent.Execution;

/// <summary>
/// Reruns a step's preview immediately before the step, to verify that it still matches what was approved. If the result differs, the step
/// does not start, and both results are available in the output.
/// </summary>
internal sealed class PreviewDriftChecker(
    StepCommandRunner commands, StepExecution step, IStepObserver observer, StepOutputPump pump, TimeProvider time)
{
    private readonly PlannedPreview? _preview = step.IsRollback ? null : step.Planned?.Preview;

    /// <summary>The changes of an automatic Kubernetes preview, once it has matched the approved one.</summary>
    internal IReadOnlyList<PreviewedChange>? ApprovedChanges { get; private set; }

    /// <summary>Reruns the preview of a step that runs on the worker. Returns the failure result, or null if the step may start.</summary>
    internal async Task<StepExecutionResult?> CheckForDriftAsync(Func<Task> recordStart, CancellationToken cancellationToken)
    {
        if (_preview is null)
            return null;
        await using var silentPump = CreateSilentPump(1, cancellationToken);
        return await CompareWithApprovedAsync(
            null, await commands.RunAsync(CreatePreviewExecution(), null, recordStart, observer.WaitForLeaseAsync, silentPump, cancellationToken));
    }

    /// <summary>Reruns the preview on one host. Returns the failure result, or null if the step may start.</summary>
    internal async Task<StepExecutionResult?> CheckForDriftAsync(PlannedHost host, Func<Task> recordStart, CancellationToken cancellationToken)
    {
        if (_preview is null)
            return null;
        await using var silentPump = CreateSilentPump(1, cancellationToken);
        return await CompareWithApprovedAsync(host.Name,
            await commands.RunAsync(CreatePreviewExecution(), host, recordStart, observer.WaitForLeaseAsync, silentPump, cancellationToken));
    }

    /// <summary>
    /// Reruns the preview for hosts that share one process. If it changed on any host, returns a failure for every host; otherwise null.
    /// </summary>
    internal async Task<IReadOnlyDictionary<string, StepExecutionResult>?> CheckForDriftAsync(
        ImmutableArray<PlannedHost> hosts, Func<Task> recordStart, CancellationToken cancellationToken)
    {
        if (_preview is null)
            return null;
        await using var silentPump = CreateSilentPump(hosts.Length, cancellationToken);
        var results = await commands.RunOnMultipleHostsAsync(
            CreatePreviewExecution(), hosts, recordStart, observer.WaitForLeaseAsync, silentPump, cancellationToken);
        var changed = new Dictionary<string, StepExecutionResult>(StringComparer.Ordinal);
        foreach (var host in hosts)
        {
            if (await CompareWithApprovedAsync(host.Name, results[host.Name]) is { } change)
                changed.Add(host.Name, change);
        }

        return changed.Count == 0 ? null : hosts.ToDictionary(
            h => h.Name,
            h => changed.GetValueOrDefault(h.Name)
                ?? StepExecutionResult.CreateNotRun(StepReason.DigestMismatch, $"not started because the preview changed on {changed.Keys.First()}"),
            StringComparer.Ordinal);
    }

    private StepOutputPump CreateSilentPump(int hostCount, CancellationToken cancellationToken) =>
        new((chunk, _) => ForwardEvidenceAsync(chunk), time, StepOutputPump.DefaultLimitBytes, cancellationToken, hostCount);

    /// <summary>The preview's output is discarded, but the evidence must list reused logins and requests that can change a cluster.</summary>
    private async ValueTask ForwardEvidenceAsync(OutputChunk chunk)
    {
        if (!chunk.Hosts.IsDefaultOrEmpty)
            await pump.ReportHostProgressAsync(chunk.Hosts);
        if (chunk.KubernetesRequest is { } request && !await pump.ReportKubernetesRequestAsync(request))
            throw new TimeoutException("the server did not confirm that it recorded the Kubernetes request");
    }

    private StepExecution CreatePreviewExecution() => step with
    {
        Command = _preview!.Command,
        IsPreview = true,
        Uploader = null,
        Expect = new StepExpectation(0, null),
        Planned = PreviewStepFactory.CreateFromStep(step.Planned!),
    };

    /// <summary>Returns the digest of a preview's output, and of every other text that describes the same Kubernetes changes.</summary>
    private IEnumerable<string?> ComputeDigests(StepExecutionResult preview) => (preview.KubePreview?.FormatEquivalentTexts() ?? [])
        .Select(text => StepOutputReader.ExtractValue(CreatePreviewExecution().Planned!.Outputs.Single(), step.Redactor.MaskText(text), out _))
        .Prepend(preview.Outputs.Single().Value);

    private async Task<StepExecutionResult?> CompareWithApprovedAsync(string? host, StepExecutionResult current)
    {
        if (current.Outcome != StepOutcome.Succeeded)
        {
            var failure = StepExecutionResult.CreateNotRun(
                current.Reason ?? StepReason.ExitCode, $"not started because its preview failed: {current.Detail}");
            return failure with { AllProcessesExited = current.AllProcessesExited, ReusedLogin = current.ReusedLogin };
        }

        var planned = step.Planned!;
        var approvedValues = host is not null && !planned.HostValues.IsDefault
            ? planned.HostValues.First(v => v.Host == host).Values
            : planned.Values;
        if (ComputeDigests(current).Contains(approvedValues.First(v => v.Name == _preview!.Found).Value, StringComparer.Ordinal))
        {
            ApprovedChanges = current.KubePreview?.Changes;
            return null;
        }

        await pump.WriteStatusAsync($"what would change now{(host is null ? "" : " on " + host)}:\n{current.StdoutTail.TrimEnd('\n')}\n");
        var drift = StepExecutionResult.CreateNotRun(
            StepReason.DigestMismatch,
            "the preview has changed since it was approved; to see the approved version, check the output of the preceding preview step");
        return drift with { ReusedLogin = current.ReusedLogin };
    }
}
