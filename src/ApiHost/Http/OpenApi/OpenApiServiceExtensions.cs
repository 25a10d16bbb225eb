using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Http.Metadata;
using Microsoft.AspNetCore.OpenApi;
using Microsoft.OpenApi;

namespace Cavra.Actors.ApiHost.Http.OpenApi;

/// <summary>Configures ASP.NET's OpenAPI generator. The document has every route that has a summary.</summary>
internal static class OpenApiServiceExtensions
{
    public const string DocumentName = "v1";

    public static IServiceCollection AddApiDocument(this IServiceCollection services) => services.AddOpenApi(DocumentName, options =>
    {
        var schemas = new SchemaTransformer();
        options.ShouldInclude = route => route.ActionDescriptor.EndpointMetadata.OfType<IEndpointSummaryMetadata>().Any();
        options.CreateSchemaReferenceId = schemas.GetSchemaName;
        options.AddSchemaTransformer(schemas).AddDocumentTransformer(schemas).AddDocumentTransformer(DescribeApiAsync);
        options.AddOperationTransformer(DescribeOperationAsync);
        options.AddOperationTransformer<RequestTransformer>().AddOperationTransformer<ResponseTransformer>();
    });

    private static Task DescribeApiAsync(OpenApiDocument document, OpenApiDocumentTransformerContext context, CancellationToken cancellationToken)
    {
        document.Info = new()
        {
            Title = "Cavra Actors",
            Version = "1",
            Description = "Cavra runs operational runbooks to resolve tickets and waits for human approval when policy requires it.",
            License = new() { Name = "Apache License 2.0", Identifier = "Apache-2.0" },
        };
        document.AddComponent<IOpenApiSecurityScheme>(
            "bearer", new OpenApiSecurityScheme { Type = SecuritySchemeType.Http, Scheme = "bearer", BearerFormat = "JWT" });
        document.AddComponent<IOpenApiSecurityScheme>("worker", new OpenApiSecurityScheme { Type = SecuritySchemeType.MutualTLS });
        document.Security = [new() { [new("bearer", document)] = [] }];
        // The generator lists the handlers' classes as tags. ApiDocumentEndpoints adds the server for each request.
        (document.Tags, document.Servers) = (null, null);
        var paths = document.Paths.OrderBy(path => path.Key, StringComparer.Ordinal).ToList();
        document.Paths = [];
        foreach (var (path, item) in paths) document.Paths.Add(path, item);
        return Task.CompletedTask;
    }

    private static Task DescribeOperationAsync(OpenApiOperation operation, OpenApiOperationTransformerContext context, CancellationToken token)
    {
        var route = new DescribedRoute(context);
        var words = route.Path.Split(['/', '-', '.', '_', '{', '}'], StringSplitOptions.RemoveEmptyEntries);
        operation.OperationId = route.Method.ToLowerInvariant() + string.Concat(words.Select(word => char.ToUpperInvariant(word[0]) + word[1..]));
        var tag = route.Path.Split('/').SkipWhile(segment => segment is "" or "api" or "v1" or "ws").First();
        operation.Tags = new HashSet<OpenApiTagReference> { new(tag, context.Document) };
        var access = route.Access;
        if (access.IsWorker) operation.Security = [new() { [new("worker", context.Document)] = [] }];
        else if (access is { IsAnonymous: true, IsSocket: false }) operation.Security = [];
        else if (!access.IsSocket) operation.AddExtension("x-roles", new JsonNodeExtension(new JsonArray([.. access.Roles.Select(r => (JsonNode)r)])));
        return Task.CompletedTask;
    }
}
