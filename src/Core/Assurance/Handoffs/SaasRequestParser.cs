using System.Text.Json.Nodes;
using Cavra.Actors.Runbooks.Schema;

namespace Cavra.Actors.Assurance;

/// <summary>
/// Parses a SaaS contract request in any of three forms: a flat object, a contract document with the fields in <c>payload</c>, or a
/// request/response pair that the contract returned. In a pair, request fields take precedence over response fields.
/// </summary>
public static class SaasRequestParser
{
    private const string Request = "request", Response = "response", Payload = "payload", Summary = "summary";

    private static readonly ImmutableArray<string> SchemaVersions = ["cavra.saas_control_plane.request.v1", "cavra.saas_control_plane.response.v1"];

    /// <summary>Builds the schema of a request body that can use any of the supported forms.</summary>
    /// <param name="readFields">The callback that reads the fields of the flat form.</param>
    public static ObjectShape BuildBodyShape(Action<PublicFieldReader> readFields) => new("",
    [
        .. PublicFieldReader.BuildShape(readFields).Fields,
        new("schema_version", new ChoiceShape("The schema version of the contract document", [.. SchemaVersions])),
        new("operation", new ChoiceShape("The requested operation", SaasContractBuilder.AutomationOperation, SaasContractBuilder.HandoffOperation)),
        new(Payload,
            new DictionaryShape("The request fields, nested in an object. Use this object instead of top-level fields if the request body also "
                + "contains 'schema_version' and 'operation'", new AnyValueShape(""), int.MaxValue)),
        new(Request, new DictionaryShape("The 'request' object from an earlier response of this API", new AnyValueShape(""), int.MaxValue)),
        new(Response, new DictionaryShape("The 'response' object from an earlier response of this API", new AnyValueShape(""), int.MaxValue)),
    ]);

    /// <summary>Informational fields that the contract adds around the request fields. They are accepted and ignored.</summary>
    private static readonly ImmutableArray<string> EnvelopeFields =
    [
        "correlation_id", "private_implementation_required", "private_validation_required", "status", "message", "private_modules_required",
        "next_step", "handoff_boundary", "automation_boundary", "boundary",
    ];

    /// <summary>The references that get a default value when a handoff in a contract document does not specify them.</summary>
    private static readonly ImmutableArray<string> DefaultReferences = ["scheduler", "evidence-sink", "retry-policy"];

    /// <summary>Flattens a handoff request into its fields.</summary>
    /// <exception cref="ContractViolationException">
    /// A field appears twice with different values, or the body is a different kind of request.
    /// </exception>
    public static PublicFieldReader ParseHandoffFields(JsonElement body)
    {
        var collected = CollectFields(body);
        if (collected.Values.All(f => f.IsTopLevel)) return CreateFieldReader(collected);
        foreach (var name in DefaultReferences)
            collected.TryAdd(name.Replace('-', '_') + "_ref", new(JsonValue.Create($"{name}-saas-operating-automation"), "", true));
        return CreateFieldReader(collected);
    }

    /// <summary>Flattens an operating automation request into its fields.</summary>
    /// <exception cref="ContractViolationException">
    /// A field appears twice with different values, or the body is a different kind of request.
    /// </exception>
    public static PublicFieldReader ParseAutomationFields(JsonElement body) => CreateFieldReader(CollectFields(body));

    private static Dictionary<string, CollectedField> CollectFields(JsonElement body)
    {
        var collected = new Dictionary<string, CollectedField>(StringComparer.Ordinal);
        CollectFields(body, "", [Request, Response, Payload], collected);
        return collected;
    }

    private static void CollectFields(
        JsonElement element, string pathPrefix, ImmutableArray<string> nestedNames, Dictionary<string, CollectedField> collected)
    {
        foreach (var field in element.EnumerateObject())
        {
            if (nestedNames.Contains(field.Name)) continue;
            ValidateEnvelopeField(field, pathPrefix);
            var isNew = collected.TryAdd(field.Name, new(JsonNode.Parse(field.Value.GetRawText()), pathPrefix + field.Name, pathPrefix.Length == 0));
            if (!isNew && !pathPrefix.StartsWith(Response, StringComparison.Ordinal) && !collected[field.Name].HasSameValue(field.Value))
                throw CreateViolation(pathPrefix + field.Name, $"conflicts with {collected[field.Name].JsonPath}");
        }

        foreach (var name in nestedNames)
        {
            if (!element.TryGetProperty(name, out var inner) || inner.ValueKind == JsonValueKind.Null)
                continue;
            if (inner.ValueKind != JsonValueKind.Object) throw CreateViolation(pathPrefix + name, "must be an object");
            CollectFields(inner, $"{pathPrefix}{name}.", name switch { Request or Response => [Payload], Payload => [Summary], _ => [] }, collected);
        }
    }

    private static void ValidateEnvelopeField(JsonProperty field, string pathPrefix)
    {
        ImmutableArray<string> allowed = field.Name switch
        {
            "schema_version" => SchemaVersions,
            "operation" => [SaasContractBuilder.AutomationOperation, SaasContractBuilder.HandoffOperation],
            _ => [],
        };
        if (!allowed.IsEmpty && !(field.Value.ValueKind == JsonValueKind.String && allowed.Contains(field.Value.GetString()!)))
            throw CreateViolation(pathPrefix + field.Name, "must be one of: " + string.Join(", ", allowed));
    }

    private static PublicFieldReader CreateFieldReader(Dictionary<string, CollectedField> collected)
    {
        using var json = JsonDocument.Parse(
            new JsonObject(collected.Select(f => KeyValuePair.Create(f.Key, f.Value.Value))).ToJsonString());
        var fields = new PublicFieldReader(
            json.RootElement.Clone())
        { FieldPaths = collected.ToImmutableDictionary(f => f.Key, f => f.Value.JsonPath) };
        fields.MarkAsKnown("schema_version", "operation");
        fields.MarkAsKnown(EnvelopeFields.AsSpan());
        return fields;
    }

    private static ContractViolationException CreateViolation(string path, string problem) =>
        new($"{path} {problem}") { Field = path, Problem = problem };

    private sealed record CollectedField(JsonNode? Value, string JsonPath, bool IsTopLevel)
    {
        public bool HasSameValue(JsonElement other) => JsonNode.DeepEquals(Value, JsonNode.Parse(other.GetRawText()));
    }
}
