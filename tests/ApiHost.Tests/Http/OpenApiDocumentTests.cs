using System.Text.Encodings.Web;
using System.Text.Json.Nodes;
using Cavra.Actors.ApiHost.Http.OpenApi;
using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.Testing.Documents;
using Json.Schema;

namespace Cavra.Actors.ApiHost.Tests.Http;

[Collection(ApiCollection.Name)]
public sealed class OpenApiDocumentTests(ApiFixture fixture)
{
    private static readonly JsonSerializerOptions ReadableJson = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    [Fact]
    public async Task Document_EveryExample_IsValidAgainstItsSchema()
    {
        var response = await fixture.Host.CreateClient(null).GetAsync("/openapi/v1.json");
        var document = JsonNode.Parse(response.Text.Replace("#/components/schemas/", "#/$defs/", StringComparison.Ordinal))!;
        var examples = FindExamples(document["paths"]).ToList();

        // One schema with a property per example, so that the shared definitions are compiled only once.
        var schema = new JsonObject
        {
            ["$schema"] = "https://json-schema.org/draft/2020-12/schema",
            ["$defs"] = document["components"]!["schemas"]!.DeepClone(),
            ["properties"] = CollectByPath(examples, "schema"),
        };
        var result = JsonSchema.FromText(schema.ToJsonString()).Evaluate(
            JsonSerializer.SerializeToElement(CollectByPath(examples, "example")),
            new EvaluationOptions { OutputFormat = OutputFormat.Hierarchical, RequireFormatValidation = true });

        examples.Count.ShouldBeGreaterThan(500);
        result.IsValid.ShouldBeTrue(string.Join('\n', ListErrors(result)));
    }

    [Fact]
    public async Task CommittedDocument_ComparedWithServedDocument_IsUpToDate()
    {
        var served = JsonNode.Parse((await fixture.Host.CreateClient(null).GetAsync("/openapi/v1.json")).Text)!;
        // Schemas are served in the order of their first use, which changes whenever an endpoint moves.
        served["components"]!["schemas"] = new JsonObject(served["components"]!["schemas"]!.AsObject()
            .OrderBy(schema => schema.Key, StringComparer.Ordinal).Select(schema => KeyValuePair.Create(schema.Key, schema.Value?.DeepClone())));

        GeneratedDocument.CompareOrWrite("src/Client/openapi.json", FormatForReview(served, depth: 0) + "\n").ShouldBeNull();
    }

    [Fact]
    public async Task Document_Metadata_IncludesServerAndLicense()
    {
        var document = await fixture.Host.CreateClient(null).GetAsync("/openapi/v1.json");

        document["servers"].EnumerateArray().ShouldHaveSingleItem().GetProperty("url").GetString().ShouldBe("/");
        document["info"].GetProperty("license").GetProperty("identifier").GetString().ShouldBe("Apache-2.0");
    }

    [Theory]
    [InlineData("/api/v1/evidence/archive", "X-Cavra-Run-Count")]
    [InlineData("/api/v1/investigations/{id}/evidence", "X-Cavra-Run-Count")]
    [InlineData("/api/v1/executions/{id}/steps/{step}/output", "X-Output-Total")]
    public async Task Document_RouteWithCustomResponseHeader_DescribesIt(string path, string header)
    {
        var document = JsonNode.Parse((await fixture.Host.CreateClient(null).GetAsync("/openapi/v1.json")).Text)!;

        var described = document["paths"]![path]!["get"]!["responses"]!["200"]!["headers"]?[header];

        described.ShouldNotBeNull()["schema"]!["type"]!.ToString().ShouldBe("integer");
    }

    [Fact]
    public void WriteDocument_WithPathPrefix_UsesItAsServerUrl()
    {
        using var buffer = new MemoryStream();

        using (var json = new Utf8JsonWriter(buffer)) ApiDocumentEndpoints.WriteDocument(json, JsonElement.Parse("{}"), "/cavra");

        JsonElement.Parse(buffer.ToArray()).GetProperty("servers")[0].GetProperty("url").GetString().ShouldBe("/cavra");
    }

    // Each parameter, response and property gets one line, so that a change to the API is a small diff.
    private static string FormatForReview(JsonNode? node, int depth)
    {
        var indent = "\n" + new string(' ', depth);
        return node switch
        {
            JsonObject { Count: > 0 } members when depth < 5 =>
                "{" + string.Join(',', members.Select(m => $"{indent} \"{m.Key}\": {FormatForReview(m.Value, depth + 1)}")) + indent + "}",
            JsonArray { Count: > 0 } items when depth < 5 && items[0] is JsonObject =>
                "[" + string.Join(',', items.Select(item => $"{indent} {FormatForReview(item, depth + 1)}")) + indent + "]",
            _ => node?.ToJsonString(ReadableJson) ?? "null",
        };
    }

    private static IEnumerable<JsonObject> FindExamples(JsonNode? node) => node switch
    {
        JsonObject media when media.ContainsKey("example") => [media],
        JsonObject parent => parent.SelectMany(property => FindExamples(property.Value)),
        JsonArray items => items.SelectMany(FindExamples),
        _ => [],
    };

    private static JsonObject CollectByPath(List<JsonObject> examples, string property) =>
        new(examples.Select(media => KeyValuePair.Create(media.GetPath().Replace('/', ' '), media[property]?.DeepClone())));

    private static IEnumerable<string> ListErrors(EvaluationResults result) => result.IsValid
        ? []
        : (result.Errors ?? []).Select(error => $"{result.InstanceLocation}: {error.Value}").Concat((result.Details ?? []).SelectMany(ListErrors));
}
