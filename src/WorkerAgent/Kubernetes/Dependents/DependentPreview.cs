using System.Text.Json.Nodes;
using Cavra.Actors.WorkerAgent.Kubernetes.Api;
using Cavra.Actors.WorkerAgent.Kubernetes.Rollback;

namespace Cavra.Actors.WorkerAgent.Kubernetes.Dependents;

/// <summary>
/// Writes the lines of a preview that say what else a change deletes. The preview is repeated before the step and must not differ, so
/// objects that come and go, such as pods, are described by type only.
/// </summary>
internal sealed class DependentPreview(KubernetesApiClient client)
{
    private const string TransientPrefix = "  (also deletes its ";
    private const string UnsearchedPrefix = "  (not searched for dependents, because the credential cannot list them: ";
    private readonly DependentFinder _finder = new(client, TimeProvider.System);

    /// <summary>Describes the dependents of one object that a delete request selects.</summary>
    internal Task<DependentDescription> DescribeDeletionAsync(
        KubernetesRequest request, KubernetesRequestInfo target, CancellationToken cancellationToken) =>
        DescribeAsync(async () =>
        {
            // The preview describes the first two itself. What belongs to a pod or a node is transient.
            if (target.QualifiedResource is "namespaces" or "customresourcedefinitions.apiextensions.k8s.io" or "pods" or "nodes"
                || await ReadAsync(target, cancellationToken) is not { } item)
                return DependentDescription.Empty;
            var isOrphaning = DependentFinder.IsOrphaning(request);
            var found = await _finder.FindForDeletionAsync(target, item, isOrphaning, cancellationToken);
            var objects = FormatDependents(found.Objects);
            var text = (isOrphaning || DescribeTransient(target) is not { } transient ? "" : $"{TransientPrefix}{transient})\n")
                + objects
                + (found.UnlistedTypes.IsEmpty ? "" : $"{UnsearchedPrefix}{DependentFinder.FormatTypes(found.UnlistedTypes)})\n");
            return new(text, IsGeneric: objects.Length == 0);
        });

    /// <summary>Describes the volume claims that an update deletes. The two versions are <c>Scale</c> objects for a scale request.</summary>
    internal Task<DependentDescription> DescribeUpdateAsync(
        KubernetesRequestInfo target, JsonObject? before, JsonObject after, CancellationToken cancellationToken) =>
        DescribeAsync(async () =>
        {
            if (!DependentFinder.IsStatefulSet(target))
                return DependentDescription.Empty;
            var (earlier, later) = (before, after);
            if (target.Subresource == "scale" && (earlier = await ReadAsync(target, cancellationToken)) is not null)
            {
                later = earlier.DeepClone().AsObject();
                later["spec"]!["replicas"] = (int?)after["spec"]?["replicas"] ?? 0;
            }

            var text = earlier is null ? "" : FormatDependents(await _finder.FindForUpdateAsync(target, earlier, later, cancellationToken));
            return new(text, IsGeneric: text.Length == 0);
        });

    private static async Task<DependentDescription> DescribeAsync(Func<Task<DependentDescription>> describe)
    {
        try
        {
            return await describe();
        }
        catch (KubernetesRefusalException error)
        {
            return new($"  (Cavra cannot tell what else this deletes: {RemoveControlCharacters(error.Message)})\n", IsGeneric: false);
        }
    }

    private static string RemoveControlCharacters(string text) =>
        string.Concat(text.Select(character => char.IsControl(character) ? '?' : character));

    private static string? DescribeTransient(KubernetesRequestInfo owner) => owner.QualifiedResource switch
    {
        "deployments.apps" => "replicasets and pods",
        "cronjobs.batch" => "jobs and pods",
        "replicasets.apps" or "statefulsets.apps" or "daemonsets.apps" or "jobs.batch" or "replicationcontrollers" => "pods",
        _ => null,
    };

    private static string FormatDependents(IEnumerable<Dependent> dependents) => string.Concat(dependents
        .Where(dependent => dependent.IsDeleted)
        .Select(dependent => dependent.IsRevision ? DescribeRevision(dependent) : $"  (also deletes {RemoveControlCharacters(dependent.ToString())}"
            + (DescribeTransient(dependent.Address) is { } transient ? $", with its {transient}" : "")
            + (ReversibilityRules.ExplainLoss(dependent) is { } loss ? $"; {loss})\n" : ")\n"))
        .Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal));

    // The line of a Deployment already mentions its ReplicaSets.
    private static string DescribeRevision(Dependent replicaSet) =>
        replicaSet.Content["metadata"]!["ownerReferences"]!.AsArray().Any(owner => owner?["kind"]?.ToString() == "Deployment")
            ? "" : "  (also deletes replicasets and their pods)\n";

    private async Task<JsonObject?> ReadAsync(KubernetesRequestInfo target, CancellationToken cancellationToken)
    {
        if (target.ObjectPath is not { } path || !KubernetesRequestParser.IsAllowedInPath(target.Name))
            throw new KubernetesRefusalException("the object cannot be read by name");
        var response = await client.GetAsync(path, cancellationToken);
        return response.IsSuccess ? response.ParseObject()
            : response.StatusCode == 404 ? null : throw new KubernetesRefusalException(response.GetErrorMessage());
    }
}

/// <param name="IsGeneric">Whether the text applies to every object of the type, regardless of its dependents.</param>
internal sealed record DependentDescription(string Text, bool IsGeneric)
{
    internal static readonly DependentDescription Empty = new("", IsGeneric: true);
}
