using System.Text.Json.Serialization;

namespace Cavra.Actors.Kubernetes;

/// <summary>A Kubernetes API request that can change the cluster.</summary>
[GenerateSerializer, Alias("cavra.kubernetes-request-record"), Immutable]
public sealed record KubernetesRequestRecord
{
    /// <summary>The type of the output chunk that carries a record.</summary>
    public const string ChunkType = "kubernetes";

    /// <summary>The maximum length of each text field.</summary>
    public const int MaxTextLength = 1024;

    /// <summary>The request's <c>auditID</c> in the cluster's audit log.</summary>
    [Id(0)] public required string AuditId { get; init; }

    /// <summary>The Kubernetes verb, such as <c>patch</c> or <c>delete</c>.</summary>
    [Id(1)] public required string Verb { get; init; }

    /// <summary>The resource with its API group, such as <c>deployments.apps</c>.</summary>
    [Id(2)] public required string Resource { get; init; }

    /// <summary>The subresource, such as <c>scale</c> or <c>exec</c>.</summary>
    [Id(3), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? Subresource { get; init; }

    /// <summary>The object's namespace. Omitted for a cluster-scoped object.</summary>
    [Id(4), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? Namespace { get; init; }

    /// <summary>The object's name. The name of a new object is known only from the response.</summary>
    [Id(5), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? Name { get; init; }

    /// <summary>The HTTP status of the response. Omitted in the record that is written before the request is sent.</summary>
    [Id(6), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public int? StatusCode { get; init; }

    /// <summary>Describes the request, such as <c>patch deployments.apps/web/scale in namespace shop</c>.</summary>
    public override string ToString() =>
        $"{Verb} {string.Join('/', new[] { Resource, Name, Subresource }.OfType<string>())}{(Namespace is null ? "" : " in namespace " + Namespace)}";
}
