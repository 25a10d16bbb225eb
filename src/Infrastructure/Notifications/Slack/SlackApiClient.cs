using System.Net.WebSockets;
using System.Text.Json.Nodes;
using Cavra.Actors.Notifications.Sending;
using Cavra.Actors.Notifications.Settings;

namespace Cavra.Actors.Notifications.Slack;

/// <summary>Calls Slack's Web API, which reports most errors in the body of a 200 response.</summary>
public sealed class SlackApiClient(HttpClient http, TimeSpan timeout)
{
    private const int MaxResponseBytes = 1 << 20;

    public Task<SlackReply> PostMessageAsync(NotificationProviderSettings app, JsonObject message, CancellationToken cancellationToken)
    {
        message["channel"] ??= app.SlackChannel;
        // Slack would otherwise fetch the URLs in commands and diffs.
        message["unfurl_links"] = false;
        message["unfurl_media"] = false;
        return CallAsync(app, "chat.postMessage", message, cancellationToken);
    }

    /// <summary>Sends the arguments as a form, which every method accepts.</summary>
    public async Task<SlackReply> CallAsync(
        NotificationProviderSettings app, string method, JsonObject arguments, CancellationToken cancellationToken)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, app.BuildChildUrl(method));
        request.Headers.Authorization = new("Bearer", app.Token);
        request.Content = new FormUrlEncodedContent(arguments.Select(field => KeyValuePair.Create(field.Key, Format(field.Value))));
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        deadline.CancelAfter(timeout);
        try
        {
            using var response = await http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, deadline.Token);
            var status = (int)response.StatusCode;
            if (!response.IsSuccessStatusCode)
                return new(new(false, status, $"HTTP {status}", MayRetry: status is 408 or 429 or >= 500, response.Headers.RetryAfter?.Delta));
            await response.Content.LoadIntoBufferAsync(MaxResponseBytes, deadline.Token);
            return ReadReply(JsonElement.Parse(await response.Content.ReadAsStringAsync(deadline.Token)));
        }
        catch (HttpRequestException error)
        {
            return new(NotificationClient.ToFailureOutcome(error));
        }
        catch (Exception error) when (error is JsonException or IOException or OperationCanceledException)
        {
            cancellationToken.ThrowIfCancellationRequested();
            return new(new(false, null, "no valid response from Slack", MayRetry: true));
        }

        static string Format(JsonNode? value) => value is JsonArray list ? list.ToJsonString() : $"{value}";
    }

    /// <summary>Asks for the URL of a Socket Mode connection, which tests the app token.</summary>
    public Task<SlackReply> RequestConnectionAsync(NotificationProviderSettings app, CancellationToken cancellationToken) =>
        CallAsync(app with { Token = app.SlackAppToken }, "apps.connections.open", [], cancellationToken);

    /// <summary>Opens a Socket Mode connection. Its URL is a secret, and passes the same egress guard.</summary>
    public async Task ConnectAsync(NotificationProviderSettings app, ClientWebSocket socket, CancellationToken cancellationToken)
    {
        var reply = await RequestConnectionAsync(app, cancellationToken);
        var scheme = app.Url.Scheme == Uri.UriSchemeHttp ? Uri.UriSchemeWs : Uri.UriSchemeWss;
        if (!Uri.TryCreate(reply.Body.ReadText("url"), UriKind.Absolute, out var url) || url.Scheme != scheme)
            throw new WebSocketException(reply.Outcome.Error ?? "Slack returned no valid URL");
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        deadline.CancelAfter(timeout);
        await socket.ConnectAsync(url, http, deadline.Token);
    }

    private static SlackReply ReadReply(JsonElement body)
    {
        if (body.Find("ok").ValueKind == JsonValueKind.True) return new(new(true, 200, null, MayRetry: false), body);
        var code = body.ReadText("error");
        if (code.Length is 0 or > 60 || !code.All(c => char.IsAsciiLetterLower(c) || c == '_')) code = "an error";
        var advice = code is "not_in_channel" or "channel_not_found" ? ". Check the channel's name, and invite the app to it" : "";
        var isTemporary = code is "ratelimited" or "rate_limited" or "internal_error" or "fatal_error" or "service_unavailable" or "request_timeout";
        return new(new(false, 200, $"Slack returned {code}{advice}", isTemporary));
    }
}

public sealed record SlackReply(DeliveryOutcome Outcome, JsonElement Body = default);
