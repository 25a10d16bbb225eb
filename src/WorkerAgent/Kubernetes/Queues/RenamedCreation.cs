using System.Security.Cryptography;
using System.Text.Json.Nodes;
using Cavra.Actors.WorkerAgent.Kubernetes.Api;
using Cavra.Actors.WorkerAgent.Kubernetes.Proxy;

namespace Cavra.Actors.WorkerAgent.Kubernetes.Queues;

/// <summary>
/// Dry-runs a creation under another name, because its own is still taken or its namespace is still missing. The result has the API server's
/// defaults, so it can be compared with the object that it replaces.
/// </summary>
internal static class RenamedCreation
{
    // The shortest limit for a name is that of a CronJob, with 52 characters.
    private const int MaxPrefixLength = 40;
    private const int SuffixLength = 10;

    /// <summary>Returns the object under its own name and namespace, or null if the API server rejects it.</summary>
    /// <param name="creation">A dry run with the verb <c>create</c>.</param>
    /// <param name="otherNamespace">The namespace to try it in, or null for its own.</param>
    internal static async Task<JsonObject?> TryAsync(
        KubernetesApiClient client, KubernetesRequest creation, string? otherNamespace, CancellationToken cancellationToken)
    {
        var info = creation.Info;
        var name = SentObjectReader.ReadName(creation);
        if (name.Length == 0 || !KubernetesRequestParser.IsAllowedInPath(name))
            return null;

        var otherName = name[..Math.Min(name.Length, MaxPrefixLength)] + RandomNumberGenerator.GetHexString(SuffixLength, lowercase: true);
        var moved = info with { Namespace = otherNamespace ?? info.Namespace };
        if (Rename(creation, otherName, moved.Namespace) is not { } body)
            return null;

        var response = await client.SendAsync(creation with { Info = moved with { Path = moved.CollectionPath }, Body = body }, cancellationToken);

        // A Job repeats its name in labels.
        var text = Encoding.UTF8.GetString(response.Body.Span).Replace(otherName, name, StringComparison.Ordinal);
        var created = response.IsSuccess ? (response with { Body = Encoding.UTF8.GetBytes(text) }).ParseObject() : null;
        if (otherNamespace is not null && created.Find("metadata") is JsonObject metadata)
            metadata["namespace"] = info.Namespace;

        return created;
    }

    private static byte[]? Rename(KubernetesRequest creation, string name, string namespaceName)
    {
        if (creation.ContentType == DryRunEnforcer.ProtobufType)
        {
            var renamed = ProtobufMetadata.TrySet(creation.Body.Span, ProtobufMetadata.Name, name);
            return renamed is null ? null : ProtobufMetadata.TrySet(renamed, ProtobufMetadata.Namespace, namespaceName);
        }

        if (SentObjectReader.Read(creation) is not { } sent || sent["metadata"] is not JsonObject metadata)
            return null;

        metadata["name"] = name;
        metadata["namespace"] = namespaceName;
        return Encoding.UTF8.GetBytes(sent.ToJsonString());
    }
}
