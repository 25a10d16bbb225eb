using System.Text.Json.Nodes;
using Cavra.Actors.WorkerAgent.Kubernetes.Api;

namespace Cavra.Actors.WorkerAgent.Kubernetes.Preview;

/// <summary>The verb and the object of one request in a preview. The API version is left out, because it does not identify an object.</summary>
/// <param name="Verb"><c>create</c>, <c>update</c> (which includes patches) or <c>delete</c> (which includes deleting a collection).</param>
/// <param name="Name">The object's name. A generated name ends with <see cref="DryRunResultStabilizer.RandomSuffix"/>.</param>
internal sealed record PreviewedChange(string Verb, string Resource, string Subresource, string Namespace, string Name)
{
    internal bool HasGeneratedName => Name.EndsWith(DryRunResultStabilizer.RandomSuffix, StringComparison.Ordinal);

    internal static PreviewedChange For(KubernetesRequestInfo request, string name) => new(
        request.Verb switch { "patch" => "update", "deletecollection" => "delete", var verb => verb },
        request.QualifiedResource, request.Subresource, request.IsNamespaceObject ? "" : request.Namespace, name);

    /// <summary>Returns the names of the objects that a successful deletion affects. An empty name stands for a whole collection.</summary>
    internal static IEnumerable<string> ListDeletedNames(KubernetesRequestInfo request, KubernetesResponse response) =>
        request.Verb != "deletecollection" ? [request.Name]
        : response.ParseObject() is { } list && list.ContainsKey("items")
            ? (list["items"] as JsonArray ?? []).Select(item => item.FindText("metadata", "name") ?? "")
        : [""];
}
