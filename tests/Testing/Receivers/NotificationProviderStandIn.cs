using System.Collections.Concurrent;
using System.Net;
using System.Threading.Channels;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.Testing.Receivers;

/// <summary>A request that the notification stand-in received, with the status code of its response.</summary>
public sealed record ReceivedNotification(string Path, string Body, IReadOnlyDictionary<string, string> Headers, int Answered)
{
    /// <summary>The parsed body, or an undefined element if the body is not valid JSON.</summary>
    public JsonElement Json { get; } = ParseJsonOrDefault(Body);

    private static JsonElement ParseJsonOrDefault(string body)
    {
        try
        {
            return JsonDocument.Parse(body).RootElement;
        }
        catch (JsonException)
        {
            return default;
        }
    }
}

/// <summary>
/// Stands in for notification providers. <c>/slack</c> and <c>/room</c> validate like a Slack incoming webhook, and <c>/pagerduty</c>
/// validates like the Events API v2. <c>/splunk</c> and the other provider paths use <see cref="ProviderPayloadValidator"/>. All other paths accept
/// any request. Tests can queue custom responses.
/// </summary>
public sealed class NotificationProviderStandIn : IAsyncDisposable
{
    private const string BodyKey = "body";
    private readonly WebApplication _app;
    private readonly Channel<ReceivedNotification> _received = Channel.CreateUnbounded<ReceivedNotification>();
    private readonly ConcurrentQueue<Func<HttpContext, Task<int>>> _queuedHandlers = new();

    private NotificationProviderStandIn(WebApplication app) => _app = app;

    /// <summary>The base URL, such as <c>http://127.0.0.1:1234</c>.</summary>
    public string Address => _app.Services.GetRequiredService<IServer>().Features.Get<IServerAddressesFeature>()!.Addresses.First();

    /// <summary>The <c>host:port</c> to add to the allowed targets.</summary>
    public string Target => Address["http://".Length..];

    /// <summary>All requests received so far.</summary>
    public ConcurrentQueue<ReceivedNotification> Requests { get; } = new();

    /// <summary>Starts the stand-in on the given port, or on a free port by default.</summary>
    public static async Task<NotificationProviderStandIn> StartAsync(int port = 0)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.ConfigureKestrel(k => k.Listen(IPAddress.Loopback, port));
        var app = builder.Build();
        var receiver = new NotificationProviderStandIn(app);
        app.Run(receiver.HandleRequestAsync);
        await app.StartAsync();
        return receiver;
    }

    /// <summary>Queues a status code and headers as the response to one upcoming request.</summary>
    public NotificationProviderStandIn EnqueueResponse(int status, params (string Name, string Value)[] headers) => EnqueueHandler(context =>
    {
        foreach (var (name, value) in headers) context.Response.Headers[name] = value;
        return Task.FromResult(status);
    });

    /// <summary>Queues a status code for one upcoming request whose body contains the text. Other requests succeed meanwhile.</summary>
    public NotificationProviderStandIn EnqueueResponseFor(string text, int status) => EnqueueHandler(context =>
    {
        if (((string)context.Items[BodyKey]!).Contains(text, StringComparison.Ordinal)) return Task.FromResult(status);
        EnqueueResponseFor(text, status);
        return Task.FromResult(200);
    });

    /// <summary>Queues a handler for one upcoming request. The handler returns the status code.</summary>
    public NotificationProviderStandIn EnqueueHandler(Func<HttpContext, Task<int>> handler)
    {
        _queuedHandlers.Enqueue(handler);
        return this;
    }

    /// <summary>Waits for the next request. The default timeout is 30 seconds.</summary>
    public async Task<ReceivedNotification> WaitForRequestAsync(TimeSpan? timeout = null)
    {
        using var timeoutSource = new CancellationTokenSource(timeout ?? TimeSpan.FromSeconds(30));
        return await _received.Reader.ReadAsync(timeoutSource.Token);
    }

    /// <summary>Waits for the next request that matches the predicate, and discards earlier requests.</summary>
    public async Task<ReceivedNotification> WaitForRequestAsync(Func<ReceivedNotification, bool> predicate)
    {
        while (true)
        {
            if (await WaitForRequestAsync() is var notification && predicate(notification)) return notification;
        }
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await _app.StopAsync(new CancellationToken(canceled: true));
        await _app.DisposeAsync();
    }

    private async Task HandleRequestAsync(HttpContext context)
    {
        using var reader = new StreamReader(context.Request.Body, Encoding.UTF8);
        var body = await reader.ReadToEndAsync();
        var headers = context.Request.Headers.ToDictionary(h => h.Key, h => h.Value.ToString(), StringComparer.OrdinalIgnoreCase);
        var path = context.Request.Path.Value ?? "/";
        string? problem = null;
        var status = 200;
        if (_queuedHandlers.TryDequeue(out var handler))
        {
            context.Items[BodyKey] = body;
            status = await handler(context);
        }
        else if (path is "/slack" or "/room")
        {
            problem = SlackPayloadValidator.Validate(body, headers);
            status = problem is null ? 200 : 400;
        }
        else if (path.StartsWith("/pagerduty", StringComparison.Ordinal))
        {
            problem = PagerDutyEventValidator.Validate(body, headers);
            status = problem is null ? 202 : 400;
        }

        else if (ProviderPayloadValidator.Validate(path, body, headers) is { } error)
        {
            (problem, status) = (error, 400);
        }

        var notification = new ReceivedNotification(path, problem is null ? body : $"{body}\n{problem}", headers, status);
        Requests.Enqueue(notification);
        _received.Writer.TryWrite(notification);
        context.Response.StatusCode = status;
        await context.Response.WriteAsync(problem ?? "ok");
    }
}
