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
internal sealed class InnerRequests(
    IHttpContextAccessor current, EndpointDataSource endpoints, IAuthorizationPolicyProvider policies, IAuthorizationService authorization)
{
    private readonly Lazy<Dictionary<string, RouteEndpoint>> _routes = new(() => Routes(endpoints));

    /// <summary>Sends a GET request.</summary>
    /// <param name="route">The route pattern.</param>
    /// <param name="values">
    /// The route values. Values that are not in the pattern are added to the query string, and null values are omitted.
    /// </param>
    public Task<InnerAnswer> Get(string route, params (string Name, string? Value)[] values) => Send("GET", route, null, values);

    public Task<InnerAnswer> Post(string route, JsonObject body, params (string Name, string? Value)[] values) => Send("POST", route, body, values);

    private async Task<InnerAnswer> Send(string method, string route, JsonObject? body, (string Name, string? Value)[] values)
    {
        var outer = current.HttpContext ?? throw new InvalidOperationException("a tool was called outside of a request");
        var endpoint = _routes.Value[$"{method} {route}"];
        using var answer = new MemoryStream();
        var inner = Context(outer, await AuthenticateAsAgentAsync(outer), endpoint, answer);
        inner.Request.Method = method;
        Fill(inner, route, values);
        if (body is not null) Write(inner.Request, body);
        try
        {
            await Run(inner, endpoint);
        }
        catch (Exception e) when (Outage.Is(e))
        {
            await ProblemAnswer.Write(inner, ApiError.Unavailable, "A required service is not responding. Try again shortly.");
        }

        await inner.Response.BodyWriter.FlushAsync(outer.RequestAborted);
        return new InnerAnswer(inner.Response.StatusCode, Encoding.UTF8.GetString(answer.ToArray()), inner.Response.Headers);
    }

    // The handler caches its result for the request, so the token is not validated or counted again.
    private static async Task<Caller> AuthenticateAsAgentAsync(HttpContext outer)
    {
        var result = await outer.AuthenticateAsync(TokenAuthenticationHandler.SchemeName);
        return result.Principal?.FindCaller()?.ForAgent() ?? throw new InvalidOperationException("A tool was called without a valid token.");
    }

    private async Task Run(HttpContext inner, RouteEndpoint endpoint)
    {
        var metadata = endpoint.Metadata;
        var policy = await AuthorizationPolicy.CombineAsync(
            policies, metadata.GetOrderedMetadata<IAuthorizeData>(), metadata.GetOrderedMetadata<AuthorizationPolicy>());
        var result = await authorization.AuthorizeAsync(inner.User, inner, AuthorizationPolicy.Combine(policy!, AccessPolicies.ToolCall));
        if (result.Succeeded) await endpoint.RequestDelegate!(inner);
        else await ProblemAnswer.Write(inner, AccessDenial.ToRefusal(result.Failure));
    }

    private static DefaultHttpContext Context(HttpContext outer, Caller caller, RouteEndpoint endpoint, Stream answer)
    {
        var inner = new DefaultHttpContext { RequestServices = outer.RequestServices, RequestAborted = outer.RequestAborted };
        inner.User = caller.ToPrincipal();
        inner.Features.Set(caller);
        inner.Features.Set(RequestTrace.Of(outer));
        inner.Features.Set(outer.Features.Get<IHttpConnectionFeature>());
        inner.SetEndpoint(endpoint);
        inner.Request.Protocol = HttpProtocol.Http11;
        inner.Response.Body = answer;
        return inner;
    }

    private static void Fill(HttpContext inner, string route, (string Name, string? Value)[] values)
    {
        var query = QueryString.Empty;
        foreach (var (name, value) in values)
        {
            if (value is null) continue;
            var place = "{" + name + "}";
            if (route.Contains(place, StringComparison.Ordinal))
            {
                inner.Request.RouteValues[name] = value;
                route = route.Replace(place, Uri.EscapeDataString(value), StringComparison.Ordinal);
            }
            else
            {
                query = query.Add(name, value);
            }
        }

        inner.Request.Path = PathString.FromUriComponent(route);
        inner.Request.QueryString = query;
    }

    private static void Write(HttpRequest request, JsonObject body)
    {
        var bytes = JsonSerializer.SerializeToUtf8Bytes(body);
        request.ContentType = "application/json";
        request.ContentLength = bytes.Length;
        request.Body = new MemoryStream(bytes);
    }

    private static Dictionary<string, RouteEndpoint> Routes(EndpointDataSource endpoints) =>
    (
        from endpoint in endpoints.Endpoints.OfType<RouteEndpoint>()
        from method in endpoint.Metadata.GetMetadata<HttpMethodMetadata>()?.HttpMethods ?? []
        let pattern = "/" + endpoint.RoutePattern.RawText?.Trim('/')
        group endpoint by $"{method} {pattern}").ToDictionary(g => g.Key, g => g.First(), StringComparer.Ordinal);
}

/// <summary>The response to an in-process API request.</summary>
internal sealed record InnerAnswer(int Status, string Text, IHeaderDictionary Headers)
{
    public bool IsGood => Status < 400;

    /// <summary>The body, parsed as a JSON object.</summary>
    public JsonObject Json => JsonNode.Parse(Text)!.AsObject();
}
