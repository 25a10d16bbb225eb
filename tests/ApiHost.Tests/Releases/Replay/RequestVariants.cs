using System.Text.Json.Nodes;
using Cavra.Actors.Application.Accounts;

namespace Cavra.Actors.ApiHost.Tests.Releases.Replay;

/// <summary>Creates the example request of each operation in an OpenAPI document, and invalid variants of it.</summary>
internal sealed class RequestVariants(JsonNode document)
{
    private static readonly ReplayCaller Caller = new("eve", "variants", [.. Roles.All]);
    private static readonly string[] QueryValues = ["", "x", "-1", "0", "TRUE", "99999999999", new('x', 300)];
    private static readonly string[] MalformedBodies = ["", "{}", "[]", "null", "{", """{"a":1,"a":1}""", """{"a":"\u0000"}"""];

    private static readonly string[] FieldValues =
        ["null", "true", "0", "1.5", "99999999999", "\"1\"", "\"\"", "\" x\"", $"\"{new string('x', 5000)}\"", "[]", "[null]", "[\"\"]", """{"x":[]}"""];

    private static readonly ReplayRequest[] Setup =
    [
        new ReplayRequest("PUT", "/api/v1/runbooks/rb-1")
            .WithJson("""{"runbook_id":"rb-1","title":"Test","steps":[{"name":"Step","command":["/bin/true"],"confidence_score":0.99}]}"""),
        new ReplayRequest("POST", "/api/v1/investigations") { CreatedRun = 2 }.WithJson("""{"ticket_id":"INC-2","environment_profile":"dev-flex"}"""),
        new ReplayRequest("POST", "/api/v1/executions") { CreatedRun = 1 }
            .WithJson("""{"ticket_id":"INC-1","runbook_id":"rb-1","environment_profile":"dev-flex"}"""),
    ];

    public IEnumerable<ReplayRequest> ListAll()
    {
        var variants =
            from path in document["paths"]!.AsObject()
            from operation in path.Value!.AsObject()
            orderby operation.Key == "delete"
            from variant in ListVariants(new(operation.Key.ToUpperInvariant(), FillPath(path.Key)), operation.Value!)
            select variant;
        return Setup.Concat(variants).Select(request => request with { Caller = Caller });
    }

    private static string FillPath(string template)
    {
        var id = template.Split('/').ElementAtOrDefault(3) switch { "runbooks" => "rb-1", "investigations" => "2", _ => "1" };
        return string.Join('/', template.Split('/').Select(segment => segment switch
        {
            "{id}" => id,
            "{worker_id}" => ReplayServer.WorkerId,
            "{sha256}" => new string('a', 64),
            ['{', ..] => "1",
            _ => segment,
        }));
    }

    private IEnumerable<ReplayRequest> ListVariants(ReplayRequest request, JsonNode operation)
    {
        var media = operation["requestBody"]?["content"]?["application/json"];
        var example = media?["example"] as JsonObject ?? [];
        var valid = media is null ? request : request.WithJson(example.ToJsonString());
        foreach (var variant in media is null ? [] : ListBodyVariants(valid, example, media["schema"]!))
            yield return variant;

        var parameters = operation["parameters"]?.AsArray().ToLookup(parameter => (string)parameter!["in"]!, parameter => (string)parameter!["name"]!);
        foreach (var name in parameters?["query"] ?? [])
        {
            foreach (var value in QueryValues.Append($"1&{name}=1"))
                yield return valid with { Target = $"{valid.Target}?{name}={value}", Variant = "query" };
        }

        foreach (var name in parameters?["header"] ?? [])
            yield return valid with { Headers = new() { [name] = "a b" }, Variant = $"invalid {name}" };
        yield return valid with { Target = valid.Target.Replace("/1", "/x", StringComparison.Ordinal), Variant = "other ID" };
        yield return valid with { Target = valid.Target + "?no_such_parameter=1", Variant = "query" };
        yield return valid with { Variant = "example" };
    }

    private IEnumerable<ReplayRequest> ListBodyVariants(ReplayRequest valid, JsonObject example, JsonNode schema)
    {
        yield return valid with { Body = null, Variant = "no body" };
        yield return valid with { ContentType = "text/plain", Variant = "text" };
        foreach (var body in MalformedBodies)
            yield return valid.WithJson(body) with { Variant = $"body {body}" };

        if ((string?)schema["$ref"] is { } reference)
            schema = document["components"]!["schemas"]![reference.Split('/')[^1]]!;
        var names = schema["properties"]?.AsObject().Select(field => field.Key) ?? [];
        foreach (var name in names.Append("no_such_field"))
        {
            foreach (var value in FieldValues)
            {
                var body = example.DeepClone();
                body[name] = JsonNode.Parse(value);
                yield return valid.WithJson(body.ToJsonString()) with { Variant = $"{name}={value[..Math.Min(value.Length, 12)]}" };
            }
        }
    }
}
