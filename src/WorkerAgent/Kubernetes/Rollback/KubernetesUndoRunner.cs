using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Channel;
using Cavra.Actors.WorkerAgent.Execution;
using Cavra.Actors.WorkerAgent.Execution.Commands;
using Cavra.Actors.WorkerAgent.Journal;
using Cavra.Actors.WorkerAgent.Kubernetes.Api;
using Cavra.Actors.WorkerAgent.Kubernetes.Preview;
using Cavra.Actors.WorkerAgent.ReversibleChanges;

namespace Cavra.Actors.WorkerAgent.Kubernetes.Rollback;

/// <summary>Previews or reverses the saved changes of a finished run in one cluster.</summary>
internal sealed class KubernetesUndoRunner(CommandInvocation invocation, KubernetesApiClient client, TimeProvider time)
{
    private static readonly StepExecutionResult Success = new() { Outcome = StepOutcome.Succeeded, ExitCode = 0 };
    private readonly StepExecution _step = invocation.Step;

    internal async Task<StepExecutionResult> RunAsync(CancellationToken cancellationToken)
    {
        using var deadline = new CancellationTokenSource(_step.Timeout, time);
        using var linkedCts = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, cancellationToken);
        var started = time.GetTimestamp();
        try
        {
            await invocation.RecordStart();
            var result = await (_step.Planned!.IsDryRun ? PreviewAsync(linkedCts.Token) : RestoreAsync(linkedCts.Token));
            return result with { ExecutionMs = (long)time.GetElapsedTime(started).TotalMilliseconds };
        }
        catch (Exception error) when (error is OrchestratorClientException or TargetAccessException or StepJournalException)
        {
            return Fail(StepReason.ExpectationFailed, error.Message);
        }
        catch (OperationCanceledException) when (linkedCts.IsCancellationRequested)
        {
            return Fail(cancellationToken.IsCancellationRequested ? StepReason.Cancelled : StepReason.Timeout, "the undo did not finish");
        }
    }

    private StepExecutionResult Fail(StepReason reason, string detail) =>
        new() { Outcome = StepOutcome.Failed, Reason = reason, Detail = _step.Redactor.MaskText(detail) };

    private async Task<StepExecutionResult> PreviewAsync(CancellationToken cancellationToken)
    {
        var report = new ChangeReport(["delete", "update", "create", "unchanged"]);
        var preview = new UndoPreview([]);
        foreach (var records in await LoadObjectsAsync(cancellationToken))
        {
            ImmutableArray<ObjectChange> changes = [.. records.Select(record => record.Change)];
            var read = await client.GetAsync(changes[0].Path, cancellationToken);
            if (!read.IsSuccess && read.StatusCode != 404)
                return Fail(StepReason.ExpectationFailed, $"cannot read {changes[0]}: {read.GetErrorMessage()}");
            var current = read.IsSuccess && changes[0].Name.Length > 0 ? read.ParseObject() : null;
            var original = UndoPlanner.UndoAll(changes, current, overwritesConflicts: true);
            var hasConflict = !ObjectComparer.AreIdentical(UndoPlanner.UndoAll(changes, current, overwritesConflicts: false), original);
            if (hasConflict && _step.Planned!.Undo!.EarlierUndo is { } earlier)
                return Fail(StepReason.ExpectationFailed, $"{changes[0]} has changed since. Restoring it could bring back what run {earlier} has undone");
            var isUnchanged = ObjectComparer.AreIdentical(current, original);
            var action = isUnchanged ? "unchanged" : current is null ? "create" : original is null ? "delete" : "update";
            var details = (hasConflict ? "Warning: another user or process changed it after the step. Approving restores it anyway.\n" : "")
                + (isUnchanged ? "" : KubernetesObjectDiff.Format(current, original));
            if (!report.TryAdd(new(changes[0].Path, 0, action, $"{action} {changes[0]}", details), isAnotherObject: false))
                return Fail(StepReason.ExpectationFailed, "the changes are too large for a preview");
            preview.Objects.Add((records, hasConflict ? ObjectRestorer.DescribeConflict(current, original) : null));
        }

        report.MaskDetails(_step.Redactor.MaskText);
        var text = preview.Objects.Count == 0 ? "no changes: no saved objects are left\n" : report.Format();
        return await invocation.CompletePreviewAsync(Success with { Preview = preview }, text);
    }

    /// <summary>Returns the changes to each object, newest first. The object that the run changed first comes last.</summary>
    private async Task<IEnumerable<List<SavedRecord>>> LoadObjectsAsync(CancellationToken cancellationToken)
    {
        var objects = new OrderedDictionary<string, List<SavedRecord>>(StringComparer.Ordinal);
        foreach (var store in _step.SavedObjects!.ForUndo(_step.Planned!.Undo!))
        {
            for (var position = long.MaxValue; await store.LoadPreviousAsync(position, cancellationToken) is { } found; position = found.Position)
            {
                var change = ObjectChange.Deserialize(found.Content);
                objects.Remove(change.Path, out var later);
                objects.Add(change.Path, [.. later ?? [], new(store, found.Position, change)]);
            }
        }

        return objects.Values;
    }

    private async Task<StepExecutionResult> RestoreAsync(CancellationToken cancellationToken)
    {
        if (_step.ApprovedPreview is not UndoPreview preview)
            return Fail(StepReason.DigestMismatch, "the undo has no preview");
        var restorer = new ObjectRestorer(client, time);
        string? problem = null;
        foreach (var (records, acceptedConflict) in preview.Objects)
        {
            await invocation.EnsureLease();
            var result = await restorer.RestoreAsync([.. records.Select(record => record.Change)], acceptedConflict, cancellationToken);
            await invocation.WriteOutputAsync(result.Summary + "\n");
            problem ??= result.IsRestored ? null : result.Summary;
            foreach (var record in result.IsRestored || result.IsFinal ? records : [])
                await record.Store.RemoveAsync(record.Position, cancellationToken);
        }

        return problem is null ? Success : Fail(StepReason.ExpectationFailed, problem);
    }

    private sealed record SavedRecord(SavedObjectClient Store, long Position, ObjectChange Change);

    private sealed record UndoPreview(List<(List<SavedRecord> Records, string? AcceptedConflict)> Objects) : IChangePreview;
}
