using System.IO.Compression;
using System.Text.Json.Nodes;
using Cavra.Actors.WorkerAgent.Kubernetes.Api;
using Cavra.Actors.WorkerAgent.Undo;

namespace Cavra.Actors.WorkerAgent.Kubernetes.Rollback;

/// <summary>One change that a step made to a Kubernetes object, or was about to make when its worker stopped.</summary>
/// <param name="CollectionPath">The API path of the collection that contains the object.</param>
/// <param name="Name">The object's name. Empty if the step creates the object and the API server has not reported its name yet.</param>
/// <param name="Before">The object before the change, or null if it did not exist.</param>
/// <param name="After">
/// The object after the change. Until the API server responds, this is the result of a dry run. Null for a deletion, or if unknown.
/// </param>
internal sealed record ObjectChange(string CollectionPath, string Name, JsonObject? Before, JsonObject? After) : ISavedChange
{
    internal bool IsDeletion { get; init; }

    /// <summary>Whether the deletion is known to have deleted what the object owned. Otherwise, those objects may still be in use.</summary>
    internal bool IsCascading { get; init; }

    /// <summary>The previous replica count if the step used the <c>scale</c> subresource. The rollback then uses it too.</summary>
    internal int? PreviousScale { get; init; }

    /// <summary>Whether the change was saved for an offered undo, instead of for <c>rollback: auto</c>.</summary>
    internal bool IsOffered { get; init; }

    /// <summary>For an offered undo, the path of the Secret that records the Helm revision which made the change.</summary>
    internal string? HelmRevision { get; init; }

    /// <summary>Whether the created object outlasts a rollback. An offered undo deletes it only if its requester selects it.</summary>
    internal bool IsKept => Before is null && ReversibilityRules.CanHoldData(Address, After);

    public string Path => $"{CollectionPath}/{Name}";

    internal KubernetesRequestInfo Address => KubernetesRequestParser.Parse("GET", CollectionPath) with { Name = Name };

    /// <summary>Reads a record that <see cref="Serialize"/> wrote.</summary>
    internal static ObjectChange Deserialize(byte[] content)
    {
        using var text = new GZipStream(new MemoryStream(content), CompressionMode.Decompress);
        var json = JsonNode.Parse(text, documentOptions: new() { MaxDepth = KubernetesResponse.MaxJsonDepth + 1 })!;
        return new((string)json["collection"]!, (string)json["name"]!, json["before"] as JsonObject, json["after"] as JsonObject)
        {
            IsDeletion = (bool)json["deletion"]!,
            IsCascading = (bool?)json["cascading"] == true,
            PreviousScale = (int?)json["previous_scale"],
            IsOffered = (bool?)json["offered"] == true,
            HelmRevision = (string?)json["helm_revision"],
        };
    }

    /// <summary>Returns the record as compressed JSON. A worker of a later release may read it, so only add fields.</summary>
    public byte[] Serialize()
    {
        var content = new MemoryStream();
        using (var compressed = new GZipStream(content, CompressionLevel.Optimal))
        using (var writer = new Utf8JsonWriter(compressed, new() { Encoder = System.Text.Encodings.Web.JavaScriptEncoder.UnsafeRelaxedJsonEscaping }))
        {
            new JsonObject
            {
                ["collection"] = CollectionPath,
                ["name"] = Name,
                ["before"] = Before?.DeepClone(),
                ["after"] = After?.DeepClone(),
                ["deletion"] = IsDeletion,
                ["cascading"] = IsCascading,
                ["previous_scale"] = PreviousScale,
                ["offered"] = IsOffered,
                ["helm_revision"] = HelmRevision,
            }.WriteTo(writer);
        }

        return content.ToArray();
    }

    /// <summary>Names the object for messages, such as <c>deployments.apps/web in namespace shop</c>.</summary>
    public override string ToString()
    {
        var collection = Address;
        return collection.QualifiedResource + (Name.Length == 0 ? "" : $"/{Name}")
            + (collection.Namespace.Length == 0 ? "" : $" in namespace {collection.Namespace}");
    }
}
