using System.Text.Json.Nodes;
using Cavra.Actors.WorkerAgent.Kubernetes.Api;
using Cavra.Actors.WorkerAgent.Kubernetes.Dependents;
using Cavra.Actors.WorkerAgent.Kubernetes.Proxy;

namespace Cavra.Actors.WorkerAgent.Kubernetes.Rollback;

/// <summary>The result of dry-running the undo of one object.</summary>
/// <param name="Recreates">Whether the object must be deleted and created again, because a field cannot be changed back.</param>
/// <param name="Error">The response if the API server would reject the undo, or null.</param>
internal sealed record UndoTrialResult(bool Recreates, KubernetesResponse? Error);

/// <summary>Dry-runs the requests of an undo, and decides how an object that was replaced comes back.</summary>
internal sealed class UndoTrial(KubernetesApiClient client)
{
    private static readonly UndoTrialResult NoObjection = new(Recreates: false, Error: null);

    private readonly ObjectWriter _writer = new(client, new(client), isDryRun: true);
    private readonly KubernetesApiInspector _inspector = new(client);

    /// <summary>Returns whether recreating the object must spare what it owns, such as the pods that its predecessor left running.</summary>
    internal static bool KeepsDependents(ImmutableArray<ObjectChange> changes, JsonObject current)
    {
        var address = changes[0].Address;
        if (DependentFinder.IsStatefulSet(address) && new StatefulSetClaims(current).DeletesWhenDeleted)
            return true;

        // If a new selector has not adopted the old pods, they stay anyway, and the new pods would run forever without an owner.
        var isKept = changes.Where(change => change is { IsDeletion: true, IsCascading: false });
        return isKept.Any(change => address is not { Group: "apps", Resource: "deployments" or "daemonsets" } || MaySelect(current, change.Before!));
    }

    internal async Task<UndoTrialResult> TryAsync(
        ImmutableArray<ObjectChange> changes, JsonObject? current, JsonObject? target, CancellationToken cancellationToken)
    {
        if (!await CanDryRunAsync(changes[0].Address, cancellationToken))
            return NoObjection;

        // A controller updates the status all the time, so the trial needs no precondition.
        current = current?.DeepClone().AsObject();
        (current?["metadata"] as JsonObject)?.Remove("resourceVersion");

        // A missing owner is restored first.
        if (await _writer.WriteAsync(changes, current, target, cancellationToken) is not { IsSuccess: false } error)
            return NoObjection;

        return await CanRecreateAsync(changes, current, target, error, cancellationToken) ? new(Recreates: true, Error: null) : new(false, error);
    }

    /// <summary>Only an object that the changes have deleted is recreated, and only if the API server would accept it again.</summary>
    /// <param name="error">The response to changing the current object in place.</param>
    internal async Task<bool> CanRecreateAsync(
        ImmutableArray<ObjectChange> changes, JsonObject? current, JsonObject? target, KubernetesResponse error, CancellationToken cancellationToken)
    {
        if (error.StatusCode != 422 || current is null || target is null || !changes.Any(change => change.IsDeletion)
            || !await CanDryRunAsync(changes[0].Address, cancellationToken))
            return false;

        // The name is checked last. The current Service may still hold the address or port.
        var creation = await _writer.WriteAsync(changes, null, target, cancellationToken);
        return creation?.StatusCode == 409 || (creation?.StatusCode == 422 && changes[0].Address.QualifiedResource == "services");
    }

    private static bool MaySelect(JsonObject workload, JsonObject predecessor) => workload.FindFields("spec", "selector", "matchLabels")
        .TrueForAll(label => predecessor.FindText("spec", "template", "metadata", "labels", label.Key) == label.Value);

    private async Task<bool> CanDryRunAsync(KubernetesRequestInfo address, CancellationToken cancellationToken)
    {
        try
        {
            await _inspector.EnsureDryRunIsHonoredAsync(address, cancellationToken);
            return true;
        }
        catch (KubernetesRefusalException)
        {
            return false;
        }
    }
}
