using System.Text.Json.Nodes;
using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Changes;
using Cavra.Actors.WorkerAgent.Kubernetes.Api;
using Cavra.Actors.WorkerAgent.Kubernetes.Preview;

namespace Cavra.Actors.WorkerAgent.Kubernetes.Rollback;

/// <summary>Previews the objects that an undo restores from their saved copies, each with a dry run. An instance serves one preview.</summary>
internal sealed class ObjectUndoPreview(KubernetesApiClient client, PlannedUndo undo)
{
    private const string Conflict = "Warning: another user or process changed it after the step. Approving restores it anyway.\n";

    private readonly ChangeReport _report = new(["delete", "recreate", "update", "create", "unchanged"]);
    private readonly UndoTrial _trial = new(client);
    private int _changeCount;

    internal List<(List<SavedRecord> Records, string? AcceptedConflict)> Objects { get; } = [];

    /// <summary>The objects that are deleted and created again, as they will be afterwards.</summary>
    internal List<PretendedObject> Recreated { get; } = [];

    /// <summary>The objects whose dry run has failed. An earlier part of the undo may remove the cause.</summary>
    internal List<(ObjectChange Change, KubernetesResponse Error)> Rejected { get; } = [];

    internal bool HasChanges => _changeCount > 0;

    /// <summary>Whether no object can be restored, so that none can be what another one needs.</summary>
    internal bool IsImpossible => HasChanges && Rejected.Count(entry => entry.Error.StatusCode is 403 or 422) == _changeCount;

    /// <summary>Adds the changes to one object, newest first.</summary>
    /// <exception cref="KubernetesRefusalException">The object cannot be previewed, or must not be restored.</exception>
    internal async Task AddAsync(List<SavedRecord> records, CancellationToken cancellationToken)
    {
        ImmutableArray<ObjectChange> changes = [.. records.Select(record => record.Change)];
        var change = changes[0];
        var read = await client.GetAsync(change.Path, cancellationToken);
        if (!read.IsSuccess && read.StatusCode != 404)
            throw new KubernetesRefusalException($"cannot read {change}: {read.GetErrorMessage()}");

        var current = read.IsSuccess && change.Name.Length > 0 ? read.ParseObject() : null;
        var original = UndoPlanner.UndoAll(changes, current, overwritesConflicts: true);
        var hasConflict = !ObjectComparer.AreIdentical(UndoPlanner.UndoAll(changes, current, overwritesConflicts: false), original);
        if (hasConflict && undo.EarlierUndo is { } earlier && (undo.SharedObjects.IsDefault || undo.SharedObjects.Contains($"{change}")))
            throw new KubernetesRefusalException($"{change} has changed since. Restoring it could bring back what run {earlier} has undone");

        var (action, details) = ObjectComparer.AreIdentical(current, original)
            ? ("unchanged", "")
            : await DescribeAsync(changes, current, original, cancellationToken);
        if (!_report.TryAdd(new(change.Path, 0, action, $"{action} {change}", (hasConflict ? Conflict : "") + details), isAnotherObject: false))
            throw new KubernetesRefusalException("the changes are too large for a preview");

        Objects.Add((records, hasConflict ? ObjectRestorer.DescribeConflict(current, original) : null));
    }

    internal string Format(Func<string, string> mask)
    {
        _report.MaskDetails(mask);
        return Objects.Count == 0 ? "" : _report.Format();
    }

    private async Task<(string Action, string Details)> DescribeAsync(
        ImmutableArray<ObjectChange> changes, JsonObject? current, JsonObject? original, CancellationToken cancellationToken)
    {
        _changeCount++;
        var diff = KubernetesObjectDiff.Format(current, original);
        var trial = await _trial.TryAsync(changes, current, original, cancellationToken);
        if (trial.Error is { } error)
            Rejected.Add((changes[0], error));

        if (!trial.Recreates)
            return (current is null ? "create" : original is null ? "delete" : "update", diff);

        Recreated.Add(new(changes[0].Address, PretendedState.Created, KubernetesResponse.FromJson(200, original!)));
        var dependents = UndoTrial.KeepsDependents(changes, current!) ? "its pods and volumes stay" : "what it owns now is deleted with it";
        return ("recreate", $"  (these fields cannot be changed in place, so it is deleted and created again; {dependents})\n{diff}");
    }
}
