using Cavra.Actors.WorkerAgent.Kubernetes.Api;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Cavra.Actors.WorkerAgent.Kubernetes.Proxy;

/// <summary>Passes the API server's responses on to the step.</summary>
internal static class KubernetesResponseWriter
{
    private const int BufferBytes = 64 * 1024;

    private static readonly string[] ForwardedHeaders =
    [
        "Content-Type", "Content-Encoding", "Warning", "Retry-After", "Audit-Id", "ETag", "Cache-Control", "Vary", "Upgrade", "Sec-WebSocket-Accept",
        "Sec-WebSocket-Protocol", "X-Stream-Protocol-Version",
    ];

    internal static async Task WriteAsync(HttpContext context, KubernetesResponse response)
    {
        context.Response.StatusCode = response.StatusCode;
        foreach (var (name, value) in response.Headers)
            AddHeader(context, name, value);
        if (response.Body.IsEmpty)
            return;
        context.Response.ContentType = response.ContentType;
        context.Response.ContentLength = response.Body.Length;
        await context.Response.Body.WriteAsync(response.Body, context.RequestAborted);
    }

    /// <summary>Copies a response through a fixed buffer as it arrives. After a protocol upgrade, copies in both directions.</summary>
    /// <param name="filterEvent">Transforms each line of a JSON watch. If null, the body is copied unchanged.</param>
    internal static async Task RelayAsync(
        HttpContext context, HttpResponseMessage response, Func<string, string>? filterEvent, CancellationToken cancellationToken)
    {
        context.Response.StatusCode = (int)response.StatusCode;
        foreach (var name in ForwardedHeaders)
        {
            if (!response.Headers.NonValidated.TryGetValues(name, out var values)
                && !response.Content.Headers.NonValidated.TryGetValues(name, out values))
                continue;
            foreach (var value in values)
                AddHeader(context, name, value);
        }

        await using var upstream = await response.Content.ReadAsStreamAsync(cancellationToken);
        if (response.StatusCode == System.Net.HttpStatusCode.SwitchingProtocols)
        {
            await TunnelAsync(await context.Features.GetRequiredFeature<IHttpUpgradeFeature>().UpgradeAsync(), upstream, cancellationToken);
            return;
        }

        // The client of a watch waits for the headers, and the first event may be minutes away.
        await context.Response.Body.FlushAsync(cancellationToken);
        if (filterEvent is null)
        {
            await upstream.CopyToAsync(context.Response.Body, BufferBytes, cancellationToken);
            return;
        }

        using var events = new StreamReader(upstream);
        while (await events.ReadLineAsync(cancellationToken) is { } line)
            await context.Response.WriteAsync(filterEvent(line) + "\n", cancellationToken);
    }

    /// <summary>Answers a watch without sending any event, until the client disconnects or the step ends.</summary>
    internal static async Task HoldWatchAsync(HttpContext context, CancellationToken cancellationToken)
    {
        context.Response.ContentType = DryRunEnforcer.JsonType;
        await context.Response.Body.FlushAsync(cancellationToken);
        await Task.Delay(Timeout.Infinite, cancellationToken);
    }

    private static async Task TunnelAsync(Stream client, Stream upstream, CancellationToken cancellationToken)
    {
        using var closed = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var sending = CopyUntilClosedAsync(client, upstream, closed.Token);
        // The API server closes first, after the command's last output. If the client exits instead, the caller's token is canceled.
        await CopyUntilClosedAsync(upstream, client, closed.Token);
        await closed.CancelAsync();
        await sending;
    }

    private static async Task CopyUntilClosedAsync(Stream source, Stream destination, CancellationToken cancellationToken)
    {
        try
        {
            await source.CopyToAsync(destination, BufferBytes, cancellationToken);
        }
        catch (Exception error) when (error is IOException or OperationCanceledException)
        {
            // One side closed the connection. The protocol inside the tunnel tells the client whether it ended early.
        }
    }

    // Kestrel rejects header values that are not printable ASCII, and a webhook's warning can contain any text.
    private static void AddHeader(HttpContext context, string name, string value) =>
        context.Response.Headers.Append(name, string.Concat(value.Select(character => character is >= ' ' and <= '~' ? character : '?')));
}
