using System.Net.WebSockets;
using Cavra.Actors.ApiHost.Hosting;
using Cavra.Actors.ApiHost.Hosting.Health;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.Application.Accounts;
using Cavra.Actors.Application.Clock;
using Cavra.Actors.Application.Operations;
using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Wire;
using Microsoft.AspNetCore.Authorization;

namespace Cavra.Actors.ApiHost.Endpoints.Executions.Events;

/// <summary>
/// Handles the WebSocket endpoint <c>/ws/executions/{id}</c>. Any request from an allowed origin is upgraded, and later errors are reported
/// as close codes (docs/reference/http-api.md).
/// </summary>
internal sealed class EventSockets(
    TokenValidator tokens,
    IAuthorizationService authorization,
    EdgeAudit audit,
    AccountLimits accounts,
    ISessionReader reader,
    SessionFeeds feeds,
    ApiSettings settings,
    ProcessMetrics metrics,
    TimeProvider time,
    WallClock wall,
    IHostApplicationLifetime lifetime
)
{
    private static readonly TimeSpan Ping = TimeSpan.FromSeconds(15);

    // The timeout is generous because a stalled client may recover, and it holds only one batch of events in memory.
    private static readonly TimeSpan PongBound = TimeSpan.FromSeconds(60);

    /// <summary>Accepts the WebSocket and streams the session's events until the connection closes.</summary>
    public async Task Handle(HttpContext context)
    {
        if (!context.WebSockets.IsWebSocketRequest)
        {
            await ProblemAnswer.Invalid(context, "Upgrade",
                "This endpoint requires a WebSocket connection. Any proxy must forward the Upgrade and Connection headers.");
            return;
        }

        if (!SocketToken.IsAllowedOrigin(context.Request, settings))
        {
            await ProblemAnswer.Write(context, ApiError.OriginNotAllowed,
                "WebSocket connections are allowed only from this server's own origin and configured origins.");
            return;
        }

        var protocols = context.WebSockets.WebSocketRequestedProtocols;
        using var socket = await context.WebSockets.AcceptWebSocketAsync(new WebSocketAcceptContext
        {
            SubProtocol = protocols.Contains(SocketToken.Protocol) ? SocketToken.Protocol : null,
            KeepAliveInterval = Ping,
            KeepAliveTimeout = PongBound,
        });
        metrics.EventSocket(1);
        try
        {
            var opened = time.GetUtcNow();
            var session = new EventSocket(socket, wall.Time, sent =>
            {
                // Exclude events stored before the socket opened from the delivery latency metric.
                if (sent.At >= opened) metrics.Delivered(sent.Kind, time.GetUtcNow() - sent.At);
            });
            var end = await Open(context, session);
            if (end.Drop is { } reason) metrics.Dropped(reason);
            await session.Close(end.Code, end.Reason);
        }
        finally
        {
            metrics.EventSocket(-1);
        }
    }

    private async Task<SocketEnd> Open(HttpContext context, EventSocket socket)
    {
        var (caller, fault) = await tokens.ValidateAsync(SocketToken.Of(context), context.RequestAborted);
        if (fault?.Account is { } account)
            await audit.Forbidden(context, account, fault.Code);
        if (caller is null || !(await authorization.AuthorizeAsync(caller.ToPrincipal(), AccessPolicies.Read)).Succeeded)
            return SocketEnd.Unauthorized;
        if (!caller.Budget.TryTake(out _))
            return SocketEnd.TryLater;
        if (
            !long.TryParse(context.Request.RouteValues["id"] as string, NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            || number < 1
        )
            return SocketEnd.NotFound;
        if (!SocketToken.TryResume(context.Request, out var since))
            return SocketEnd.BadResume;
        try
        {
            var head = await reader.Head(caller.Actor.Tenant, new SessionId(number), context.RequestAborted);
            if (head is null) return SocketEnd.NotFound;
            if (accounts.Scope(caller.Actor, null, head.Environment) is { } outside)
            {
                await audit.Forbidden(context, caller.Actor, outside.Code, outside.Detail);
                return SocketEnd.OutOfScope;
            }

            if (since > head.LastEventSeq) return SocketEnd.BadResume;
            if (head.Ended && since == head.LastEventSeq) return SocketEnd.Done;
            await using var lease = await feeds.Join(head);
            using var watch = tokens.Watch(caller);
            var cursor = new EventCursor(lease.Feed, reader, time, since);
            return await socket.Relay(lease.Feed, cursor, caller.Expires, watch.Refused, lifetime.ApplicationStopping);
        }
        catch (Exception e) when (Outage.Is(e))
        {
            return SocketEnd.TryLater;
        }
    }
}

/// <summary>The close code and reason for an event WebSocket.</summary>
/// <param name="Drop">The metric label for why the server closed the socket early, or null if it did not.</param>
internal sealed record SocketEnd(int Code, string Reason, string? Drop = null)
{
    public static readonly SocketEnd Done = new((int)WebSocketCloseStatus.NormalClosure, "the run has finished");
    public static readonly SocketEnd Stopping = new((int)WebSocketCloseStatus.EndpointUnavailable, "the server is shutting down", "stopping");
    public static readonly SocketEnd TooBig = new((int)WebSocketCloseStatus.MessageTooBig, "messages must not exceed 4 KiB", "too_big");
    public static readonly SocketEnd TryLater = new(1013, "try again later", "unavailable");
    public static readonly SocketEnd TooSlow = new(1013, "client too slow; resume from the last event", "too_slow");
    public static readonly SocketEnd BadResume = new(4400, "last_event_id is not an event of this run", "bad_resume");
    public static readonly SocketEnd Unauthorized = new(4401, "missing or invalid token", "unauthorized");
    public static readonly SocketEnd OutOfScope = new(4403, "the service account has no access to the run's environment", "forbidden");
    public static readonly SocketEnd NotFound = new(4404, "run not found", "not_found");

    /// <summary>The client closed the socket or disconnected, so there is no close reason to report.</summary>
    public static readonly SocketEnd Gone = new(0, "");

    /// <summary>All close reasons that the server can send to clients.</summary>
    public static readonly ImmutableArray<SocketEnd> Told =
        [Done, Stopping, TooBig, TryLater, TooSlow, BadResume, Unauthorized, OutOfScope, NotFound];
}
