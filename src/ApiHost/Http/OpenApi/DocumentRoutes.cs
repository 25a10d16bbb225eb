using Cavra.Actors.Application.Workers.Frames;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Http.OpenApi;

/// <summary>Serves <c>/openapi/v1.json</c> and the JSON Schemas under <c>/schemas/</c>.</summary>
internal static class DocumentRoutes
{
    private const string SchemaType = "application/schema+json";
    private const string SchemaExample = """{"$schema":"https://json-schema.org/draft/2020-12/schema"}""";

    public static void MapDocumentEndpoints(this IEndpointRouteBuilder routes)
    {
        var open = routes.MapGroup("").AllowAnonymous();
        var document = new Lazy<JsonElement>(() => OpenApiDocument.Make(routes.DataSources.SelectMany(s => s.Endpoints)));
        open.Get(
            "/openapi/v1.json",
            context => Answer.Json(context, StatusCodes.Status200OK, json => OpenApiDocument.Write(json, document.Value, context.Request.PathBase)),
            new RouteDoc("Get this OpenAPI document") { AnswerExample = """{"openapi":"3.1.0"}""" }
        );
        open.Get(
            "/schemas/runbook.schema.json",
            context => Answer.Bytes(context, StatusCodes.Status200OK, SchemaType, RunbookSchema.Document),
            new RouteDoc("Get the JSON Schema for runbooks") { AnswerType = SchemaType, AnswerExample = SchemaExample }
        );
        open.Get(
            FrameSchemas.Folder + "{name}",
            Frame,
            new RouteDoc("Get the JSON Schema for a worker protocol message, such as step.output.schema.json")
            {
                AnswerType = SchemaType,
                AnswerExample = SchemaExample,
                Codes = [ApiError.NotFound],
            }
        );
    }

    private static Task Frame(HttpContext context)
    {
        if (FrameSchemas.Document((string)context.Request.RouteValues["name"]!) is { } schema)
            return Answer.Bytes(context, StatusCodes.Status200OK, SchemaType, schema);
        var names = string.Join(", ", FrameKind.All.Select(k => k.Name + FrameSchemas.Ending));
        return ProblemAnswer.Write(context, ApiError.NotFound, $"The schema was not found. Available frame schemas: {names}.");
    }
}
