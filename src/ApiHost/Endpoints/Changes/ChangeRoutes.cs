using Cavra.Actors.ApiHost.Endpoints.Accounts;
using Cavra.Actors.ApiHost.Endpoints.Executions.Events;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.OpenApi;
using Cavra.Actors.Identity;
using Cavra.Actors.Wire;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Http.Features;

namespace Cavra.Actors.ApiHost.Endpoints.Changes;

/// <summary>Handles <c>GET /api/v1/events</c>, which streams the tenant's changes as server-sent events.</summary>
internal sealed class ChangeRoutes(
    ChangeReaders readers, TokenValidator tokens, IAuthorizationService authorization, EnvironmentScope scope, TimeProvider time,
    IHostApplicationLifetime lifetime)
{
    public const string MediaType = "text/event-stream";

    /// <summary>The maximum number of streams that one subject can have open on each server.</summary>
    public const int MostOfSubject = 100;

    private readonly Dictionary<(TenantId, string), int> _open = [];

    public void Map(IEndpointRouteBuilder routes) => routes.MapGroup("/api/v1/events").RequireAuthorization(AccessPolicies.Read).Get(
        "",
        Stream,
        new RouteDoc("Stream the tenant's changes as server-sent events. Each event identifies the objects that a client needs to reload")
        {
            AnswerType = MediaType,
            Query = [new("last_event_id",
                "Resume after this event ID, for clients that cannot send the Last-Event-ID header", Schema: Field.Integer)],
        });

    private async Task Stream(HttpContext context)
    {
        var query = new Query(context);
        _ = query.Text("last_event_id");
        if (!await query.IsGood()) return;
        var caller = Caller.Of(context);
        if (!SocketToken.TryResume(context.Request, out var since) || since > time.GetUtcNow().AddMinutes(1).ToUnixTimeMilliseconds())
        {
            await ProblemAnswer.Invalid(context, "last_event_id", "must be the ID of an event from this stream");
            return;
        }

        var subject = (caller.Actor.Tenant, caller.Actor.Subject);
        if (!Enter(subject))
        {
            await ProblemAnswer.Write(context, ApiError.RateLimited,
                $"You have reached the limit of {MostOfSubject} open event streams on this server.");
            return;
        }

        try
        {
            using var lease = await readers.JoinAsync(caller.Actor.Tenant);
            using var watch = tokens.Watch(caller);
            using var end = CancellationTokenSource.CreateLinkedTokenSource(context.RequestAborted, lifetime.ApplicationStopping, watch.Refused);
            // Read missed changes before the response starts, so that a database outage can still return 503.
            var isWhole = since > 0 && await lease.Resume(DateTimeOffset.FromUnixTimeMilliseconds(since), end.Token);
            Begin(context);
            var stream = new ChangeStream(context, tokens, authorization, scope, time);
            await stream.Write(lease.Pending, caller.Expires, isReset: !isWhole, end.Token);
        }
        catch (OperationCanceledException) when (context.Response.HasStarted)
        {
            // The client disconnected, its token was revoked, or the server is stopping. Ending the response is the only signal needed.
        }
        finally
        {
            Leave(subject);
        }
    }

    private static void Begin(HttpContext context)
    {
        context.Features.Get<IHttpResponseBodyFeature>()?.DisableBuffering();
        context.Response.ContentType = MediaType;
        context.Response.Headers.CacheControl = "no-store";
        // Without this header, nginx holds events back until its buffer is full.
        context.Response.Headers["X-Accel-Buffering"] = "no";
    }

    private bool Enter((TenantId, string) subject)
    {
        lock (_open)
        {
            var open = _open.GetValueOrDefault(subject);
            if (open >= MostOfSubject) return false;
            _open[subject] = open + 1;
            return true;
        }
    }

    private void Leave((TenantId, string) subject)
    {
        lock (_open)
        {
            if (--_open[subject] == 0) _open.Remove(subject);
        }
    }
}
