using System.Text.Json.Nodes;
using Cavra.Actors.Kubernetes;
using Cavra.Actors.Runbooks.Kubernetes;
using Cavra.Actors.WorkerAgent.Kubernetes.Api;
using Cavra.Actors.WorkerAgent.Kubernetes.Dependents;
using Cavra.Actors.WorkerAgent.Kubernetes.Preview;
using Cavra.Actors.WorkerAgent.Kubernetes.Proxy;
using Cavra.Actors.WorkerAgent.Kubernetes.Rollback;
using Cavra.Actors.WorkerAgent.Kubernetes.Secrets;

namespace Cavra.Actors.WorkerAgent.Kubernetes.Helm;

/// <summary>An object whose live values differ from those in its Helm release.</summary>
/// <param name="Diff">The difference from the release to the live object, with a Secret's values masked.</param>
internal sealed record HelmDrift(KubernetesRequestInfo Address, string Diff)
{
    internal string Loss => $"Helm's rollback does not bring back what was changed by hand in {Subject}";

    private string Subject => new Dependent(Address, []).ToString();

    /// <summary>Indents the difference, so that it does not look like a change of the command.</summary>
    internal string FormatWarning() =>
        $"Warning: {Subject} differs from the release. Helm's rollback brings back the release's values (-), not the live ones (+).\n"
        + string.Concat(Diff.Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(line => $"  | {line}\n"));
}

/// <summary>
/// Finds the changes that were made to a release outside Helm. The API server dry-runs each deployed manifest, and so shows what a rollback to
/// it would reset.
/// </summary>
internal sealed class HelmDriftFinder(KubernetesApiClient client, PlannedKubeCluster cluster)
{
    // Under Helm's own name, the apply would also remove the labels that Helm adds to its manifests.
    private const string Query = "?dryRun=All&force=true&fieldManager=cavra-comparison";

    private readonly Dictionary<string, List<ResourceType>?> _typesByVersion = new(StringComparer.Ordinal);
    private readonly KubernetesApiInspector _inspector = new(client);

    /// <summary>Leaves out the objects that cannot be compared.</summary>
    /// <param name="revision">The Secret in which Helm records the release's next revision.</param>
    internal async Task<List<HelmDrift>> FindAsync(JsonObject revision, CancellationToken cancellationToken)
    {
        var space = revision.FindText("metadata", "namespace") ?? "";
        var selector = Uri.EscapeDataString($"owner=helm,status=deployed,name={revision.FindText("metadata", "labels", "name")}");
        var response = await client.GetAsync($"/api/v1/namespaces/{space}/secrets?labelSelector={selector}", cancellationToken);
        var deployed = response.IsSuccess ? response.ParseObject()?.EnumerateObjects().MaxBy(HelmReleaseReader.ReadNumber) : null;
        var drifts = new List<HelmDrift>();
        foreach (var document in deployed is null ? [] : HelmReleaseReader.ListManifests(deployed, cancellationToken))
        {
            try
            {
                if (await CompareAsync(document, space, cancellationToken) is { } drift)
                    drifts.Add(drift);
            }
            catch (Exception error) when (error is FormatException or KubernetesRefusalException)
            {
                // The document is empty, or its API may not honor a dry run.
            }
        }

        return drifts;
    }

    private async Task<HelmDrift?> CompareAsync(string document, string space, CancellationToken cancellationToken)
    {
        if (await FindAddressAsync(ObjectPatchBuilder.ParseYaml(document), space, cancellationToken) is not { ObjectPath: { } path } address)
            return null;

        await _inspector.EnsureDryRunIsHonoredAsync(address, cancellationToken);
        var apply = new KubernetesRequest(KubernetesRequestParser.Parse("PATCH", path + Query), DryRunEnforcer.ApplyType, Encoding.UTF8.GetBytes(document));
        var live = await client.GetAsync(path, cancellationToken);
        var released = live.IsSuccess ? await client.SendAsync(apply, cancellationToken) : live;
        if (!released.IsSuccess || released.ParseObject() is not { } before || live.ParseObject() is not { } after)
            return null;

        return KubernetesObjectDiff.Format(ObjectComparer.Normalize(before), ObjectComparer.Normalize(after)) is { Length: > 0 } diff
            ? new(address, diff)
            : null;
    }

    private async Task<KubernetesRequestInfo?> FindAddressAsync(JsonObject manifest, string space, CancellationToken cancellationToken)
    {
        var version = manifest.FindText("apiVersion") ?? "";
        var name = manifest.FindText("metadata", "name") ?? "";
        space = manifest.FindText("metadata", "namespace") is { Length: > 0 } written ? written : space;
        if (!version.Split('/').Append(name).Append(space).All(KubernetesRequestParser.IsAllowedInPath))
            return null;

        if (!_typesByVersion.TryGetValue(version, out var types))
            _typesByVersion[version] = types = await ResourceCatalog.ReadTypesAsync(client, version, cancellationToken);

        if (types?.Find(type => type.Kind == manifest.FindText("kind")) is not { } found)
            return null;

        var address = found.Address with { Namespace = found.IsNamespaced ? space : "", Name = name };
        return cluster.Namespaces.IsEmpty || cluster.Namespaces.Contains(address.Namespace) ? address : null;
    }
}
