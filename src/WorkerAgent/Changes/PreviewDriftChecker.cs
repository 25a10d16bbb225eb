using Cavra.Actors.Runbooks.Previews;
using Cavra.Actors.Runbooks.StepData;
using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Databases;
using Cavra.Actors.WorkerAgent.Execution;

namespace Cavra.Actors.WorkerAgent.Changes;

/// <summary>
/// Compares a step's preview, repeated immediately before the step, with the one that was approved. If they differ, the step does not
/// start, and both are available in the output.
/// </summary>
internal sealed class PreviewDriftChecker(StepExecution step, StepOutputPump pump, TimeProvider time)
{
    private readonly PlannedPreview? _preview = step is { IsRollback: false, Planned: { } own } ? PreviewStepFactory.FindPreview(own) : null;

    /// <summary>Returns whether approvers saw a preview for the host. An inspection binds the command only if it got that far.</summary>
    internal bool IsBound(string? host) => step.Planned is not { InspectsItself: true } || FindInspectedDigest(host) is not null;

    /// <summary>Returns the execution that repeats the step's preview, or null if there is none. It saves nothing.</summary>
    internal StepExecution? CreatePreviewExecution() => _preview is null ? null : step with
    {
        Command = DatabaseStepRules.FindPreviewCommand(step) ?? _preview.Command,
        IsPreview = true,
        Uploader = null,
        SavedObjects = step.Planned!.Undo is null ? null : step.SavedObjects,
        PreviewedStep = step.Planned,
        Expect = new StepExpectation(0, null),
        Planned = PreviewStepFactory.CreateFromStep(step.Planned!),
    };

    /// <summary>Creates the pump for a repeated preview. It discards the output, but the evidence must list reused logins and requests.</summary>
    internal StepOutputPump CreateSilentPump(int hostCount, CancellationToken cancellationToken) =>
        new((chunk, _) => ForwardEvidenceAsync(chunk), time, StepOutputPump.DefaultLimitBytes, cancellationToken, hostCount);

    /// <summary>Compares the preview on one host or on the worker. Returns the failure result, or null if the step may start.</summary>
    internal async Task<StepExecutionResult?> FindDriftAsync(string? host, StepExecutionResult current)
    {
        if (current.Outcome != StepOutcome.Succeeded)
        {
            var failure = StepExecutionResult.CreateNotRun(
                current.Reason ?? StepReason.ExitCode, $"not started because its preview failed: {current.Detail}");
            return failure with { AllProcessesExited = current.AllProcessesExited, ReusedLogin = current.ReusedLogin };
        }

        var planned = step.Planned!;
        if (IsApproved(host, current))
            return null;

        if (planned.HostChange is { Probe: not null })
            return CreateListDrift(planned) with { ReusedLogin = current.ReusedLogin };

        await pump.WriteStatusAsync($"what would change now{(host is null ? "" : " on " + host)}:\n{current.StdoutTail.TrimEnd('\n')}\n");
        if (_preview!.IsAuto)
            await pump.WriteStatusAsync("the difference can be in a value that is masked or not shown here\n");
        var drift = StepExecutionResult.CreateNotRun(
            StepReason.DigestMismatch,
            "the preview has changed since it was approved; to see the approved version, check the output before the approval");
        return drift with { ReusedLogin = current.ReusedLogin };
    }

    /// <summary>Compares the previews of hosts that share one process. If any has changed, returns a failure for every host.</summary>
    internal async Task<IReadOnlyDictionary<string, StepExecutionResult>?> FindDriftAsync(
        ImmutableArray<PlannedHost> hosts, IReadOnlyDictionary<string, StepExecutionResult> results)
    {
        var changed = new Dictionary<string, StepExecutionResult>(StringComparer.Ordinal);
        foreach (var host in hosts)
        {
            if (await FindDriftAsync(host.Name, results[host.Name]) is { } change)
                changed.Add(host.Name, change);
        }

        return changed.Count == 0 ? null : hosts.ToDictionary(
            h => h.Name,
            h => changed.GetValueOrDefault(h.Name)
                ?? StepExecutionResult.CreateNotRun(StepReason.DigestMismatch, $"not started because the preview changed on {changed.Keys.First()}"),
            StringComparer.Ordinal);
    }

    internal bool IsApproved(string? host, StepExecutionResult preview) =>
        ComputeDigests(preview).Contains(FindInspectedDigest(host) ?? GetPreviewedDigest(host), StringComparer.Ordinal);

    private string? FindInspectedDigest(string? host) => step.ChangeScope is { ApprovedEffects: { IsDefault: false } effects }
        ? effects.FirstOrDefault(effect => effect.Name == (host ?? HostChangeScope.SingleTarget))?.Value
        : null;

    private string GetPreviewedDigest(string? host)
    {
        var planned = step.Planned!;
        var values = host is not null && !planned.HostValues.IsDefault ? planned.HostValues.First(v => v.Host == host).Values : planned.Values;
        return values.First(v => v.Name == _preview!.Found).Value;
    }

    private static StepExecutionResult CreateListDrift(PlannedStep planned)
    {
        var isTyped = planned is { HostChange.IsDiffOptional: true, Inspection: not { OnlyWarns: true } };
        var remedy = isTyped ? "use `cavra do --no-diff`" : "give the step `preview: none`";
        return StepExecutionResult.CreateNotRun(
            StepReason.DigestMismatch, $"not started, because its list has changed and needs a new approval. If it keeps changing, {remedy}");
    }

    private async ValueTask ForwardEvidenceAsync(OutputChunk chunk)
    {
        if (!chunk.Hosts.IsDefaultOrEmpty)
            await pump.ReportHostProgressAsync(chunk.Hosts);
        if (chunk.IsEvidence && !await pump.ReportEvidenceAsync(chunk))
            throw new TimeoutException("the server did not confirm that it recorded the request");
    }

    /// <summary>Returns the digest of a preview's output, and of every other text that describes the same changes.</summary>
    private IEnumerable<string?> ComputeDigests(StepExecutionResult preview) => (preview.Preview?.FormatEquivalentTexts() ?? [])
        .Select(text => StepOutputReader.ExtractValue(CreatePreviewExecution()!.Planned!.Outputs.Single(), step.Redactor.MaskText(text), out _))
        .Prepend(preview.Outputs.Single().Value);
}
