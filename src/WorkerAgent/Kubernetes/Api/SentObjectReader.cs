using System.Text.Json.Nodes;
using Cavra.Actors.WorkerAgent.Kubernetes.Proxy;

namespace Cavra.Actors.WorkerAgent.Kubernetes.Api;

/// <summary>
/// Reads the object in a request's body. Clients send manifests as JSON, but commands such as <c>kubectl create secret</c> send Protobuf,
/// which has no field names. This class knows the fields that the most common of those commands set.
/// </summary>
internal static class SentObjectReader
{
    private const int MaxFields = 10_000;
    private const string Text = "text";
    private const string TextMap = "text map";
    private const string BytesMap = "bytes map";

    /// <summary>Returns the object, or null if any part of it cannot be read.</summary>
    internal static JsonObject? Read(KubernetesRequest request)
    {
        if (request.ContentType != DryRunEnforcer.ProtobufType)
            return DryRunEnforcer.ParseJson(request.Body) as JsonObject;
        if (!request.Body.Span.StartsWith(ProtobufCodec.Magic)
            || ProtobufCodec.ReadFields(request.Body.Span[ProtobufCodec.Magic.Length..], MaxFields) is not [(1, _, { } type), (2, _, { } content), ..]
            || ReadMessage("TypeMeta", type) is not { } typeMeta || ReadMessage(typeMeta.FindText("kind") ?? "", content) is not { } sent)
            return null;
        foreach (var (name, value) in typeMeta.FindFields())
            sent[name] = value;
        return sent;
    }

    /// <summary>Returns the name of the object that a request creates, which is empty if the API server generates it.</summary>
    internal static string ReadName(KubernetesRequest request)
    {
        if (request.Info.Name.Length > 0)
            return request.Info.Name;

        return (request.ContentType == DryRunEnforcer.ProtobufType
            ? ProtobufMetadata.Read(request.Body.Span, ProtobufMetadata.Name)
            : Read(request).FindText("metadata", "name")) ?? "";
    }

    private static (string Name, string Type, bool IsList)? DescribeField(string message, long number) => (message, number) switch
    {
        ("TypeMeta", 1) => ("apiVersion", Text, false),
        ("TypeMeta", 2) or ("Subject", 1) or ("RoleRef", 2) => ("kind", Text, false),
        ("Secret" or "ConfigMap" or "ServiceAccount" or "Role" or "RoleBinding" or "ClusterRoleBinding", 1) => ("metadata", "ObjectMeta", false),
        ("ObjectMeta", 1) or ("Subject" or "RoleRef", 3) => ("name", Text, false),
        ("ObjectMeta", 3) or ("Subject", 4) => ("namespace", Text, false),
        ("ObjectMeta", 11) => ("labels", TextMap, false),
        ("ObjectMeta", 12) => ("annotations", TextMap, false),
        ("Secret", 2) => ("data", BytesMap, false),
        ("Secret", 3) => ("type", Text, false),
        ("Secret", 4) => ("stringData", TextMap, false),
        ("ConfigMap", 2) => ("data", TextMap, false),
        ("ConfigMap", 3) => ("binaryData", BytesMap, false),
        ("Role", 2) => ("rules", "PolicyRule", true),
        ("PolicyRule", 1) => ("verbs", Text, true),
        ("PolicyRule", 2) => ("apiGroups", Text, true),
        ("PolicyRule", 3) => ("resources", Text, true),
        ("PolicyRule", 4) => ("resourceNames", Text, true),
        ("RoleBinding" or "ClusterRoleBinding", 2) => ("subjects", "Subject", true),
        ("RoleBinding" or "ClusterRoleBinding", 3) => ("roleRef", "RoleRef", false),
        ("Subject", 2) or ("RoleRef", 1) => ("apiGroup", Text, false),
        _ => null,
    };

    private static JsonObject? ReadMessage(string type, byte[] content)
    {
        if (ProtobufCodec.ReadFields(content, MaxFields) is not { } fields)
            return null;
        var message = new JsonObject();
        foreach (var field in fields)
        {
            var described = DescribeField(type, field.Number);
            // Go also encodes the fields that are not set.
            if (field.Integer == 0 && described is not { IsList: true })
                continue;
            if (described is not { } known || field.Bytes is null || !TryAddField(message, known, field))
                return null;
        }

        return message;
    }

    private static bool TryAddField(JsonObject message, (string Name, string Type, bool IsList) described, ProtobufField field)
    {
        if (described.Type is TextMap or BytesMap)
        {
            if (ProtobufCodec.ReadFields(field.Bytes, MaxFields) is not [(1, _, not null) key, (2, _, { } bytes) value])
                return false;
            (message[described.Name] ??= new JsonObject())[key.Text] = described.Type == TextMap ? value.Text : Convert.ToBase64String(bytes);
            return true;
        }

        var node = described.Type == Text ? (JsonNode)field.Text : ReadMessage(described.Type, field.Bytes!);
        if (described.IsList)
            (message[described.Name] ??= new JsonArray()).AsArray().Add(node);
        else
            message[described.Name] = node;
        return node is not null;
    }
}
