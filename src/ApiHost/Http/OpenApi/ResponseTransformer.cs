using System.Net.Mime;
using System.Text.Json.Nodes;
using Cavra.Actors.Wire;
using Microsoft.AspNetCore.OpenApi;
using Microsoft.OpenApi;

namespace Cavra.Actors.ApiHost.Http.OpenApi;

/// <summary>Adds the status, headers and example of an operation's response, and its errors.</summary>
internal sealed class ResponseTransformer : IOpenApiOperationTransformer
{
    private static readonly ApiError[] GenericCodes = [ApiError.Unauthorized, ApiError.Forbidden, ApiError.RateLimited, ApiError.Unavailable];

    private static readonly ApiError[] BodyCodes =
        [ApiError.MalformedBody, ApiError.ValidationFailed, ApiError.BodyTooLarge, ApiError.UnsupportedMediaType];

    public Task TransformAsync(OpenApiOperation operation, OpenApiOperationTransformerContext context, CancellationToken cancellationToken)
    {
        var route = new DescribedRoute(context);
        var responses = new OpenApiResponses { [$"{route.Description.Status}"] = DescribeSuccess(operation, route) };
        foreach (var codes in ListErrors(route).Distinct().GroupBy(code => code.Status).OrderBy(codes => codes.Key))
        {
            var isPlain = route.Description.UsesPlainErrors && codes.Key is (400 or 404 or 413 or 415);
            responses[$"{codes.Key}"] = isPlain ? DescribePlainErrors([.. codes]) : DescribeProblems([.. codes], context.Document);
            if (isPlain && codes.Contains(ApiError.MalformedBody)) responses["422"] = DescribePlainErrors([ApiError.MalformedBody]);
        }

        operation.Responses = responses;
        return Task.CompletedTask;
    }

    private static List<ApiError> ListErrors(DescribedRoute route)
    {
        List<ApiError> codes = [.. route.Description.ErrorCodes];
        if (route.SupportsIfMatch) codes.Add(ApiError.VersionConflict);
        if (route.Access is { IsAnonymous: false, IsWorker: false }) codes.AddRange(GenericCodes);
        if (route.Description.AcceptsJson) codes.AddRange(BodyCodes);
        return codes;
    }

    private static OpenApiResponse DescribeSuccess(OpenApiOperation operation, DescribedRoute route)
    {
        var description = route.Description;
        var response = new OpenApiResponse { Description = operation.Summary, Headers = new Dictionary<string, IOpenApiHeader>() };
        foreach (var (name, text, isInteger) in description.ResponseHeaders)
        {
            var type = isInteger ? JsonSchemaType.Integer : JsonSchemaType.String;
            response.Headers[name] = new OpenApiHeader { Description = text, Schema = new OpenApiSchema { Type = type } };
        }

        if (description.Status is StatusCodes.Status101SwitchingProtocols or StatusCodes.Status204NoContent) return response;
        var content = route.ResponseType is null
            ? DescribeUntypedContent(description.ResponseMediaType)
            : operation.Responses!["200"].Content![MediaTypeNames.Application.Json];
        if (description.ResponseExample is { } example) content.WithJsonExample(example);
        else if (route.ResponseType is not null) content.WithJsonExample(CreateExample(content.Schema).ToJsonString());
        response.Content = new Dictionary<string, OpenApiMediaType> { [description.ResponseMediaType] = content };
        return response;
    }

    private static OpenApiMediaType DescribeUntypedContent(string mediaType) => new()
    {
        Schema = new OpenApiSchema { Type = RequestBodyReader.IsJsonMediaType(mediaType) ? JsonSchemaType.Object : JsonSchemaType.String },
    };

    private static OpenApiResponse DescribeProblems(ApiError[] codes, OpenApiDocument? document) =>
        DescribeErrors(codes, MediaTypeNames.Application.ProblemJson, new OpenApiSchemaReference(nameof(Problem), document), new()
        {
            ["type"] = "urn:cavra:problem:" + codes[0],
            ["title"] = codes[0].Title,
            ["status"] = codes[0].Status,
            ["detail"] = "A description of the error and how to fix it.",
            ["code"] = codes[0].Value,
            ["trace_id"] = "4bf92f3577b34da6a3ce929d0e0e4736",
        });

    private static OpenApiResponse DescribePlainErrors(ApiError[] codes)
    {
        var text = new OpenApiSchema { Type = JsonSchemaType.String };
        var schema = new OpenApiSchema
        {
            Type = JsonSchemaType.Object,
            Properties = new Dictionary<string, IOpenApiSchema> { ["code"] = text, ["detail"] = text },
            Required = new HashSet<string> { "code", "detail" },
        };
        var example = new JsonObject { ["code"] = codes[0].Value, ["detail"] = "A description of the error." };
        return DescribeErrors(codes, MediaTypeNames.Application.Json, schema, example);
    }

    private static OpenApiResponse DescribeErrors(ApiError[] codes, string mediaType, IOpenApiSchema schema, JsonObject example) => new()
    {
        Description = string.Join<ApiError>(", ", codes),
        Content = new Dictionary<string, OpenApiMediaType> { [mediaType] = new() { Schema = schema, Example = example } },
    };

    /// <summary>Creates a sample value that is valid for the schema.</summary>
    private static JsonNode CreateExample(IOpenApiSchema? schema)
    {
        if (schema?.Enum?.FirstOrDefault(value => value is not null && !value.IsJsonNullSentinel()) is { } name) return name.DeepClone();
        if (schema?.OneOf?.FirstOrDefault(option => option.Type != JsonSchemaType.Null) is { } option) return CreateExample(option);
        return (schema?.Type & ~JsonSchemaType.Null) switch
        {
            JsonSchemaType.Object =>
                new JsonObject(schema!.Properties?.Select(p => KeyValuePair.Create<string, JsonNode?>(p.Key, CreateExample(p.Value))) ?? []),
            JsonSchemaType.Array => new JsonArray(CreateExample(schema!.Items)),
            JsonSchemaType.Integer or JsonSchemaType.Number => 1,
            JsonSchemaType.Boolean => true,
            _ when schema?.Format == "date-time" => "2026-01-31T12:00:00.000Z",
            _ when schema?.Format == "date" => "2026-01-31",
            _ => "text",
        };
    }
}
