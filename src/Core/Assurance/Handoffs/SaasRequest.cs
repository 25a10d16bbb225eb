using System.Text.Json.Nodes;
using Cavra.Actors.Runbooks.Schema;

namespace Cavra.Actors.Assurance;

/// <summary>
/// Parses a SaaS contract request in any of three forms: a flat object, a contract document with the fields in <c>payload</c>, or a
/// request/response pair that the contract returned. In a pair, request fields take precedence over response fields.
/// </summary>
public static class SaasRequest
{
    private const string Request = "request", Response = "response", Payload = "payload", Summary = "summary";

    private static readonly ImmutableArray<string> Schemas = ["cavra.saas_control_plane.request.v1", "cavra.saas_control_plane.response.v1"];

    /// <summary>Builds the schema of a request body that can use any of the supported forms.</summary>
    /// <param name="fields">The callback that reads the fields of the flat form.</param>
    public static MapShape Shape(Action<PublicFields> fields) => new("",
    [
        .. PublicFields.Shape(fields).Fields,
        new("schema_version", new ChoiceShape("The schema version of the contract document", [.. Schemas])),
        new("operation", new ChoiceShape("The requested operation", SaasContract.Automation, SaasContract.Handoff)),
        new(Payload, new TableShape("The request fields, if you wrap them in a versioned contract document", new AnyShape(""), int.MaxValue)),
        new(Request, new TableShape("The request object from a previously generated contract document", new AnyShape(""), int.MaxValue)),
        new(Response, new TableShape("The response object from a previously generated contract document", new AnyShape(""), int.MaxValue)),
    ]);

    /// <summary>Informational fields that the contract adds around the request fields. They are accepted and ignored.</summary>
    private static readonly ImmutableArray<string> Frame =
    [
        "correlation_id", "private_implementation_required", "private_validation_required", "status", "message", "private_modules_required",
        "next_step", "handoff_boundary", "automation_boundary", "boundary",
    ];

    /// <summary>The references that get a default value when a handoff in a contract document does not specify them.</summary>
    private static readonly ImmutableArray<string> References = ["scheduler", "evidence-sink", "retry-policy"];

    /// <summary>Flattens a handoff request into its fields.</summary>
    /// <exception cref="ContractViolationException">
    /// A field appears twice with different values, or the body is a different kind of request.
    /// </exception>
    public static PublicFields Handoff(JsonElement body)
    {
        var found = Collect(body);
        if (found.Values.All(f => f.IsAtTop)) return Fields(found);
        foreach (var name in References)
            found.TryAdd(name.Replace('-', '_') + "_ref", new(JsonValue.Create($"{name}-saas-operating-automation"), "", true));
        return Fields(found);
    }

    /// <summary>Flattens an operating automation request into its fields.</summary>
    /// <exception cref="ContractViolationException">
    /// A field appears twice with different values, or the body is a different kind of request.
    /// </exception>
    public static PublicFields Automation(JsonElement body) => Fields(Collect(body));

    private static Dictionary<string, Found> Collect(JsonElement body)
    {
        var found = new Dictionary<string, Found>(StringComparer.Ordinal);
        Collect(body, "", [Request, Response, Payload], found);
        return found;
    }

    private static void Collect(JsonElement part, string at, ImmutableArray<string> parts, Dictionary<string, Found> found)
    {
        foreach (var field in part.EnumerateObject())
        {
            if (parts.Contains(field.Name)) continue;
            Check(field, at);
            var isNew = found.TryAdd(field.Name, new(JsonNode.Parse(field.Value.GetRawText()), at + field.Name, at.Length == 0));
            if (!isNew && !at.StartsWith(Response, StringComparison.Ordinal) && !found[field.Name].Is(field.Value))
                throw Wrong(at + field.Name, $"conflicts with {found[field.Name].Place}");
        }

        foreach (var name in parts)
        {
            if (!part.TryGetProperty(name, out var inner) || inner.ValueKind == JsonValueKind.Null) continue;
            if (inner.ValueKind != JsonValueKind.Object) throw Wrong(at + name, "must be an object");
            Collect(inner, $"{at}{name}.", name switch { Request or Response => [Payload], Payload => [Summary], _ => [] }, found);
        }
    }

    private static void Check(JsonProperty field, string at)
    {
        ImmutableArray<string> allowed = field.Name switch
        {
            "schema_version" => Schemas,
            "operation" => [SaasContract.Automation, SaasContract.Handoff],
            _ => [],
        };
        if (!allowed.IsEmpty && !(field.Value.ValueKind == JsonValueKind.String && allowed.Contains(field.Value.GetString()!)))
            throw Wrong(at + field.Name, "must be one of: " + string.Join(", ", allowed));
    }

    private static PublicFields Fields(Dictionary<string, Found> found)
    {
        using var json = JsonDocument.Parse(
            new JsonObject(found.Select(f => KeyValuePair.Create(f.Key, f.Value.Value))).ToJsonString());
        var fields = new PublicFields(json.RootElement.Clone()) { Places = found.ToImmutableDictionary(f => f.Key, f => f.Value.Place) };
        fields.Know("schema_version", "operation");
        fields.Know(Frame.AsSpan());
        return fields;
    }

    private static ContractViolationException Wrong(string place, string problem) => new($"{place} {problem}") { Field = place, Problem = problem };

    private sealed record Found(JsonNode? Value, string Place, bool IsAtTop)
    {
        public bool Is(JsonElement other) => JsonNode.DeepEquals(Value, JsonNode.Parse(other.GetRawText()));
    }
}
