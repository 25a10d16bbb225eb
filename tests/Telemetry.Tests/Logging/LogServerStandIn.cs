using System.Collections.Concurrent;
using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.Telemetry.Tests.Logging;

/// <summary>A loopback stand-in for Seq or an OpenTelemetry collector that records requests.</summary>
internal sealed class LogServerStandIn(WebApplication app) : IAsyncDisposable
{
    internal ConcurrentQueue<(string Path, Dictionary<string, string> Headers, byte[] Body)> Requests { get; } = new();

    internal string Url => app.Urls.Single();

    /// <summary>All request bodies as text.</summary>
    internal string BodyText => string.Concat(Requests.Select(request => Encoding.UTF8.GetString(request.Body)));

    /// <summary>Runs after a request is recorded and before the response is sent.</summary>
    internal Func<HttpContext, Task> OnRequest { get; set; } = _ => Task.CompletedTask;

    internal static async Task<LogServerStandIn> StartAsync(bool usesGrpc = false)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.ConfigureKestrel(kestrel =>
            kestrel.Listen(IPAddress.Loopback, 0, port => port.Protocols = usesGrpc ? HttpProtocols.Http2 : HttpProtocols.Http1));
        var app = builder.Build();
        var server = new LogServerStandIn(app);
        app.Run(server.HandleRequestAsync);
        await app.StartAsync();
        return server;
    }

    public async ValueTask DisposeAsync()
    {
        await app.StopAsync(new CancellationToken(canceled: true));
        await app.DisposeAsync();
    }

    private async Task HandleRequestAsync(HttpContext context)
    {
        using var body = new MemoryStream();
        await context.Request.Body.CopyToAsync(body, context.RequestAborted);
        var headers = context.Request.Headers.ToDictionary(h => h.Key, h => h.Value.ToString(), StringComparer.OrdinalIgnoreCase);
        Requests.Enqueue((context.Request.Path.Value!, headers, body.ToArray()));
        await OnRequest(context);
        if (context.Request.ContentType != "application/grpc") return;
        context.Response.ContentType = "application/grpc";
        context.Response.AppendTrailer("grpc-status", "0");
        // One empty, uncompressed message.
        await context.Response.Body.WriteAsync(new byte[5], context.RequestAborted);
    }
}
