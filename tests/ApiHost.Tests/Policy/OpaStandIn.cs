using System.Collections.Concurrent;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;

namespace Cavra.Actors.ApiHost.Tests.Policy;

/// <summary>
/// A stand-in for Open Policy Agent (OPA) that makes decisions with a delegate instead of Rego. It implements the documented REST API:
/// <c>POST /v1/data/{path}</c>, <c>{"result": ...}</c> (omitted for an undefined decision), provenance and error objects.
/// </summary>
internal sealed class OpaStandIn : IAsyncDisposable
{
    private const string AllowDecision = """{"allow": true}""";
    private readonly WebApplication _app;

    private OpaStandIn(WebApplication app) => _app = app;

    public string Url => _app.Urls.First();

    /// <summary>The path and query string of each request received.</summary>
    public ConcurrentQueue<string> RequestPaths { get; } = new();

    /// <summary>The input document of each request received.</summary>
    public ConcurrentQueue<JsonElement> Inputs { get; } = new();

    /// <summary>Returns the decision for an input document as JSON, or null if the decision is undefined.</summary>
    public Func<JsonElement, string?> Decide { get; set; } = static _ => AllowDecision;

    /// <summary>If set, handles requests in place of the default handler.</summary>
    public Func<HttpContext, Task>? HandlerOverride { get; set; }

    /// <summary>Clears the recorded requests and restores the default behavior.</summary>
    public void Reset()
    {
        RequestPaths.Clear();
        Inputs.Clear();
        (Decide, HandlerOverride) = (static _ => AllowDecision, null);
    }

    public static async Task<OpaStandIn> StartAsync()
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        var opa = new OpaStandIn(builder.Build());
        opa._app.MapPost("/v1/data/{**path}", opa.HandleRequestAsync);
        await opa._app.StartAsync();
        return opa;
    }

    public async ValueTask DisposeAsync()
    {
        using var immediateStop = new CancellationTokenSource(TimeSpan.Zero);
        await _app.StopAsync(immediateStop.Token).ContinueWith(static _ => { }, TaskScheduler.Default);
        await _app.DisposeAsync();
    }

    private async Task HandleRequestAsync(HttpContext context)
    {
        RequestPaths.Enqueue(context.Request.Path + context.Request.QueryString);
        if (HandlerOverride is { } handler)
        {
            await handler(context);
            return;
        }

        context.Response.ContentType = "application/json";
        JsonElement input;
        try
        {
            using var body = await JsonDocument.ParseAsync(context.Request.Body);
            input = body.RootElement.GetProperty("input").Clone();
        }
        catch (Exception e) when (e is JsonException or KeyNotFoundException)
        {
            context.Response.StatusCode = 400;
            await context.Response.WriteAsync("""{"code": "invalid_parameter", "message": "body contains malformed input document"}""");
            return;
        }

        Inputs.Enqueue(input);
        var decision = context.Request.Path == "/v1/data/cavra/policy/decision" ? Decide(input) : null;
        var text = new StringBuilder("{");
        if (decision is not null)
            text.Append("\"result\": ").Append(decision).Append(',');
        if (context.Request.Query["provenance"] == "true")
            text.Append("""  "provenance": {"version": "1.4.2", "bundles": {"cavra": {"revision": "rev-42"}}},""");
        await context.Response.WriteAsync(text.Append("""  "decision_id": "6b0bd9f5-5d4c-4d5c-9c6b-5f3b0f6d6c3e"}""").ToString());
    }
}
