using System.Text.Json.Nodes;
using Cavra.Actors.WorkerAgent.Kubernetes.Api;
using Cavra.Actors.WorkerAgent.Kubernetes.Preview;

namespace Cavra.Actors.WorkerAgent.Kubernetes.Rollback;

/// <summary>The result of undoing one change.</summary>
/// <param name="Summary">One line that names the object and says what happened to it.</param>
/// <param name="Details">The differences to show if the change was not undone. Secret values are masked.</param>
internal sealed record RestoreResult(bool IsRestored, string Summary, string Details = "");

/// <summary>
/// Undoes single changes. Each write has the object's current version as a precondition, so it never overwrites a change that it has not
/// examined. Undoing a change twice has no further effect.
/// </summary>
internal sealed class ObjectRestorer(KubernetesApiClient client, TimeProvider time)
{
    private const string MergePatch = "application/merge-patch+json";
    private const int MaxAttempts = 60;
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(500);

    // The new UIDs of recreated objects. The garbage collector would delete an object whose owner reference has the old one.
    private readonly Dictionary<string, string> _newUids = new(StringComparer.Ordinal);

    /// <summary>Undoes a change, unless somebody else has changed the object since.</summary>
    /// <param name="canWrite">If false, only checks whether the change is already undone.</param>
    /// <exception cref="KubernetesConnectionException">The API server sent no usable response.</exception>
    internal async Task<RestoreResult> RestoreAsync(ObjectChange change, bool canWrite, CancellationToken cancellationToken)
    {
        for (var attempt = 1; ; attempt++)
        {
            var read = await client.GetAsync(change.Path, cancellationToken);
            var current = read.IsSuccess ? read.ParseObject() : null;
            if (current is null && read.StatusCode != 404)
                return CreateFailure(change, read.GetErrorMessage());
            var problem = "it is still being deleted. Check its finalizers";
            if (change.Before is null || !IsTerminating(current))
            {
                if (IsAlreadyUndone(change, current))
                    return new(true, $"{change} is already in its original state");
                if (!canWrite || HasConflict(change, current))
                    return CreateConflict(change, current);
                var (action, response) = await UndoAsync(change, current, cancellationToken);
                if (response.IsSuccess)
                    return new(true, $"{action} {change}");
                problem = response.GetErrorMessage();
                // A controller may have updated the status since the read.
                if (response.StatusCode is not (409 or 429))
                    return CreateFailure(change, problem);
            }

            if (attempt == MaxAttempts)
                return CreateFailure(change, problem);
            await Task.Delay(attempt == 1 ? TimeSpan.Zero : RetryDelay, time, cancellationToken);
        }
    }

    private static bool IsTerminating(JsonObject? item) => item?["metadata"]?["deletionTimestamp"] is not null;

    private static string? GetMetadata(JsonObject? item, string name) => item?["metadata"]?[name]?.ToString();

    private static bool IsAlreadyUndone(ObjectChange change, JsonObject? current) => (change.Before, current) switch
    {
        (null, _) => current is null || IsTerminating(current),
        (_, null) => false,
        var (before, _) when change.IsDeletion =>
            GetMetadata(before, "uid") == GetMetadata(current, "uid") || !ObjectComparer.WasChangedByOthers(null, before, current),
        var (before, _) => ObjectComparer.IsReverted(before, change.After ?? current, current),
    };

    private static bool HasConflict(ObjectChange change, JsonObject? current) => change.IsDeletion
        ? current is not null
        : current is null || change.After is null || ObjectComparer.WasChangedByOthers(change.Before, change.After, current);

    private static RestoreResult CreateFailure(ObjectChange change, string reason) => new(false, $"{change} was not restored: {reason}");

    private static RestoreResult CreateConflict(ObjectChange change, JsonObject? current)
    {
        if (change is { IsDeletion: false, After: null } or { IsDeletion: true })
        {
            var reason = change.IsDeletion ? "another user or process recreated it after the step deleted it"
                : "the result of the step's request is unknown, so Cavra cannot tell who changed the object";
            return CreateFailure(change, reason) with
            {
                Details = $"Changes compared with the object's state before the step:\n{KubernetesObjectDiff.Format(change.Before, current)}",
            };
        }

        return CreateFailure(change, $"another user or process {(current is null ? "deleted" : "changed")} it after the step") with
        {
            Details = (current is null ? "" : $"Changed after the step:\n{KubernetesObjectDiff.Format(change.After, current)}")
                + (change.Before is null ? "The step created this object, so the rollback would delete it.\n"
                    : $"The rollback would make this change:\n{KubernetesObjectDiff.Format(change.After, change.Before)}"),
        };
    }

    private async Task<(string Action, KubernetesResponse Response)> UndoAsync(
        ObjectChange change, JsonObject? current, CancellationToken cancellationToken)
    {
        if (current is null)
            return ("recreated", await RecreateAsync(change, cancellationToken));
        var version = new JsonObject { ["resourceVersion"] = GetMetadata(current, "resourceVersion") };
        if (change.Before is not { } before)
        {
            // Without this policy, the pods of a job would stay.
            var options = new JsonObject { ["propagationPolicy"] = "Background", ["preconditions"] = version };
            return ("deleted", await client.SendAsync(KubernetesRequest.Create(HttpMethod.Delete, change.Path, options), cancellationToken));
        }

        var response = change.PreviousScale is { } replicas
            ? await PatchAsync(
                change.Path + "/scale", new() { ["metadata"] = version, ["spec"] = new JsonObject { ["replicas"] = replicas } }, cancellationToken)
            : await PatchAsync(change.Path, ObjectComparer.CreateRevertPatch(before, change.After!, current), cancellationToken);
        if (response.IsSuccess)
            await RestoreFieldOwnersAsync(change, cancellationToken);
        return ("restored", response);
    }

    /// <summary>
    /// Gives the reverted fields back to their earlier managers. Otherwise the next server-side apply, such as a Helm upgrade, would conflict
    /// with the rollback. The object is already restored, so an error response is ignored.
    /// </summary>
    private async Task RestoreFieldOwnersAsync(ObjectChange change, CancellationToken cancellationToken)
    {
        if (change.Before!["metadata"]?["managedFields"] is JsonArray owners && owners.Any(owner => owner?["operation"]?.ToString() == "Apply"))
            await PatchAsync(change.Path, new() { ["metadata"] = new JsonObject { ["managedFields"] = owners.DeepClone() } }, cancellationToken);
    }

    private Task<KubernetesResponse> PatchAsync(string path, JsonObject patch, CancellationToken cancellationToken) =>
        client.SendAsync(KubernetesRequest.Create(HttpMethod.Patch, path, patch, MergePatch), cancellationToken);

    private async Task<KubernetesResponse> RecreateAsync(ObjectChange change, CancellationToken cancellationToken)
    {
        var item = change.Before!.DeepClone().AsObject();
        var metadata = item["metadata"]!.AsObject();
        item.Remove("status");
        foreach (var name in (string[])["uid", "resourceVersion", "generation", "creationTimestamp"])
            metadata.Remove(name);
        foreach (var owner in (metadata["ownerReferences"] as JsonArray ?? []).OfType<JsonObject>())
        {
            if (_newUids.TryGetValue(owner["uid"]?.ToString() ?? "", out var uid))
                owner["uid"] = uid;
        }

        var response = await client.SendAsync(KubernetesRequest.Create(HttpMethod.Post, change.CollectionPath, item), cancellationToken);
        if (response.IsSuccess && (GetMetadata(change.Before, "uid"), GetMetadata(response.ParseObject(), "uid")) is ({ } oldUid, { } newUid))
            _newUids[oldUid] = newUid;
        return response;
    }
}
