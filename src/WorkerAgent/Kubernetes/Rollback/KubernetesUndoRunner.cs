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
    private const int MaxRejections = 10;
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

    /// <summary>
    /// Returns the records that Cavra restores itself. Helm cannot bring back an object that was deleted and created again by hand, or by
    /// Helm after a deletion by hand, because it only updates in place.
    /// </summary>
    private static IEnumerable<SavedRecord> SelectRestored(List<SavedRecord> saved, List<HelmRollback> rollbacks)
    {
        var revisions = rollbacks.SelectMany(rollback => rollback.Revisions).ToHashSet(StringComparer.Ordinal);
        var ownChanges = saved.Where(record => !revisions.Contains(record.Change.HelmRevision ?? "") && !revisions.Contains(record.Change.Path))
            .ToHashSet();
        var deleted = ownChanges.Where(record => record.Change.IsDeletion).Select(record => record.Change.Path).ToHashSet(StringComparer.Ordinal);
        var isReplaced = (SavedRecord record) => deleted.Contains(record.Change.Path);
        return saved.Where(record => isReplaced(record) || (ownChanges.Contains(record) && !record.IsKept));
    }

    /// <summary>Returns the default if an object belongs to no namespace.</summary>
    private static ImmutableArray<string> ListNamespaces(List<SavedRecord> saved)
    {
        var footprint = new PreviewFootprint();
        foreach (var record in saved)
            footprint.Add(KubernetesRequestParser.Parse("POST", record.Change.CollectionPath));
        return footprint.Namespaces;
    }

    private async Task<StepExecutionResult> PreviewAsync(CancellationToken cancellationToken)
    {
        var saved = await SavedRecord.LoadAllAsync(_step, cancellationToken);
        var rollbacks = await HelmRollback.FindAllAsync(saved.Select(record => record.Change), _client, cancellationToken);
        var objects = new ObjectUndoPreview(_client, _step.Planned!.Undo!);
        var restored = SelectRestored(saved, rollbacks).ToList();
        foreach (var records in SavedRecord.GroupByObject(restored))
            await objects.AddAsync(records, cancellationToken);

        if (await ReportRejectionsAsync(objects, rollbacks.Count == 0) is { } rejection)
            return Fail(StepReason.ExpectationFailed, rejection);

        var kept = saved.Where(record => record.IsKept).Except(restored).Select(record => record.Change).ToList();
        var preview = new UndoPreview(objects.Objects, rollbacks, [.. kept.Select(change => change.Path)]);
        var text = objects.Format(_step.Redactor.MaskText)
            + string.Concat(kept.Select(change => $"keep {change}\n  (it can hold data{(change.IsOffered ? ", and was not selected" : "")})\n"));
        if (rollbacks.Count > 0)
            return await PreviewHelmAsync(preview, objects.Recreated, text, ListNamespaces(saved), cancellationToken);

        var findings = objects.HasChanges ? new() { HasSaved = true, Namespaces = ListNamespaces(saved) } : UndoFindings.NothingToRestore;
        return await invocation.CompletePreviewAsync(Success with { Preview = preview, Findings = findings }, text.Length == 0 ? NothingLeft : text);
    }

    /// <summary>
    /// Returns why the undo cannot succeed, or null. Other errors are only warnings, and are not part of the approved text, because restoring an
    /// earlier object may remove them.
    /// </summary>
    private async Task<string?> ReportRejectionsAsync(ObjectUndoPreview objects, bool isWholeStep)
    {
        var messages = objects.Rejected.Take(MaxRejections)
            .Select(entry => $"the API server rejects restoring {entry.Change}: {entry.Error.GetErrorMessage()}").ToList();
        if (objects.IsImpossible && isWholeStep && !_step.LaterSteps.Any(step => step.Undo is not null && step.Number != _step.Planned!.Number + 1))
            return messages[0];

        foreach (var message in messages)
            await invocation.Pump.WriteStatusAsync($"warning: {_step.Redactor.MaskText(message)}\n");
        return null;
    }

    private async Task<StepExecutionResult> PreviewHelmAsync(
        UndoPreview preview, List<PretendedObject> recreated, string heading, ImmutableArray<string> namespaces, CancellationToken cancellationToken)
    {
        var recorder = new KubernetesPreviewRecorder(_client, session.Cluster, recreated.Count == 0 ? null : new([.. recreated], AreKnown: true))
        {
            KeptPaths = preview.KeptPaths,
            TriesForce = true,
        };
        var result = await programs.DryRunAsync(CreateHelmCall(preview.Rollbacks), session, recorder, Format, cancellationToken);
        var changed = recorder.Footprint.Namespaces;
        ImmutableArray<string> all = namespaces.IsDefault || changed.IsDefault ? default : [.. namespaces.Union(changed, StringComparer.Ordinal)];
        return result with
        {
            Preview = preview with { Rollbacks = ListRollbacks(), HelmChanges = recorder.Report.Changes },
            Findings = result.Outcome != StepOutcome.Succeeded ? result.Findings
                : new() { HasSaved = true, Namespaces = !all.IsDefault && all.Length <= ChangeFindings.MaxNamespaces ? all : default },
        };

        List<HelmRollback> ListRollbacks() => preview.Rollbacks.ConvertAll(rollback => rollback.ForceIfNeeded(recorder.Conflicts));

        string Format(string changes, string errors) =>
            heading + string.Concat(ListRollbacks().Select(rollback => $"{rollback.Command}\n{rollback.Notes}")) + changes;
    }

    private CommandInvocation CreateHelmCall(List<HelmRollback> rollbacks)
    {
        var script = string.Join(" && ", rollbacks.Select(rollback => rollback.Command));
        ImmutableArray<string> argv = rollbacks.Count == 1 ? [.. script.Split(' ')] : ["sh", "-c", script];
        return invocation with { Step = _step with { Command = new() { Argv = argv } }, RecordStart = () => Task.CompletedTask };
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

    private sealed record UndoPreview(
        List<(List<SavedRecord> Records, string? AcceptedConflict)> Objects, List<HelmRollback> Rollbacks, ImmutableArray<string> KeptPaths)
        : IChangePreview
    {
        internal IReadOnlyList<PreviewedChange> HelmChanges { get; init; } = [];
    }
}
