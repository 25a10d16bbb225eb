using System.Text.Json.Nodes;
using Cavra.Actors.WorkerAgent.Kubernetes.Api;
using Cavra.Actors.WorkerAgent.Kubernetes.Pods;

namespace Cavra.Actors.WorkerAgent.Kubernetes.Dependents;

/// <summary>Tells approvers which objects disappear with a custom resource definition, in all namespaces.</summary>
internal static class CustomObjectCounter
{
    private const int MaxNames = 20;

    internal static async Task<string> DescribeAsync(
        KubernetesApiClient client, KubernetesRequestInfo definition, CancellationToken cancellationToken)
    {
        var spec = (await client.GetAsync(definition.ObjectPath!, cancellationToken)).ParseObject().Find("spec");
        var version = PodSpec.ListItems(spec, "versions").FirstOrDefault(item => item.FindText("served") == "true").FindText("name");
        if (version is null)
            return FormatUnknown("the API server does not serve it");

        var collection = KubernetesRequestParser.Parse("GET", $"/apis/{spec.FindText("group")}/{version}/{spec.FindText("names", "plural")}");
        var names = new List<string>();
        var count = 0;
        if (await OwnerIndex.ListMetadataAsync(client, collection, Add, cancellationToken) is { } error)
            return FormatUnknown(error.StatusCode == 403 ? "the credential cannot list them" : $"listing them failed with HTTP {error.StatusCode}");

        if (count == 0)
            return "  (there are no objects of this type)\n";

        var others = count > MaxNames ? FormattableString.Invariant($" and {count - MaxNames} more") : "";
        return FormattableString.Invariant($"  (also deletes {count} object{(count == 1 ? "" : "s")} of this type: {string.Join(", ", names)}{others})\n");

        void Add(JsonObject metadata)
        {
            if (++count <= MaxNames)
                names.Add($"{metadata.FindText("namespace")}/{metadata.FindText("name")}".TrimStart('/'));
        }
    }

    private static string FormatUnknown(string reason) => $"  (also deletes every object of this type; their number is unknown, because {reason})\n";
}
