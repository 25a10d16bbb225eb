using System.Collections.Concurrent;
using System.Net;
using System.Net.WebSockets;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.Testing.Receivers;

/// <summary>Stands in for Slack's Web API and Socket Mode. Slack's own clients pass it in <c>SlackAppTests</c>.</summary>
public sealed class SlackStandIn(WebApplication app) : IAsyncDisposable
{
    public const string BotToken = "xoxb-made-up";
    public const string AppToken = "xapp-made-up";

    private static readonly Poller Poller = new(TimeSpan.FromMinutes(2), TimeSpan.FromMilliseconds(20));

    private readonly ConcurrentDictionary<string, JsonNode> _acknowledgments = new();
    private readonly ConcurrentDictionary<string, WebSocket> _sockets = new();
    private int _lastId;

    public string Target => new Uri(app.Urls.First()).Authority;

    public string ApiUrl => $"http://{Target}/api/";

    /// <summary>The calls that succeeded, with their arguments, <c>method</c> and <c>ts</c>.</summary>
    public ConcurrentQueue<JsonObject> Calls { get; } = new();

    /// <summary>The HTTP status of every call, if it is not 200.</summary>
    public int? Outage { get; set; }

    public int RefusedCalls { get; private set; }

    /// <summary>The client's port in the latest Socket Mode connection.</summary>
    public int ClientPort { get; private set; }

    public static async Task<SlackStandIn> StartAsync()
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0));
        var app = builder.Build();
        var slack = new SlackStandIn(app);
        app.UseWebSockets();
        app.Run(context => context.WebSockets.IsWebSocketRequest ? slack.ListenAsync(context) : slack.AnswerAsync(context));
        await app.StartAsync();
        return slack;
    }

    public static string? FindButtonValue(JsonObject message, string action = "approve") => message["blocks"]!.AsArray()
        .Where(block => $"{block!["type"]}" == "actions").SelectMany(block => block!["elements"]!.AsArray())
        .FirstOrDefault(button => $"{button!["action_id"]}" == action)?["value"]?.ToString();

    public async ValueTask DisposeAsync()
    {
        foreach (var socket in _sockets.Values) socket.Abort();
        await app.DisposeAsync();
    }

    /// <summary>Each Slack channel has an app of its own, so tests can share the stand-in.</summary>
    public object CreateChannelRequest(string channel, bool hasDetails = true, params string[] teams) => new
    {
        url = ApiUrl,
        token = BotToken,
        app_token = $"{AppToken}-{channel}",
        teams,
        settings = new { channel, details = hasDetails ? "true" : "false" },
    };

    public List<JsonObject> ListCalls(string channel, string method) =>
        [.. Calls.Where(call => $"{call["channel"]}" == channel && $"{call["method"]}" == method)];

    public async Task<JsonObject> WaitForCallAsync(string channel, string method, string text)
    {
        await Poller.UntilAsync(() => Find() is not null, $"{method} with: {text}");
        return Find()!;

        JsonObject? Find() => ListCalls(channel, method).Find(call => call.ToJsonString().Contains(text, StringComparison.Ordinal));
    }

    public async Task<string> SendCommandAsync(string channel, string user, string line)
    {
        var payload = new { command = line.Split(' ')[0], text = line.Split(' ', 2)[1], team_id = "T1", user_id = user, channel_id = channel };
        return $"{(await SendAsync(channel, "slash_commands", payload))["payload"]?["text"]}";
    }

    /// <summary>Returns when the click is acknowledged.</summary>
    public Task ClickAsync(JsonObject message, string user, string action = "approve", string? value = null) =>
        SendAsync($"{message["channel"]}", "interactive", new
        {
            type = "block_actions",
            team = new { id = "T1" },
            user = new { id = user, team_id = "T1" },
            container = new { type = "message", channel_id = $"{message["channel"]}", message_ts = $"{message["ts"]}" },
            actions = new[] { new { type = "button", action_id = action, value = value ?? FindButtonValue(message, action), action_ts = NextId() } },
        });

    public async Task RequestReconnectAsync(string channel)
    {
        await Poller.UntilAsync(() => _sockets.ContainsKey(channel));
        if (_sockets.TryRemove(channel, out var socket)) await WriteAsync(socket, new { type = "disconnect", reason = "refresh_requested" });
    }

    /// <summary>Asks for a new connection, and returns when the old one has acknowledged another envelope.</summary>
    public async Task RequestReconnectWithOverlapAsync(string channel)
    {
        await Poller.UntilAsync(() => _sockets.ContainsKey(channel));
        var socket = _sockets[channel];
        await RequestReconnectAsync(channel);
        var id = NextId();
        await WriteAsync(socket, new { type = "events_api", envelope_id = id, payload = new { } });
        await Poller.UntilAsync(() => _acknowledgments.ContainsKey(id));
    }

    private static Task WriteAsync(WebSocket socket, object message) =>
        socket.SendAsync(JsonSerializer.SerializeToUtf8Bytes(message), WebSocketMessageType.Text, true, CancellationToken.None);

    private string NextId() => $"{Interlocked.Increment(ref _lastId)}.000100";

    private async Task<JsonNode> SendAsync(string channel, string type, object payload)
    {
        var id = NextId();
        await Poller.UntilAsync(() => _sockets.GetValueOrDefault(channel) is { State: WebSocketState.Open });
        await WriteAsync(_sockets[channel], new { type, envelope_id = id, accepts_response_payload = type == "slash_commands", payload });
        await Poller.UntilAsync(() => _acknowledgments.ContainsKey(id));
        return _acknowledgments[id];
    }

    private async Task ListenAsync(HttpContext context)
    {
        using var socket = await context.WebSockets.AcceptWebSocketAsync();
        ClientPort = context.Connection.RemotePort;
        await WriteAsync(socket, new { type = "hello", num_connections = 1 });
        _sockets[context.Request.Query["ticket"].ToString()] = socket;
        var buffer = new byte[65_536];
        while (await socket.ReceiveAsync(buffer, context.RequestAborted) is { MessageType: WebSocketMessageType.Text } received)
        {
            var acknowledgment = JsonNode.Parse(buffer.AsSpan(0, received.Count))!;
            _acknowledgments[$"{acknowledgment["envelope_id"]}"] = acknowledgment;
        }
    }

    private async Task AnswerAsync(HttpContext context)
    {
        if (Outage is { } status)
        {
            RefusedCalls++;
            context.Response.StatusCode = status;
            context.Response.Headers.RetryAfter = "1";
            return;
        }

        var call = new JsonObject { ["method"] = context.Request.Path.Value!["/api/".Length..] };
        foreach (var (name, value) in await context.Request.ReadFormAsync()) call[name] = name == "blocks" ? JsonNode.Parse($"{value}") : $"{value}";
        await context.Response.WriteAsJsonAsync(Answer(call, context.Request.Headers.Authorization.ToString()["Bearer ".Length..]));
    }

    private object Answer(JsonObject call, string token)
    {
        var method = $"{call["method"]}";
        if (method == "apps.connections.open" && token.StartsWith(AppToken, StringComparison.Ordinal))
            return new { ok = true, url = $"ws://{Target}/link/?ticket={token[(AppToken.Length + 1)..]}" };
        if (token != BotToken) return new { ok = false, error = "invalid_auth" };
        if (method == "users.lookupByEmail") return new { ok = true, user = new { id = "UMAIL" } };
        if (method is not ("chat.postMessage" or "chat.update" or "chat.postEphemeral")) return new { ok = false, error = "unknown_method" };
        if (method == "chat.update" && !ListCalls($"{call["channel"]}", "chat.postMessage").Exists(posted => $"{posted["ts"]}" == $"{call["ts"]}"))
            return new { ok = false, error = "message_not_found" };
        var content = JsonSerializer.Serialize(new { text = call["text"], blocks = call["blocks"] ?? new JsonArray() });
        if (SlackPayloadValidator.Validate(content, new Dictionary<string, string> { ["Content-Type"] = "application/json" }) is not null)
            return new { ok = false, error = "invalid_blocks" };
        call["ts"] ??= NextId();
        Calls.Enqueue(call);
        return new { ok = true, channel = call["channel"], ts = call["ts"] };
    }
}
