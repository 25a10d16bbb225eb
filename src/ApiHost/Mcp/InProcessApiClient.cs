using System.Text.Json.Nodes;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.Application.Operations;
using Cavra.Actors.Wire;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Http.Features;

namespace Cavra.Actors.ApiHost.Mcp;

/// <summary>
/// Calls the HTTP API in process on behalf of the current request's caller. Routes, roles, limits, auditing and responses are the same as
/// over the network, so a tool cannot do more than its caller's token allows.
/// </summary>
internal sealed class InProcessApiClient(
    IHttpContextAccessor contextAccessor, EndpointDataSource endpoints, IAuthorizationPolicyProvider policies, IAuthorizationService authorization)
{
    private readonly Lazy<Dictionary<string, RouteEndpoint>> _routes = new(() => BuildRouteTable(endpoints));

    /// <summary>Sends a GET request.</summary>
    /// <param name="route">The route pattern.</param>
    /// <param name="values">
    /// The route values. Values that are not in the pattern are added to the query string, and null values are omitted.
    /// </param>
    public Task<InProcessResponse> GetAsync(string route, params (string Name, string? Value)[] values) =>
        SendRequestAsync("GET", route, null, values);

    public Task<InProcessResponse> PostAsync(string route, JsonObject body, params (string Name, string? Value)[] values) =>
        SendRequestAsync("POST", route, body, values);

    private async Task<InProcessResponse> SendRequestAsync(string method, string route, JsonObject? body, (string Name, string? Value)[] values)
    {
        var outer = contextAccessor.HttpContext ?? throw new InvalidOperationException("a tool was called outside of a request");
        var endpoint = _routes.Value[$"{method} {route}"];
        using var responseBody = new MemoryStream();
        var inner = CreateInnerContext(outer, await AuthenticateAsAiAgentAsync(outer), endpoint, responseBody);
        inner.Request.Method = method;
        SetPathAndQuery(inner, route, values);
        McpStepProjection.ApplyToRequest(inner, route);
        if (body is not null) SetJsonBody(inner.Request, body);
        try
        {
            await AuthorizeAndInvokeAsync(inner, endpoint);
        }
        catch (Exception e) when (TransientErrorDetector.IsTransient(e))
        {
            await ProblemResponseWriter.WriteAsync(inner, ApiError.Unavailable, "A required service is not responding. Try again shortly.");
        }

        await inner.Response.BodyWriter.FlushAsync(outer.RequestAborted);
        return new InProcessResponse(
            inner.Response.StatusCode, responseBody.GetBuffer().AsMemory(0, (int)responseBody.Length), inner.Response.Headers);
    }

    // The handler caches its result for the request, so the token is not validated or counted again.
    private static async Task<AuthenticatedCaller> AuthenticateAsAiAgentAsync(HttpContext outer)
    {
        var result = await outer.AuthenticateAsync(TokenAuthenticationHandler.SchemeName);
        return result.Principal?.FindCaller()?.AsAiAgent() ?? throw new InvalidOperationException("A tool was called without a valid token.");
    }

    private async Task AuthorizeAndInvokeAsync(HttpContext inner, RouteEndpoint endpoint)
    {
        var metadata = endpoint.Metadata;
        var policy = await AuthorizationPolicy.CombineAsync(
            policies, metadata.GetOrderedMetadata<IAuthorizeData>(), metadata.GetOrderedMetadata<AuthorizationPolicy>());
        var result = await authorization.AuthorizeAsync(inner.User, inner, AuthorizationPolicy.Combine(policy!, AccessPolicies.ToolCall));
        if (result.Succeeded) await endpoint.RequestDelegate!(inner);
        else await ProblemResponseWriter.WriteAsync(inner, AccessDeniedReason.ToRefusal(result.Failure));
    }

    private static DefaultHttpContext CreateInnerContext(HttpContext outer, AuthenticatedCaller caller, RouteEndpoint endpoint, Stream responseBody)
    {
        var inner = new DefaultHttpContext { RequestServices = outer.RequestServices, RequestAborted = outer.RequestAborted };
        inner.User = caller.ToPrincipal();
        inner.Features.Set(caller);
        inner.Features.Set(RequestTrace.GetOrCreate(outer));
        inner.Features.Set(outer.Features.Get<IHttpConnectionFeature>());
        inner.SetEndpoint(endpoint);
        inner.Request.Protocol = HttpProtocol.Http11;
        inner.Response.Body = responseBody;
        return inner;
    }

    private static void SetPathAndQuery(HttpContext inner, string route, (string Name, string? Value)[] values)
    {
        var query = QueryString.Empty;
        foreach (var (name, value) in values)
        {
            if (value is null) continue;
            var placeholder = "{" + name + "}";
            if (route.Contains(placeholder, StringComparison.Ordinal))
            {
                inner.Request.RouteValues[name] = value;
                route = route.Replace(placeholder, Uri.EscapeDataString(value), StringComparison.Ordinal);
            }
            else
            {
                query = query.Add(name, value);
            }
        }

        inner.Request.Path = PathString.FromUriComponent(route);
        inner.Request.QueryString = query;
    }

    private static void SetJsonBody(HttpRequest request, JsonObject body)
    {
        var bytes = JsonSerializer.SerializeToUtf8Bytes(body);
        request.ContentType = "application/json";
        request.ContentLength = bytes.Length;
        request.Body = new MemoryStream(bytes);
    }

    private static Dictionary<string, RouteEndpoint> BuildRouteTable(EndpointDataSource endpoints) =>
    (
        from endpoint in endpoints.Endpoints.OfType<RouteEndpoint>()
        from method in endpoint.Metadata.GetMetadata<HttpMethodMetadata>()?.HttpMethods ?? []
        let pattern = "/" + endpoint.RoutePattern.RawText?.Trim('/')
        group endpoint by $"{method} {pattern}").ToDictionary(g => g.Key, g => g.First(), StringComparer.Ordinal);
}

/// <summary>The response to an in-process API request.</summary>
internal sealed record InProcessResponse(int StatusCode, ReadOnlyMemory<byte> Utf8Body, IHeaderDictionary Headers)
{
    public bool IsSuccess => StatusCode < 400;

    public string Body => Encoding.UTF8.GetString(Utf8Body.Span);

    /// <summary>The body, parsed as a JSON object. Each access parses it again.</summary>
    public JsonObject Json => JsonNode.Parse(Utf8Body.Span)!.AsObject();
}
