using System.ComponentModel;
using System.ComponentModel.DataAnnotations;
using System.Text.Json.Serialization;
using Cavra.Actors.ApiHost.Endpoints.Executions.Events;
using Cavra.Actors.ApiHost.Hosting;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.Requests;
using Cavra.Actors.Wire;
using Microsoft.AspNetCore.Http.Metadata;

namespace Cavra.Actors.ApiHost.Mcp;

/// <summary>
/// The Model Context Protocol endpoint, <c>/mcp</c> (docs/guides/ai-agents.md). Each tool calls the HTTP API on behalf of its caller.
/// </summary>
internal sealed class McpProtocolEndpoints(ApiSettings settings, AiAgentSignInEndpoints signIn)
{
    public void Map(IEndpointRouteBuilder routes)
    {
        signIn.Map(routes);
        var route = routes.MapMcp("/mcp").RequireAuthorization(AccessPolicies.Read);
        route.Add(endpoint =>
        {
            var next = endpoint.RequestDelegate!;
            endpoint.RequestDelegate = context => LargeToolResultStream.InvokeAsync(context, next);
        });
        // The OpenAPI generator fails on the library's own description, whose body has no type.
        route.Finally(endpoint =>
        {
            foreach (var item in endpoint.Metadata.Where(item => item is IAcceptsMetadata or IProducesResponseTypeMetadata).ToList())
                endpoint.Metadata.Remove(item);
        });
        route.WithGuard(CheckMediaType).WithGuard(CheckOrigin)
            .WithSummary("Call tools for AI agents over the Model Context Protocol (Streamable HTTP)")
            .AcceptsAnyJson().WithRequestExample("""{"jsonrpc":"2.0","id":1,"method":"tools/list"}""")
            .WithResponseExample("""{"jsonrpc":"2.0","id":1,"result":{"tools":[]}}""")
            .WithQuery<McpQuery>(isChecked: false)
            .ProducesErrors(ApiError.OriginNotAllowed);
    }

    private static Refusal? CheckMediaType(HttpContext context)
    {
        var request = context.Request;
        if (!HttpMethods.IsPost(request.Method) || request.ContentType is null || request.HasJsonContentType()) return null;
        return Refusal.Create(ApiError.UnsupportedMediaType, "Send the request with the content type application/json.");
    }

    // A page on another site must not reach this endpoint through a browser on this network (DNS rebinding).
    private Refusal? CheckOrigin(HttpContext context) => SocketHandshakeParser.IsAllowedOrigin(context.Request, settings)
        ? null
        : Refusal.Create(ApiError.OriginNotAllowed, "Browser requests are allowed only from this server's own origin and configured origins.");
}

internal sealed record McpQuery : IApiRequest
{
    [JsonPropertyName(McpToolLists.Parameter), AllowedValues(McpToolLists.Short)]
    [Description("Offer eight tools with short results instead of all tools")]
    public string? Tools { get; init; }
}
