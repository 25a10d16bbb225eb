using System.Text.Json.Nodes;
using Cavra.Actors.WorkerAgent.Kubernetes.Api;
using Cavra.Actors.WorkerAgent.Kubernetes.Proxy;

namespace Cavra.Actors.WorkerAgent.Kubernetes.Rollback;

/// <summary>Adds a <c>resourceVersion</c> precondition to a request, so that the API server answers 409 if the object has another version.</summary>
internal static class VersionPrecondition
{
    private const string Field = "resourceVersion";
    private const string FieldPointer = "/metadata/" + Field;

    /// <summary>Returns the conditional request, or null if it has its own precondition or a body that cannot be edited, such as YAML.</summary>
    internal static KubernetesRequest? TryAdd(KubernetesRequest request, string version)
    {
        if (request.ContentType == DryRunEnforcer.ProtobufType)
        {
            var hasNone = ProtobufMetadata.Read(request.Body.Span, ProtobufMetadata.ResourceVersion) is "";
            return hasNone ? request with { Body = ProtobufMetadata.TrySet(request.Body.Span, ProtobufMetadata.ResourceVersion, version) } : null;
        }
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
}
