using System.Net.Mime;
using Cavra.Actors.ApiHost.Http.Idempotency;
using Cavra.Actors.ApiHost.Http.Requests;
using Microsoft.AspNetCore.OpenApi;
using Microsoft.OpenApi;
using Microsoft.OpenApi.Reader;

namespace Cavra.Actors.ApiHost.Http.OpenApi;

/// <summary>Describes an operation's parameters, and any body that is not a request record.</summary>
internal sealed class RequestTransformer : IOpenApiOperationTransformer
{
    public async Task TransformAsync(OpenApiOperation operation, OpenApiOperationTransformerContext context, CancellationToken cancellationToken)
    {
        var route = new DescribedRoute(context);
        operation.Parameters = [.. ListPathParameters(route.Path), .. await ListQueryParametersAsync(route.Description, context, cancellationToken)];
        if (route.Description.SupportsIdempotencyKey)
            operation.Parameters.Add(CreateParameter(IdempotencyKeyReader.HeaderName, ParameterLocation.Header,
                "Repeating a request with the same key and body returns the original response",
                new OpenApiSchema { Type = JsonSchemaType.String, MinLength = 1, MaxLength = IdempotencyKeyReader.MaxLength }));
        if (route.SupportsIfMatch)
            operation.Parameters.Add(CreateParameter("If-Match", ParameterLocation.Header,
                "The ETag of the resource. The request fails with status 412 if the resource has changed",
                new OpenApiSchema { Type = JsonSchemaType.String }));
        operation.RequestBody = await DescribeBodyAsync(operation, route.Description, context, cancellationToken);
    }

    private static OpenApiParameter CreateParameter(
        string name, ParameterLocation location, string? text, IOpenApiSchema schema, bool required = false) =>
        new() { Name = name, In = location, Description = text, Schema = schema, Required = required };

    // Handlers take every route value as text, so that a malformed number is not found. Runs and steps have numbers, and the rest have names.
    private static IEnumerable<OpenApiParameter> ListPathParameters(string path)
    {
        var isRun = path.Contains("/executions/{id}", StringComparison.Ordinal) || path.Contains("/sessions/{id}", StringComparison.Ordinal);
        foreach (var name in path.Split('/').Where(segment => segment.StartsWith('{')).Select(segment => segment.Trim('{', '}')))
        {
            var type = name == "step" || (name == "id" && isRun) ? JsonSchemaType.Integer : JsonSchemaType.String;
            yield return CreateParameter(name, ParameterLocation.Path, name, new OpenApiSchema { Type = type }, required: true);
        }
    }

    private static async Task<List<OpenApiParameter>> ListQueryParametersAsync(
        RouteDescription route, OpenApiOperationTransformerContext context, CancellationToken cancellationToken)
    {
        List<OpenApiParameter> parameters = [];
        if (route.QueryType is null) return parameters;
        var query = await context.GetOrCreateSchemaAsync(route.QueryType, cancellationToken: cancellationToken);
        foreach (var field in RequestField.ListFor(route.QueryType))
        {
            var schema = (OpenApiSchema)query.Properties![field.Name];
            schema.Description = null;
            RequestSchemaEditor.AllowNull(schema, isAllowed: false);
            parameters.Add(CreateParameter(field.Name, ParameterLocation.Query, field.Description, schema, field.IsRequired));
        }

        return parameters;
    }

    private static async Task<OpenApiRequestBody?> DescribeBodyAsync(
        OpenApiOperation operation, RouteDescription route, OpenApiOperationTransformerContext context, CancellationToken cancellationToken)
    {
        if (route.BodyMediaTypes.Count == 0) return null;
        var json = route.BodyType?.IsAssignableTo(typeof(IApiRequest)) == true
            ? operation.RequestBody!.Content![MediaTypeNames.Application.Json].Schema
            : await AddNamedSchemaAsync(route, context, cancellationToken);
        return new()
        {
            Required = route.AcceptsJson && (json is null || json.Required is { Count: > 0 }),
            Content = route.BodyMediaTypes.ToDictionary(type => type, type => DescribeContent(type, json, route.BodyExample)),
        };
    }

    private static OpenApiMediaType DescribeContent(string mediaType, IOpenApiSchema? json, string? example)
    {
        if (mediaType != MediaTypeNames.Application.Json)
            return new() { Schema = new OpenApiSchema { Type = JsonSchemaType.String }, Example = example };
        var content = new OpenApiMediaType { Schema = json ?? new OpenApiSchema { Type = JsonSchemaType.Object } };
        return example?.StartsWith('{') == true ? content.WithJsonExample(example) : content;
    }

    private static async Task<IOpenApiSchema?> AddNamedSchemaAsync(
        RouteDescription route, OpenApiOperationTransformerContext context, CancellationToken cancellationToken)
    {
        if (route.BodyName is not { } name) return null;
        var schema = route.BodyFields is { } fields
            ? await DescribeFieldsAsync(fields, context, cancellationToken)
            : Parse(route.BodySchema!().ToJsonString(), context);
        context.Document!.AddComponent<IOpenApiSchema>(name, schema);
        return new OpenApiSchemaReference(name, context.Document);
    }

    private static async Task<OpenApiSchema> DescribeFieldsAsync(
        IReadOnlyList<RequestField> fields, OpenApiOperationTransformerContext context, CancellationToken cancellationToken)
    {
        var schema = new OpenApiSchema { Type = JsonSchemaType.Object, Properties = new Dictionary<string, IOpenApiSchema>() };
        foreach (var field in fields)
            schema.Properties[field.Name] = await context.GetOrCreateSchemaAsync(field.Type, cancellationToken: cancellationToken);
        RequestSchemaEditor.DescribeFields(schema, fields);
        return schema;
    }

    private static OpenApiSchema Parse(string json, OpenApiOperationTransformerContext context) =>
        OpenApiModelFactory.Parse<OpenApiSchema>(json, OpenApiSpecVersion.OpenApi3_1, context.Document!, out _, OpenApiConstants.Json)!;
}
