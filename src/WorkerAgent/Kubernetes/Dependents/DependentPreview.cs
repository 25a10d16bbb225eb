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

    /// <summary>Returns whether a description says only what is true of every object of its type, whatever that object owns.</summary>
    internal static bool IsGeneric(string description) => description.Split('\n', StringSplitOptions.RemoveEmptyEntries)
        .All(line => line.StartsWith(TransientPrefix, StringComparison.Ordinal) || line.StartsWith(UnsearchedPrefix, StringComparison.Ordinal));

    /// <summary>Describes the dependents of one object that a delete request selects.</summary>
    internal Task<string> DescribeDeletionAsync(KubernetesRequest request, KubernetesRequestInfo target, CancellationToken cancellationToken) =>
        DescribeAsync(async () =>
        {
            // The preview describes the first two itself. What belongs to a pod or a node is transient.
            if (target.QualifiedResource is "namespaces" or "customresourcedefinitions.apiextensions.k8s.io" or "pods" or "nodes"
                || await ReadAsync(target, cancellationToken) is not { } item)
                return "";
            var isOrphaning = DependentFinder.IsOrphaning(request);
            var found = await _finder.FindForDeletionAsync(target, item, isOrphaning, cancellationToken);
            return (isOrphaning || DescribeTransient(target) is not { } transient ? "" : $"{TransientPrefix}{transient})\n")
                + FormatDependents(found.Objects)
                + (found.UnlistedTypes.IsEmpty ? "" : $"{UnsearchedPrefix}{DependentFinder.FormatTypes(found.UnlistedTypes)})\n");
        });

    /// <summary>Describes the volume claims that an update deletes. The two versions are <c>Scale</c> objects for a scale request.</summary>
    internal Task<string> DescribeUpdateAsync(
        KubernetesRequestInfo target, JsonObject? before, JsonObject after, CancellationToken cancellationToken) =>
        DescribeAsync(async () =>
        {
            if (!DependentFinder.IsStatefulSet(target))
                return "";
            var (earlier, later) = (before, after);
            if (target.Subresource == "scale" && (earlier = await ReadAsync(target, cancellationToken)) is not null)
            {
                later = earlier.DeepClone().AsObject();
                later["spec"]!["replicas"] = (int?)after["spec"]?["replicas"] ?? 0;
            }

            return earlier is null ? "" : FormatDependents(await _finder.FindForUpdateAsync(target, earlier, later, cancellationToken));
        });

    private static async Task<string> DescribeAsync(Func<Task<string>> describe)
    {
        try
        {
            return await describe();
        }
        catch (KubernetesRefusalException error)
        {
            return $"  (Cavra cannot tell what else this deletes: {RemoveControlCharacters(error.Message)})\n";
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
