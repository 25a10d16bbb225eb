using System.ComponentModel;
using Cavra.Actors.ApiHost.Endpoints.Accounts;
using Cavra.Actors.ApiHost.Endpoints.Executions.Events;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.Requests;
using Cavra.Actors.Application.Teams;
using Cavra.Actors.Identity;
using Cavra.Actors.Wire;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Http.Features;

namespace Cavra.Actors.ApiHost.Endpoints.Changes;

/// <summary>Handles <c>GET /api/v1/events</c>, which streams the tenant's changes as server-sent events.</summary>
internal sealed class ChangeStreamEndpoints(
    ChangeNotificationService notifications, TokenValidator tokenValidator, IAuthorizationService authorization,
    EnvironmentAuthorizer environmentAuthorizer, RunAuthorizer access, TimeProvider time,
    IHostApplicationLifetime lifetime)
{
    public const string MediaType = "text/event-stream";

    /// <summary>The maximum number of streams that one subject can have open on each server.</summary>
    public const int MaxStreamsPerSubject = 100;

    private readonly Dictionary<(TenantId, string), int> _openStreamCounts = [];

    public void Map(IEndpointRouteBuilder routes) => routes.MapGet("/api/v1/events", StreamChangesAsync)
        .WithSummary("Stream the tenant's changes as server-sent events. Each event identifies the objects that a client needs to reload")
        .ProducesContent(MediaType)
        .RequireAuthorization(AccessPolicies.Read)
        .WithQuery<ChangeStreamQuery>();

    private async Task StreamChangesAsync(HttpContext context)
    {
        var caller = AuthenticatedCaller.FromContext(context);
        if (!SocketHandshakeParser.TryReadLastEventId(context.Request, out var since)
            || since > time.GetUtcNow().AddMinutes(1).ToUnixTimeMilliseconds())
        {
            await ProblemResponseWriter.WriteValidationErrorAsync(context, "last_event_id", "must be the ID of an event from this stream");
            return;
        }

        var subject = (caller.Actor.Tenant, caller.Actor.Subject);
        if (!TryAcquireStreamSlot(subject))
        {
            await ProblemResponseWriter.WriteAsync(context, ApiError.RateLimited,
                $"You have reached the limit of {MaxStreamsPerSubject} open event streams on this server.");
            return;
        }

        try
        {
            using var lease = await notifications.SubscribeAsync(caller.Actor.Tenant);
            using var tokenWatch = tokenValidator.WatchToken(caller);
            using var linkedCts = CancellationTokenSource.CreateLinkedTokenSource(
                context.RequestAborted, lifetime.ApplicationStopping, tokenWatch.Rejected);
            // Read missed changes before the response starts, so that a database outage can still return 503.
            var isResumed = since > 0 && await lease.TryReplayChangesAsync(DateTimeOffset.FromUnixTimeMilliseconds(since), linkedCts.Token);
            ConfigureStreamingResponse(context);
            var writer = new ChangeStreamWriter(context, tokenValidator, authorization, environmentAuthorizer, access, time);
            await writer.WriteEventsAsync(lease.Pending, caller.TokenExpiresAt, isReset: !isResumed, linkedCts.Token);
        }
        catch (OperationCanceledException) when (context.Response.HasStarted)
        {
            // The client disconnected, its token was revoked, or the server is stopping. Ending the response is the only signal needed.
        }
        finally
        {
            ReleaseStreamSlot(subject);
        }
    }

    private static void ConfigureStreamingResponse(HttpContext context)
    {
        context.Features.Get<IHttpResponseBodyFeature>()?.DisableBuffering();
        context.Response.ContentType = MediaType;
        context.Response.Headers.CacheControl = "no-store";
        // Without this header, nginx holds events back until its buffer is full.
        context.Response.Headers["X-Accel-Buffering"] = "no";
    }

    private bool TryAcquireStreamSlot((TenantId, string) subject)
    {
        lock (_openStreamCounts)
        {
            var openCount = _openStreamCounts.GetValueOrDefault(subject);
            if (openCount >= MaxStreamsPerSubject) return false;
            _openStreamCounts[subject] = openCount + 1;
            return true;
        }
    }

    private void ReleaseStreamSlot((TenantId, string) subject)
    {
        lock (_openStreamCounts)
        {
            if (--_openStreamCounts[subject] == 0) _openStreamCounts.Remove(subject);
        }
    }
}

internal sealed record ChangeStreamQuery : IApiRequest
{
    [Description("Resume after this event ID, for clients that cannot send the Last-Event-ID header")]
    public long? LastEventId { get; init; }
}
