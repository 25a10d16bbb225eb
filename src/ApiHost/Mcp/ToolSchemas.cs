using System.Collections.Frozen;
using System.Text.Json.Nodes;
using Cavra.Actors.Application.Schemas;
using Cavra.Actors.Runbooks.Schema;
using ModelContextProtocol.Protocol;
using ModelContextProtocol.Server;

namespace Cavra.Actors.ApiHost.Mcp;

/// <summary>
/// Completes the input and output schemas of MCP tools, and validates calls against the input schemas. An unknown argument is rejected by
/// name, because ignoring it would make the tool use a default value instead.
/// </summary>
internal static class ToolSchemas
{
    private const string Closed = "additionalProperties";

    private const string Run = """
        {"type":"object","properties":{"run":{"type":"integer","description":"The run ID to pass to get_run"},"state":{"type":"string"},
        "steps":{"type":"array","items":{"type":"object"}},"waits_for":{"type":"array","items":{"type":"object"},"description":"Pending approvals"},
        "next":{"type":"string"}},"required":["run","state","steps"]}
        """;

    private const string List = """{"type":"object","properties":{"items":{"type":"array","items":{"type":"object"}}},"required":["items"]}""";

    private static readonly FrozenDictionary<string, JsonElement> Answers = new Dictionary<string, string>
    {
        ["preview_run"] =
            """{"type":"object","properties":{"startable":{"type":"boolean"},"steps":{"type":"array","items":{"type":"object"}}},"required":["startable","steps"]}""",
        ["start_run"] = Run,
        ["get_run"] = Run,
        ["cancel_run"] = Run,
        ["run_commands"] = Run,
        ["close_investigation"] = """{"type":"object","properties":{"closed":{"type":"string"}},"required":["closed"]}""",
        ["list_runs"] = List,
        ["list_hosts"] = List,
        ["find_runbooks"] = List,
        ["read_runbook"] = """{"type":"object","properties":{"version":{"type":"integer"},"runbook":{"type":"object"}},"required":["runbook"]}""",
        ["propose_runbook"] = """{"type":"object","properties":{"proposed":{"type":"string"}},"required":["proposed"]}""",
    }.ToFrozenDictionary(a => a.Key, a => JsonElement.Parse(a.Value));

    /// <summary>Disallows unknown arguments in each tool's input schema and adds its output schema. This method is idempotent.</summary>
    public static void Complete(McpServerOptions options)
    {
        foreach (var tool in (options.ToolCollection ?? []).Select(t => t.ProtocolTool))
        {
            if (tool.InputSchema.TryGetProperty(Closed, out _)) continue;
            var schema = JsonObject.Create(tool.InputSchema)!;
            schema[Closed] = false;
            tool.InputSchema = JsonSerializer.SerializeToElement(schema);
            if (Answers.TryGetValue(tool.Name, out var answer)) tool.OutputSchema = answer;
        }
    }

    /// <summary>Creates a filter that rejects a tool call if its arguments do not match the tool's input schema.</summary>
    public static McpRequestHandler<CallToolRequestParams, CallToolResult> Check(McpRequestHandler<CallToolRequestParams, CallToolResult> next) =>
        (context, stop) =>
            context.MatchedPrimitive is McpServerTool { ProtocolTool: var tool } && Problem(tool, context.Params!) is (var name, var problem)
            ? ValueTask.FromResult(ToolAnswer.Invalid(name, problem))
            : next(context, stop);

    private static (string Name, string Problem)? Problem(Tool tool, CallToolRequestParams call)
    {
        var given = call.Arguments ??= new Dictionary<string, JsonElement>();
        var schema = JsonObject.Create(tool.InputSchema)!;
        var known = schema["properties"]?.AsObject() ?? [];
        var required = (schema["required"]?.AsArray() ?? []).Select(r => r!.GetValue<string>()).ToHashSet(StringComparer.Ordinal);
        foreach (var name in given.Keys.Where(n => !known.ContainsKey(n))) return (name, Unknown(tool.Name, name, [.. known.Select(k => k.Key)]));
        foreach (var (name, taken) in known)
        {
            // Treat a null argument as absent.
            if (given.TryGetValue(name, out var value) && value.ValueKind == JsonValueKind.Null) given.Remove(name);
            var isThere = given.TryGetValue(name, out value);
            if (isThere && Fits(value, taken!) && ProblemInList(name, value, taken!) is { } inner) return inner;
            if (isThere ? Fits(value, taken!) : !required.Contains(name)) continue;
            var words = SchemaWords.Of(taken!).Replace(", or null", "", StringComparison.Ordinal);
            return (name, $"{(isThere ? "must be" : "is required:")} {words}. {taken!["description"]}");
        }

        return null;
    }

    /// <summary>
    /// Returns the first error in a list of objects, with a path such as <c>commands[1].command</c>, or null if there is none.
    /// </summary>
    private static (string Name, string Problem)? ProblemInList(string name, JsonElement list, JsonNode schema)
    {
        if (list.ValueKind != JsonValueKind.Array || schema["items"]?["properties"] is not JsonObject known) return null;
        var required = schema["items"]!["required"]?.AsArray().Select(r => r!.GetValue<string>()) ?? [];
        foreach (var (at, item) in list.EnumerateArray().Index())
        {
            var place = string.Create(CultureInfo.InvariantCulture, $"{name}[{at}]");
            if (item.ValueKind != JsonValueKind.Object) return (place, "must be an object");
            if (required.FirstOrDefault(r => !item.TryGetProperty(r, out _)) is { } missing) return ($"{place}.{missing}", "is required");
            foreach (var field in item.EnumerateObject())
            {
                var inner = $"{place}.{field.Name}";
                if (known[field.Name] is not { } taken) return (inner,
                    $"is not a known field; supported fields: {string.Join(", ", known.Select(k => k.Key))}");
                if (field.Value.ValueKind != JsonValueKind.Null && !Fits(field.Value, taken)) return (inner, $"must be {SchemaWords.Of(taken)}");
            }
        }

        return null;
    }

    private static string Unknown(string tool, string name, string[] known)
    {
        var near = NearMiss.Find(name, known) is { } meant ? $" Did you mean {meant}?" : "";
        var takes = known.Length == 0 ? "nothing" : string.Join(", ", known);
        var inputs = known.Contains("inputs") ? " Pass runbook input values in 'inputs'." : "";
        return $"is not an argument of {tool}, which takes {takes}.{near}{inputs}";
    }

    // An integer can also be passed as a string.
    private static bool Fits(JsonElement value, JsonNode schema)
    {
        var kinds = schema["type"] switch
        {
            JsonArray several => several.Select(k => k!.GetValue<string>()).ToArray(),
            JsonValue one => [one.GetValue<string>()],
            _ => [],
        };
        return kinds.Length == 0 || value.ValueKind switch
        {
            JsonValueKind.String => kinds.Contains("string")
                || (kinds.Contains("integer")
                    && long.TryParse(value.GetString(), NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out _)),
            JsonValueKind.Number => kinds.Contains("integer") && value.TryGetInt64(out _),
            JsonValueKind.True or JsonValueKind.False => kinds.Contains("boolean"),
            JsonValueKind.Object => kinds.Contains("object"),
            JsonValueKind.Array => kinds.Contains("array"),
            _ => false,
        };
    }
}
