using Cavra.Actors.Runbooks.HostChanges;
using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Execution;
using Cavra.Actors.WorkerAgent.Execution.Commands;
using Cavra.Actors.WorkerAgent.HostChanges.Preview;

namespace Cavra.Actors.WorkerAgent.HostChanges;

/// <summary>Saves a host's state before one attempt of a step, and records and verifies it afterward.</summary>
/// <param name="saveCall">The call that both saves and records, or null to use one call for each.</param>
internal sealed class HostChangeAttempt(HostScriptClient client, HostSaveCall? saveCall = null)
{
    private readonly StepExecution _step = client.Invocation.Step;
    private HostReport? _saved;

    private HostPreview? Preview => _step.ApprovedPreview as HostPreview;

    /// <summary>Returns null if the command may run, or else the result for the host.</summary>
    internal async Task<StepExecutionResult?> SaveAsync(CancellationToken cancellationToken)
    {
        if (FindUnplannedTarget() is { } target)
            return StepExecutionResult.CreateNotRun(StepReason.PolicyDenied, _step.Redactor.MaskText(
                $"with the values of earlier steps, the command changes {target}, which its automatic rollback does not cover"));
        _saved = await (saveCall?.SaveAsync(cancellationToken) ?? client.SendAsync("save", cancellationToken));
        if (_saved.HasFailed)
            return _saved.Result with
            {
                Outcome = StepOutcome.NotRun,
                Detail = _saved.Result.Reason is StepReason.Unreachable or StepReason.HostKeyChanged or StepReason.Cancelled
                    ? _saved.Result.Detail
                    : $"nothing was changed, because no automatic rollback is possible: {_saved.Result.Detail}. To run it anyway, give it a rollback command or mark it as irreversible (--no-rollback)",
            };
        return Preview?.FindMismatchBefore(_saved.GetFiles("before")) is { } path
            ? await CompleteAsync(StepExecutionResult.CreateNotRun(StepReason.DigestMismatch, $"{path} has changed since the preview"))
            : null;
    }

    /// <summary>Records the state that the command left, even if the step was stopped, and restores it if it is not the approved one.</summary>
    internal async Task<StepExecutionResult> CompleteAsync(StepExecutionResult result)
    {
        // The command may still be running. Without a record, a rollback asks an operator first.
        if (result.Outcome == StepOutcome.Unknown)
            return result;
        var entry = _saved!.GetValue("entry");
        var recorded = saveCall is null ? null : await saveCall.TryRecordAsync();
        recorded ??= await client.SendAsync($"record {entry}", CancellationToken.None);
        await client.ReportChangesAsync(_saved, recorded);
        if (result.Outcome != StepOutcome.Succeeded)
            return result;
        if (recorded.HasFailed)
            return Fail(result, StepReason.ConnectionLost, $"the command succeeded, but its changes were not recorded: {recorded.Result.Detail}");
        if (Preview?.FindMismatchAfter(_saved.GetFiles("before"), recorded.GetFiles("after")) is not { } mismatch)
            return result;
        var number = _step.Planned!.Number;
        var restored = await client.RestoreAsync($"{number} {number} {number}", "-", CancellationToken.None);
        var outcome = restored.HasFailed || restored.Has("token")
            ? $"It was not restored: {restored.Result.Detail ?? "it has changed again"}"
            : "The step's changes were restored";
        return Fail(result, StepReason.DigestMismatch, $"{mismatch}. {outcome}");
    }

    private static StepExecutionResult Fail(StepExecutionResult result, StepReason reason, string detail) =>
        result with { Outcome = StepOutcome.Failed, Reason = reason, Detail = detail, Outputs = default };

    /// <summary>The plan was made with predicted shell variables and placeholders for outputs, so the final command is analyzed again.</summary>
    private string? FindUnplannedTarget()
    {
        var planned = _step.Planned!;
        if (planned is { Terminal: null, Template: null or { Command: null } } || planned.HostChange!.IsPartial)
            return null;
        var command = ConnectorCallFactory.CreateCall(_step, client.Invocation.Host, null).Command;
        var items = HostCommandAnalyzer.Analyze(planned, command).Operations.SelectMany(HostChangeItems.ListSaved).ToList();
        var expected = planned.HostChange.Items.Where(item => item.IsChangedPath && item.Action != HostChangeItem.Listed);
        return items.Where(item => item.Action != "cd").Except(planned.HostChange.Items).FirstOrDefault()?.Target
            ?? (expected.Except(items).Any() ? "an unknown path" : null);
    }
}
