using Cavra.Actors.Application.Workers.Frames;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks.Loading;
using Cavra.Actors.Wire;
using Microsoft.AspNetCore.OpenApi;
using Microsoft.OpenApi;

namespace Cavra.Actors.ApiHost.Http.OpenApi;

/// <summary>Serves <c>/openapi/v1.json</c> and the JSON Schemas under <c>/schemas/</c>.</summary>
internal static class ApiDocumentEndpoints
{
    private const string SchemaMediaType = "application/schema+json";

    public static void MapDocumentEndpoints(this IEndpointRouteBuilder routes)
    {
        // MapOpenApi would generate the document again for each anonymous request, which takes seconds.
        var document = new Lazy<Task<JsonElement>>(() => GenerateDocumentAsync(routes.ServiceProvider));
        routes.MapGet("/openapi/v1.json", async context => await WriteDocumentAsync(context, await document.Value))
            .WithSummary("Get this OpenAPI document")
            .WithResponseExample("""{"openapi":"3.1.0"}""")
            // The generator defines only the schemas that a route declares, and the errors of all routes refer to this one.
            .WithMetadata(new ProducesResponseTypeMetadata(StatusCodes.Status500InternalServerError, typeof(Problem), ["application/json"]))
            .AllowAnonymous();

        var schemas = routes.MapGroup("").AllowAnonymous()
            .ProducesContent(SchemaMediaType)
            .WithResponseExample("""{"$schema":"https://json-schema.org/draft/2020-12/schema"}""");
        schemas.MapGet("/schemas/runbook.schema.json", () => TypedResults.Bytes(RunbookSchema.Document, SchemaMediaType))
            .WithSummary("Get the JSON Schema for runbooks");
        schemas.MapGet(PolicyJsonSchema.UrlPath, () => TypedResults.Bytes(PolicyJsonSchema.Document, SchemaMediaType))
            .WithSummary("Get the JSON Schema for policy files");
        schemas.MapGet(FrameSchemaProvider.UrlPrefix + "{name}", GetFrameSchema)
            .WithSummary("Get the JSON Schema for a worker protocol message, such as step.output.schema.json")
            .ProducesErrors(ApiError.NotFound);
    }

    /// <summary>Writes the document with its <c>servers</c> entry, which depends on the path prefix of a reverse proxy.</summary>
    public static void WriteDocument(Utf8JsonWriter json, JsonElement document, PathString pathBase)
    {
        json.WriteStartObject();
        foreach (var property in document.EnumerateObject()) property.WriteTo(json);
        json.WriteStartArray("servers");
        json.WriteStartObject();
        json.WriteString("url", pathBase.HasValue ? pathBase.ToUriComponent() : "/");
        json.WriteString("description", "The server that provides this document");
        json.WriteEndObject();
        json.WriteEndArray();
        json.WriteEndObject();
    }

    private static Task WriteDocumentAsync(HttpContext context, JsonElement document) =>
        ApiResponseWriter.WriteJsonAsync(context, StatusCodes.Status200OK, json => WriteDocument(json, document, context.Request.PathBase));

    private static async Task<JsonElement> GenerateDocumentAsync(IServiceProvider services)
    {
        var provider = services.GetRequiredKeyedService<IOpenApiDocumentProvider>(OpenApiServiceExtensions.DocumentName);
        var document = await provider.GetOpenApiDocumentAsync();
        return JsonElement.Parse(await document.SerializeAsJsonAsync(OpenApiSpecVersion.OpenApi3_1));
    }

    private static IResult GetFrameSchema(string name)
    {
        if (FrameSchemaProvider.FindSerializedSchema(name) is { } schema) return TypedResults.Bytes(schema, SchemaMediaType);
        var names = string.Join(", ", FrameKind.All.Select(k => k.Name + FrameSchemaProvider.UrlSuffix));
        return Refusal.Create(ApiError.NotFound, $"The schema was not found. Available message schemas: {names}.").ToResult();
    }
}
