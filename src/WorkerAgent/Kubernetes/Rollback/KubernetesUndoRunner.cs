using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Changes;
using Cavra.Actors.WorkerAgent.Channel;
using Cavra.Actors.WorkerAgent.Execution;
using Cavra.Actors.WorkerAgent.Execution.Commands;
using Cavra.Actors.WorkerAgent.Journal;
using Cavra.Actors.WorkerAgent.Kubernetes.Api;
using Cavra.Actors.WorkerAgent.Kubernetes.Preview;
using Cavra.Actors.WorkerAgent.Kubernetes.Proxy;
using Cavra.Actors.WorkerAgent.Undo;

namespace Cavra.Actors.WorkerAgent.Kubernetes.Rollback;

/// <summary>Previews or reverses the saved changes of a finished run in one cluster.</summary>
internal sealed class KubernetesUndoRunner(CommandInvocation invocation, KubernetesSession session, ProxiedCommandRunner programs, TimeProvider time)
{
    private const string NothingLeft = "no changes: no saved objects are left\n";
    private static readonly StepExecutionResult Success = new() { Outcome = StepOutcome.Succeeded, ExitCode = 0 };
    private readonly StepExecution _step = invocation.Step;
    private readonly KubernetesApiClient _client = session.Client;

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

    /// <summary>A restored workload can start its pods at once, so their settings must be back first.</summary>
    private static bool IsSetting(List<SavedRecord> records) =>
        records[^1].Change is { Before: not null, Address.QualifiedResource: "configmaps" or "secrets" } change
        && change.Before.Find("metadata", "ownerReferences") is null;

    private async Task<StepExecutionResult> PreviewAsync(CancellationToken cancellationToken)
    {
        var saved = await LoadRecordsAsync(cancellationToken);
        var rollbacks = await HelmRollback.FindAllAsync(saved.Select(record => record.Change), _client, cancellationToken);
        var byHelm = saved.ToLookup(record => rollbacks.Exists(rollback => rollback.Revisions.Contains(record.Change.HelmRevision!)));
        var preview = new UndoPreview([], rollbacks, [.. saved.Where(record => record.IsKept).Select(record => record.Change.Path)]);
        var report = new ChangeReport(["delete", "update", "create", "unchanged"]);
        foreach (var records in GroupByObject(byHelm[false].Where(record => !record.IsKept)))
        {
            if (await AddObjectAsync(records, report, preview, cancellationToken) is { } problem)
                return Fail(StepReason.ExpectationFailed, problem);
        }

        report.MaskDetails(_step.Redactor.MaskText);
        var kept = saved.Where(record => record.IsKept).Select(record => $"keep {record.Change}\n  (it can hold data, and was not selected)\n");
        var text = string.Concat(kept.Prepend(preview.Objects.Count == 0 ? "" : report.Format()));
        if (rollbacks.Count == 0)
        {
            var findings = report.Counts.Keys.All(entry => entry.Action == "unchanged") ? UndoFindings.NothingToRestore : null;
            var previewed = Success with { Preview = preview, Findings = findings };
            return await invocation.CompletePreviewAsync(previewed, text.Length == 0 ? NothingLeft : text);
        }

        text += string.Concat(rollbacks.Select(rollback => rollback.Description));
        var result = await programs.DryRunAsync(CreateHelmCall(rollbacks), session, preview.KeptPaths, text, cancellationToken);
        return result with { Preview = preview with { HelmChanges = (result.Preview as PreviewReport)?.Changes ?? [] } };
    }

    /// <summary>Returns why the object cannot be previewed, or null.</summary>
    private async Task<string?> AddObjectAsync(
        List<SavedRecord> records, ChangeReport report, UndoPreview preview, CancellationToken cancellationToken)
    {
        ImmutableArray<ObjectChange> changes = [.. records.Select(record => record.Change)];
        var read = await _client.GetAsync(changes[0].Path, cancellationToken);
        if (!read.IsSuccess && read.StatusCode != 404)
            return $"cannot read {changes[0]}: {read.GetErrorMessage()}";
        var current = read.IsSuccess && changes[0].Name.Length > 0 ? read.ParseObject() : null;
        var original = UndoPlanner.UndoAll(changes, current, overwritesConflicts: true);
        var hasConflict = !ObjectComparer.AreIdentical(UndoPlanner.UndoAll(changes, current, overwritesConflicts: false), original);
        if (hasConflict && _step.Planned!.Undo!.EarlierUndo is { } earlier)
            return $"{changes[0]} has changed since. Restoring it could bring back what run {earlier} has undone";
        var isUnchanged = ObjectComparer.AreIdentical(current, original);
        var action = (isUnchanged, current, original) switch
        {
            (true, _, _) => "unchanged",
            (_, null, _) => "create",
            (_, _, null) => "delete",
            _ => "update",
        };
        var details = (hasConflict ? "Warning: another user or process changed it after the step. Approving restores it anyway.\n" : "")
            + (isUnchanged ? "" : KubernetesObjectDiff.Format(current, original));
        if (!report.TryAdd(new(changes[0].Path, 0, action, $"{action} {changes[0]}", details), isAnotherObject: false))
            return "the changes are too large for a preview";
        preview.Objects.Add((records, hasConflict ? ObjectRestorer.DescribeConflict(current, original) : null));
        return null;
    }

    private CommandInvocation CreateHelmCall(List<HelmRollback> rollbacks)
    {
        var script = string.Join(" && ", rollbacks.Select(rollback => rollback.Command));
        ImmutableArray<string> argv = rollbacks.Count == 1 ? [.. script.Split(' ')] : ["sh", "-c", script];
        return invocation with { Step = _step with { Command = new() { Argv = argv } }, RecordStart = () => Task.CompletedTask };
    }

    /// <summary>Returns all saved changes, newest first.</summary>
    private async Task<List<SavedRecord>> LoadRecordsAsync(CancellationToken cancellationToken)
    {
        var undo = _step.Planned!.Undo!;
        var records = new List<SavedRecord>();
        foreach (var (key, run, number) in undo.ListSavedSteps())
        {
            var store = _step.SavedObjects!.ForStep(key);
            var deletesKept = !undo.DeletesKept.IsDefault && undo.DeletesKept.Contains(FormattableString.Invariant($"{run}/{number}"));
            for (var position = long.MaxValue; await store.LoadPreviousAsync(position, cancellationToken) is { } found; position = found.Position)
            {
                var change = ObjectChange.Deserialize(found.Content);
                records.Add(new(store, found.Position, change, change.IsKept && !deletesKept));
            }
        }

        return records;
    }

    /// <summary>Returns the changes to each object, newest first. Apart from settings, the object that was changed first comes last.</summary>
    private static IEnumerable<List<SavedRecord>> GroupByObject(IEnumerable<SavedRecord> records)
    {
        var objects = new OrderedDictionary<string, List<SavedRecord>>(StringComparer.Ordinal);
        foreach (var record in records)
        {
            objects.Remove(record.Change.Path, out var later);
            objects.Add(record.Change.Path, [.. later ?? [], record]);
        }

        return objects.Values.OrderByDescending(IsSetting);
    }

    private async Task<StepExecutionResult> RestoreAsync(CancellationToken cancellationToken)
    {
        if (_step.ApprovedPreview is not UndoPreview preview)
            return Fail(StepReason.DigestMismatch, "the undo has no preview");
        var restorer = new ObjectRestorer(_client, time);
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

        if (problem is not null)
            return Fail(StepReason.ExpectationFailed, problem);
        if (preview.Rollbacks.Count == 0)
            return Success;
        using var proxy = new KubernetesProxy(session, KubernetesAccessMode.ReadWrite, _step.Redactor, interceptor: null, preview.HelmChanges)
        {
            KeptPaths = preview.KeptPaths,
        };
        return await programs.RunAsync(CreateHelmCall(preview.Rollbacks), session, proxy, cancellationToken);
    }

    private sealed record SavedRecord(SavedObjectClient Store, long Position, ObjectChange Change, bool IsKept);

    private sealed record UndoPreview(
        List<(List<SavedRecord> Records, string? AcceptedConflict)> Objects, List<HelmRollback> Rollbacks, ImmutableArray<string> KeptPaths)
        : IChangePreview
    {
        internal IReadOnlyList<PreviewedChange> HelmChanges { get; init; } = [];
    }
}
