using System.Text.Json.Nodes;
using Cavra.Actors.ApiHost.Tests.Identity;
using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.Application.Accounts;
using Cavra.Actors.Application.Schemas;
using Cavra.Actors.Testing.Documents;

namespace Cavra.Actors.ApiHost.Tests.Http;

/// <summary>
/// Field error messages are part of the released API: clients display them and scripts match them. This test sends every body field with
/// the wrong type, out of bounds and omitted, and compares the responses with a snapshot. <c>CAVRA_WRITE_DOCS=1</c> adds the messages for
/// new fields.
/// </summary>
[Collection(ApiCollection.Name)]
public sealed class FieldErrorSnapshotTests(ApiFixture fixture)
{
    private const string SnapshotPath = "tests/ApiHost.Tests/Http/Snapshots/field-errors.txt";
    private const int OversizedLength = 70_000;

    /// <summary>Routes whose body is YAML or has a format defined by a third party.</summary>
    private static readonly string[] ExcludedRoutes = ["/mcp", "/api/v1/hooks/{id}/test", "/hooks/{id}", "/pushes/{id}", "/api/v1/runbooks/{id}", "/api/v1/runbooks/validate"];

    [Fact]
    public async Task FieldErrors_EveryInvalidField_MatchReleasedMessages()
    {
        var tenant = fixture.CreateTenant();
        var session = await tenant.StartSessionAsync(await tenant.SaveHarmlessRunbookAsync());
        var person = tenant.CreateClient("eve", [.. Roles.All]);
        await using var worker = await tenant.ConnectWorkerAsync();
        var document = JsonNode.Parse((await person.GetAsync("/openapi/v1.json")).Text)!;
        var messages = new List<string>();
        foreach (var (path, item) in document["paths"]!.AsObject().Where(p => !ExcludedRoutes.Contains(p.Key)))
        {
            var client = path.StartsWith("/api/v1/agent/", StringComparison.Ordinal) ? worker.Http : person;
            var address = path.Replace("{worker_id}", worker.Id, StringComparison.Ordinal)
                .Replace("{id}", path.Contains("/runbooks/", StringComparison.Ordinal) ? "rb-harmless" : $"{session}", StringComparison.Ordinal)
                .Replace("{name}", "worker_orchestration.enabled", StringComparison.Ordinal)
                .Replace("{token}", "t1", StringComparison.Ordinal);
            foreach (var (method, operation) in item!.AsObject())
            {
                if (operation!["requestBody"]?["content"]?["application/json"] is not { } media) continue;
                var route = $"{method.ToUpperInvariant()} {path}";
                var validBody = RouteAccessTests.ValidBodiesByRoute.GetValueOrDefault(route) ?? media["example"]?.ToJsonString() ?? "{}";
                var fields = ResolveSchemaReference(document, media["schema"]!)["properties"]?.AsObject()
                    .ToDictionary(f => f.Key, f => ResolveSchemaReference(document, f.Value!));
                await foreach (var line in CollectFieldErrorsAsync(new(client, method, address), validBody, fields ?? [])) messages.Add($"{route} {line}");
            }
        }

        if (Environment.GetEnvironmentVariable(GeneratedDocument.WriteVariable) == "1")
            GeneratedDocument.CompareOrWrite(SnapshotPath, string.Concat(messages.Select(line => line + "\n")));
        (await File.ReadAllLinesAsync(Path.Combine(GeneratedDocument.Root, SnapshotPath))).Except(messages, StringComparer.Ordinal).ShouldBeEmpty();
    }

    private static async IAsyncEnumerable<string> CollectFieldErrorsAsync(
        FieldErrorProbe route, string validBody, Dictionary<string, JsonNode> fields)
    {
        foreach (var (field, text) in await route.SendAndGetErrorsAsync([])) yield return $"{field} absent: {text}";
        foreach (var (name, schema) in fields.OrderBy(f => f.Key, StringComparer.Ordinal))
        {
            foreach (var (variant, value) in GetInvalidValues(schema))
            {
                var body = JsonNode.Parse(validBody)!.AsObject();
                body[name] = value;
                var (field, text) = (await route.SendAndGetErrorsAsync(body)).FirstOrDefault(e =>
                    e.Key.StartsWith(name, StringComparison.Ordinal) || (e.Key.Length == 0 && e.Value.Contains(name, StringComparison.Ordinal)));
                if (text is not null) yield return $"{name} {variant}: {(field == name || field.Length == 0 ? "" : field + " ")}{text}";
            }
        }
    }

    private static JsonNode ResolveSchemaReference(JsonNode document, JsonNode schema) =>
        (string?)schema["$ref"] is { } name ? document["components"]!["schemas"]![name[(name.LastIndexOf('/') + 1)..]]! : schema;

    private static IEnumerable<(string How, JsonNode Value)> GetInvalidValues(JsonNode schema)
    {
        var kind = WireSchemaGenerator.GetNonNullType(schema.AsObject()) ?? "string";
        yield return ("of another kind", kind == "object" ? 7 : new JsonObject());
        switch (kind)
        {
            case "string":
                yield return ("empty", "");
                yield return ("with blanks", " \u0007 ");
                yield return ("too long", new string('x', OversizedLength));
                break;
            case "integer" or "number":
                yield return ("too small", long.MinValue);
                yield return ("too large", long.MaxValue);
                break;
            case "array":
                yield return ("with an empty item", new JsonArray(""));
                yield return ("with a long item", new JsonArray(new string('x', OversizedLength)));
                yield return ("with an item of another kind", new JsonArray(new JsonArray()));
                yield return ("too long", new JsonArray([.. Enumerable.Range(0, 2000).Select(n => (JsonNode)$"x{n}")]));
                break;
            case "object":
                yield return ("with an item of another kind", new JsonObject { ["x"] = new JsonArray() });
                yield return ("too long", new JsonObject(Enumerable.Range(0, 2000).Select(n => KeyValuePair.Create<string, JsonNode?>($"x{n}", "x"))));
                break;
        }
    }

    private sealed record FieldErrorProbe(TestApiClient Client, string Method, string Address)
    {
        /// <summary>
        /// Sends the body and returns the error messages by field, with an empty key for an error that names no field. An unknown field is
        /// added so that the request is always rejected.
        /// </summary>
        public async Task<SortedDictionary<string, string>> SendAndGetErrorsAsync(JsonObject body)
        {
            const string UnknownField = "no_such_field";
            body[UnknownField] = 1;
            var response = await Client.SendAsync(new HttpMethod(Method), Address, new StringContent(body.ToJsonString(), Encoding.UTF8, "application/json"));
            var messages = new SortedDictionary<string, string>(StringComparer.Ordinal);
            if (response.Json.TryGetProperty("errors", out var errors))
            {
                foreach (var error in errors.EnumerateObject().Where(e => e.Name != UnknownField))
                    messages[error.Name] = string.Join("; ", error.Value.EnumerateArray().Select(t => t.GetString()));
            }
            else if (!response.Text.Contains(UnknownField, StringComparison.Ordinal))
            {
                messages[""] = $"{response.Status} {response["code"]}: {response["detail"]}";
            }

            return messages;
        }
    }
}
