using System.Collections.Concurrent;
using System.Net.WebSockets;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Cavra.Actors.Client.Tests;

/// <summary>A loopback server that gives the listed responses in order, repeating the last, and a client for it that never sleeps.</summary>
internal sealed class ScriptedServer : IAsyncDisposable
{
    private readonly WebApplication _app;

    private ScriptedServer(WebApplication app) => _app = app;

    public ConcurrentQueue<(string Line, Dictionary<string, string> Headers, string Body)> Requests { get; } = [];

    public CavraClient Client { get; private set; } = null!;

    public static async Task<ScriptedServer> StartAsync(params RequestDelegate[] responses)
    {
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore().UseUrls("http://127.0.0.1:0");
        var server = new ScriptedServer(builder.Build());
        server._app.UseWebSockets().Run(async context =>
        {
            using var reader = new StreamReader(context.Request.Body);
            server.Requests.Enqueue((
                $"{context.Request.Method} {context.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget}",
                context.Request.Headers.ToDictionary(header => header.Key, header => header.Value.ToString(), StringComparer.OrdinalIgnoreCase),
                context.WebSockets.IsWebSocketRequest ? "" : await reader.ReadToEndAsync()));
            await responses[Math.Min(server.Requests.Count, responses.Length) - 1](context);
        });
        await server._app.StartAsync();
        server.Client = new CavraClient(new ImmediateTransport(new Uri(server._app.Urls.Single())));
        return server;
    }

    public static RequestDelegate Respond(string body, int status = 200) => context =>
    {
        context.Response.StatusCode = status;
        return context.Response.WriteAsync(body);
    };

    /// <summary>Sends the events over a WebSocket and closes it. An ID of 9 is the event that ends the run.</summary>
    public static RequestDelegate SendEvents(int closeCode, params int[] ids) => async context =>
    {
        using var socket = await context.WebSockets.AcceptWebSocketAsync();
        foreach (var id in ids)
        {
            var json = $$"""{"event":"{{(id == 9 ? "session.completed" : "execution.step.output")}}","event_id":{{id}}}""";
            await socket.SendAsync(Encoding.UTF8.GetBytes(json), WebSocketMessageType.Text, endOfMessage: true, CancellationToken.None);
        }

        await socket.CloseAsync((WebSocketCloseStatus)closeCode, "closed", CancellationToken.None);
    };

    public async ValueTask DisposeAsync()
    {
        Client.Dispose();
        await _app.DisposeAsync();
    }

    private sealed class ImmediateTransport(Uri server) : ApiTransport(server, "secret")
    {
        protected internal override Task DelayAsync(TimeSpan delay, CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
