using Cavra.Actors.Application.Workers.Frames;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks.Loading;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Http.OpenApi;

/// <summary>Serves <c>/openapi/v1.json</c> and the JSON Schemas under <c>/schemas/</c>.</summary>
internal static class ApiDocumentEndpoints
{
    private const string SchemaMediaType = "application/schema+json";
    private const string SchemaExample = """{"$schema":"https://json-schema.org/draft/2020-12/schema"}""";

    public static void MapDocumentEndpoints(this IEndpointRouteBuilder routes)
    {
        var anonymous = routes.MapGroup("").AllowAnonymous();
        var document = new Lazy<JsonElement>(() => OpenApiDocumentBuilder.BuildDocument(routes.DataSources.SelectMany(s => s.Endpoints)));
        anonymous.MapGet(
            "/openapi/v1.json",
            context => ApiResponseWriter.WriteJsonAsync(
                context, StatusCodes.Status200OK, json => OpenApiDocumentBuilder.WriteDocument(json, document.Value, context.Request.PathBase)),
            new RouteDoc("Get this OpenAPI document") { ResponseExample = """{"openapi":"3.1.0"}""" }
        );
        anonymous.MapGet(
            "/schemas/runbook.schema.json",
            context => ApiResponseWriter.WriteBytesAsync(context, StatusCodes.Status200OK, SchemaMediaType, RunbookSchema.Document),
            new RouteDoc("Get the JSON Schema for runbooks") { ResponseMediaType = SchemaMediaType, ResponseExample = SchemaExample }
        );
        anonymous.MapGet(
            PolicyJsonSchema.UrlPath,
            context => ApiResponseWriter.WriteBytesAsync(context, StatusCodes.Status200OK, SchemaMediaType, PolicyJsonSchema.Document),
            new RouteDoc("Get the JSON Schema for policy files") { ResponseMediaType = SchemaMediaType, ResponseExample = SchemaExample }
        );
        anonymous.MapGet(
            FrameSchemaProvider.UrlPrefix + "{name}",
            GetFrameSchemaAsync,
            new RouteDoc("Get the JSON Schema for a worker protocol message, such as step.output.schema.json")
            {
                ResponseMediaType = SchemaMediaType,
                ResponseExample = SchemaExample,
                ErrorCodes = [ApiError.NotFound],
            }
        );
    }

    private static Task GetFrameSchemaAsync(HttpContext context)
    {
        if (FrameSchemaProvider.FindSerializedSchema((string)context.Request.RouteValues["name"]!) is { } schema)
            return ApiResponseWriter.WriteBytesAsync(context, StatusCodes.Status200OK, SchemaMediaType, schema);
        var names = string.Join(", ", FrameKind.All.Select(k => k.Name + FrameSchemaProvider.UrlSuffix));
        return ProblemResponseWriter.WriteAsync(context, ApiError.NotFound, $"The schema was not found. Available message schemas: {names}.");
    }
}
