using System.ComponentModel;
using System.Net.WebSockets;
using Cavra.Actors.ApiHost.Hosting;
using Cavra.Actors.ApiHost.Hosting.Health;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.Requests;
using Cavra.Actors.Application.Accounts;
using Cavra.Actors.Application.Clock;
using Cavra.Actors.Application.Operations;
using Cavra.Actors.Application.Teams;
using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Wire;
using Microsoft.AspNetCore.Authorization;

namespace Cavra.Actors.ApiHost.Endpoints.Executions.Events;

/// <summary>
/// Handles the WebSocket endpoint <c>/ws/executions/{id}</c>. Any request from an allowed origin is upgraded, and later errors are reported
/// as close codes (docs/reference/http-api.md).
/// </summary>
internal sealed class EventSocketHandler(
    TokenValidator tokenValidator,
    IAuthorizationService authorization,
    DeniedRequestAuditor audit,
    ServiceAccountAuthorizer accountLimits,
    RunAuthorizer access,
    RunPrivacy privacy,
    ISessionReader reader,
    SessionFeedService feeds,
    ApiSettings settings,
    ApiServerMetrics metrics,
    TimeProvider time,
    WallClock wallClock,
    IHostApplicationLifetime lifetime
)
{
    private static readonly TimeSpan KeepAliveInterval = TimeSpan.FromSeconds(15);

    // The timeout is generous because a stalled client may recover, and it holds only one batch of events in memory.
    private static readonly TimeSpan KeepAliveTimeout = TimeSpan.FromSeconds(60);

    public void Map(IEndpointRouteBuilder routes) => routes.MapGet("/ws/executions/{id}", StreamSessionEventsAsync)
        .WithSummary("Stream a run's events over WebSocket")
        .WithMetadata(new DeferredAuthenticationMetadata())
        .WithStatus(StatusCodes.Status101SwitchingProtocols)
        .ProducesErrors(ApiError.OriginNotAllowed)
        .WithQuery<EventSocketQuery>(isChecked: false);

    /// <summary>Accepts the WebSocket and streams the session's events until the connection closes.</summary>
    private async Task StreamSessionEventsAsync(HttpContext context)
    {
        if (!context.WebSockets.IsWebSocketRequest)
        {
            await ProblemResponseWriter.WriteValidationErrorAsync(context, "Upgrade",
                "This endpoint requires a WebSocket connection. Any proxy must forward the Upgrade and Connection headers.");
            return;
        }

        if (!SocketHandshakeParser.IsAllowedOrigin(context.Request, settings))
        {
            await ProblemResponseWriter.WriteAsync(context, ApiError.OriginNotAllowed,
                "WebSocket connections are allowed only from this server's own origin and configured origins.");
            return;
        }

        var protocols = context.WebSockets.WebSocketRequestedProtocols;
        using var socket = await context.WebSockets.AcceptWebSocketAsync(new WebSocketAcceptContext
        {
            SubProtocol = protocols.Contains(SocketHandshakeParser.SubProtocol) ? SocketHandshakeParser.SubProtocol : null,
            KeepAliveInterval = KeepAliveInterval,
            KeepAliveTimeout = KeepAliveTimeout,
        });
        metrics.AdjustEventSocketCount(1);
        try
        {
            var openedAt = time.GetUtcNow();
            var connection = new EventSocketConnection(socket, wallClock.Time, sentEvent =>
            {
                // Exclude events stored before the socket opened from the delivery latency metric.
                if (sentEvent.At >= openedAt) metrics.RecordEventDelivery(sentEvent.Kind, time.GetUtcNow() - sentEvent.At);
            });
            var closeReason = await AuthorizeAndRelayEventsAsync(context, connection);
            if (closeReason.DropLabel is { } reason) metrics.RecordSocketDrop(reason);
            await connection.CloseAsync(closeReason.Code, closeReason.Reason);
        }
        finally
        {
            metrics.AdjustEventSocketCount(-1);
        }
    }

    private async Task<EventSocketCloseReason> AuthorizeAndRelayEventsAsync(HttpContext context, EventSocketConnection connection)
    {
        var (caller, fault) = await tokenValidator.ValidateAsync(SocketHandshakeParser.ReadBearerToken(context), context.RequestAborted);
        if (fault?.Account is { } account)
            await audit.RecordForbiddenAsync(context, account, fault.Code);
        if (caller is null || !(await authorization.AuthorizeAsync(caller.ToPrincipal(), AccessPolicies.Read)).Succeeded)
            return EventSocketCloseReason.Unauthorized;
        if (!caller.RateLimiter.TryAcquire(out _))
            return EventSocketCloseReason.TryAgainLater;
        if (RequestSessionResolver.ParseId(context) is not { } sessionId)
            return EventSocketCloseReason.NotFound;
        if (!SocketHandshakeParser.TryReadLastEventId(context.Request, out var lastEventId))
            return EventSocketCloseReason.InvalidResumePosition;
        try
        {
            var head = await reader.GetSessionHeadAsync(caller.Actor.Tenant, sessionId, context.RequestAborted);
            if (head is null || !await access.CanViewAsync(caller.Actor, head.SessionId, context.RequestAborted))
                return EventSocketCloseReason.NotFound;
            if (accountLimits.CheckScope(caller.Actor, null, head.Environment) is { } refusal)
            {
                await audit.RecordForbiddenAsync(context, caller.Actor, refusal.Code, refusal.Detail);
                return EventSocketCloseReason.OutOfScope;
            }

            if (lastEventId > head.LastEventSeq) return EventSocketCloseReason.InvalidResumePosition;
            if (head.Ended && lastEventId == head.LastEventSeq) return EventSocketCloseReason.SessionFinished;
            await using var lease = await feeds.AcquireFeedAsync(head);
            using var tokenWatch = tokenValidator.WatchToken(caller);
            var cursor = new SessionEventCursor(lease.Feed, reader, time, lastEventId);
            using var rejected = CancellationTokenSource.CreateLinkedTokenSource(tokenWatch.Rejected);
            var filter = new PrivateEventFilter(privacy, caller.Actor, head.SessionId, time);
            var relay = connection.RelayEventsAsync(lease.Feed, cursor, filter, caller.TokenExpiresAt, rejected.Token, lifetime.ApplicationStopping);
            if (await IsAccessLostAsync(relay, caller.Actor, head.SessionId)) await rejected.CancelAsync();
            return await relay;
        }
        catch (Exception e) when (TransientErrorDetector.IsTransient(e))
        {
            return EventSocketCloseReason.TryAgainLater;
        }
    }

    // Waits until the relay ends or the run becomes hidden from the caller.
    private async Task<bool> IsAccessLostAsync(Task relay, Actor actor, SessionId run)
    {
        while (true)
        {
            await relay.WaitAsync(KeepAliveInterval, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (relay.IsCompleted) return false;
            try
            {
                if (!await access.CanViewAsync(actor, run, CancellationToken.None)) return true;
            }
            catch (Exception e) when (TransientErrorDetector.IsTransient(e))
            {
                // No events are stored while the database is unavailable, so the next check is early enough.
            }
        }
    }
}

internal sealed record EventSocketQuery : IApiRequest
{
    [Description("Resume after this event ID")]
    public long? LastEventId { get; init; }
}

/// <summary>The close code and reason for an event WebSocket.</summary>
/// <param name="DropLabel">The metric label for why the server closed the socket early, or null if it did not.</param>
internal sealed record EventSocketCloseReason(int Code, string Reason, string? DropLabel = null)
{
    public static readonly EventSocketCloseReason SessionFinished = new((int)WebSocketCloseStatus.NormalClosure, "the run has finished");
    public static readonly EventSocketCloseReason ServerStopping = new(
        (int)WebSocketCloseStatus.EndpointUnavailable, "the server is shutting down", "stopping");
    public static readonly EventSocketCloseReason MessageTooBig = new(
        (int)WebSocketCloseStatus.MessageTooBig, "messages must not exceed 4 KiB", "too_big");
    public static readonly EventSocketCloseReason TryAgainLater = new(1013, "try again later", "unavailable");
    public static readonly EventSocketCloseReason ClientTooSlow = new(1013, "client too slow; resume from the last event", "too_slow");
    public static readonly EventSocketCloseReason InvalidResumePosition = new(4400, "last_event_id is not an event of this run", "bad_resume");
    public static readonly EventSocketCloseReason Unauthorized = new(4401, "missing or invalid token", "unauthorized");
    public static readonly EventSocketCloseReason OutOfScope = new(4403, "the service account has no access to the run's environment", "forbidden");
    public static readonly EventSocketCloseReason NotFound = new(4404, "run not found", "not_found");

    /// <summary>The client closed the socket or disconnected, so there is no close reason to report.</summary>
    public static readonly EventSocketCloseReason ClientDisconnected = new(0, "");

    /// <summary>All close reasons that the server can send to clients.</summary>
    public static readonly ImmutableArray<EventSocketCloseReason> SentToClients =
        [SessionFinished, ServerStopping, MessageTooBig, TryAgainLater, ClientTooSlow, InvalidResumePosition, Unauthorized, OutOfScope, NotFound];
}
