using System.Text.Json.Nodes;
using Cavra.Actors.WorkerAgent.Kubernetes.Api;
using Cavra.Actors.WorkerAgent.Kubernetes.Proxy;

namespace Cavra.Actors.WorkerAgent.Kubernetes.Rollback;

/// <summary>Adds a <c>resourceVersion</c> precondition to a request, so that the API server answers 409 if the object has another version.</summary>
internal static class VersionPrecondition
{
    private const string Field = "resourceVersion";
    private const string FieldPointer = "/metadata/" + Field;
    private const int MaxProtobufFields = 10_000;

    // Protobuf field numbers: the object in its envelope, the metadata in any object, and the version in the metadata.
    private const int ObjectNumber = 2;
    private const int MetadataNumber = 1;
    private const int VersionNumber = 6;

    /// <summary>Returns the conditional request, or null if it has its own precondition or a body that cannot be edited, such as YAML.</summary>
    internal static KubernetesRequest? TryAdd(KubernetesRequest request, string version)
    {
        if (request.ContentType == DryRunEnforcer.ProtobufType)
            return AddToProtobuf(request.Body.Span, version) is { } message ? request with { Body = message } : null;
        var isDelete = request.Info.Method == HttpMethod.Delete;
        var body = isDelete && request.Body.IsEmpty ? ConvertDeleteQuery(request.Info) : DryRunEnforcer.ParseJson(request.Body);
        var isAdded = body switch
        {
            JsonObject item => AddToObject(item, isDelete ? "preconditions" : "metadata", version),
            JsonArray operations => AddToJsonPatch(operations, version),
            _ => false,
        };
        if (!isAdded)
            return null;
        // The default encoder would enlarge non-ASCII text, possibly beyond the API server's size limit.
        var json = body!.ToJsonString(new() { Encoder = System.Text.Encodings.Web.JavaScriptEncoder.UnsafeRelaxedJsonEscaping });
        return request with { Body = Encoding.UTF8.GetBytes(json), ContentType = isDelete ? DryRunEnforcer.JsonType : request.ContentType };
    }

    /// <summary>Converts a DELETE's query, except its preconditions, to a body. The API server ignores the query if there is a body.</summary>
    internal static JsonObject CreateDeleteOptions(KubernetesRequestInfo request) => new()
    {
        ["propagationPolicy"] = request.GetParameter("propagationPolicy") ?? (request.GetParameter("orphanDependents") == "true" ? "Orphan" : null),
        ["gracePeriodSeconds"] =
            long.TryParse(request.GetParameter("gracePeriodSeconds"), CultureInfo.InvariantCulture, out var seconds) ? seconds : null,
    };

    private static JsonObject ConvertDeleteQuery(KubernetesRequestInfo request)
    {
        var options = CreateDeleteOptions(request);
        options["preconditions"] = new JsonObject { ["uid"] = request.GetParameter("uid"), [Field] = request.GetParameter(Field) };
        return options;
    }

    private static bool AddToObject(JsonObject body, string parentName, string version)
    {
        if ((body[parentName] ??= new JsonObject()) is not JsonObject parent || parent[Field]?.ToString() is { Length: > 0 })
            return false;
        parent[Field] = version;
        return true;
    }

    // A failed "test" operation would return 422, like an invalid patch. Setting the version returns 409.
    private static bool AddToJsonPatch(JsonArray operations, string version)
    {
        if (operations.Any(operation => (operation as JsonObject)?["path"]?.ToString() is null or "" or "/metadata" or FieldPointer))
            return false;
        operations.Add((JsonNode)new JsonObject { ["op"] = "add", ["path"] = FieldPointer, ["value"] = version });
        return true;
    }

    // Protobuf merges repeated occurrences of a message field, so appending a second metadata field sets the version and keeps the rest.
    private static byte[]? AddToProtobuf(ReadOnlySpan<byte> body, string version)
    {
        var envelope = body.StartsWith(ProtobufCodec.Magic) ? ProtobufCodec.ReadFields(body[ProtobufCodec.Magic.Length..], MaxProtobufFields) : null;
        if (envelope is null || envelope.Exists(field => field.Bytes is null)
            || ReadMessage(ReadMessage(envelope, ObjectNumber), MetadataNumber) is not { } metadata
            || metadata.Exists(field => field is { Number: VersionNumber, Bytes.Length: > 0 }))
            return null;
        var addition = ProtobufCodec.WriteField(MetadataNumber, ProtobufCodec.WriteField(VersionNumber, Encoding.UTF8.GetBytes(version)));
        var fields = envelope.SelectMany(field =>
            ProtobufCodec.WriteField(field.Number, field.Number == ObjectNumber ? [.. field.Bytes!, .. addition] : field.Bytes!));
        return [.. ProtobufCodec.Magic, .. fields];
    }

    private static List<ProtobufField>? ReadMessage(List<ProtobufField>? parent, int number) =>
        parent?.FindAll(field => field.Number == number) is [{ Bytes: { } message }] ? ProtobufCodec.ReadFields(message, MaxProtobufFields) : null;
}
