using System.Buffers;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.Application.Clock;
using Cavra.Actors.Application.Operations;
using Cavra.Actors.Application.Teams;
using Cavra.Actors.Queries;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;
using Microsoft.AspNetCore.Authorization;

namespace Cavra.Actors.ApiHost.Endpoints.Executions.Events;

/// <summary>Responds with a new run and, for <c>Prefer: events</c>, its first events, one JSON object per line.</summary>
internal sealed class NewSessionStreamer(
    SessionFeedService feeds, ISessionReader reader, TokenValidator tokens, IAuthorizationService authorization, RunAuthorizer access,
    TimeProvider time, WallClock wallClock, IHostApplicationLifetime lifetime)
{
    /// <summary>A longer run is followed on its WebSocket, which checks access again and detects dead or slow clients.</summary>
    private static readonly TimeSpan StreamLifetime = TimeSpan.FromSeconds(10);

    public async Task WriteAsync(HttpContext context, SessionView view)
    {
        if (!context.Request.Headers.GetCommaSeparatedValues("Prefer").Contains(CommandStreamNames.Preference, StringComparer.OrdinalIgnoreCase))
        {
            await ApiResponseWriter.WriteJsonAsync(context, StatusCodes.Status201Created, view);
            return;
        }

        var response = context.Response;
        response.StatusCode = StatusCodes.Status201Created;
        response.ContentType = CommandStreamNames.MediaType;
        // Without this header, nginx holds events back until its buffer is full.
        response.Headers["X-Accel-Buffering"] = "no";
        WriteLine(response, ApiResponseWriter.SerializeToUtf8Bytes(view));
        await response.BodyWriter.FlushAsync(context.RequestAborted);
        try
        {
            await WriteEventsAsync(context, view);
        }
        catch (Exception e) when (e is OperationCanceledException || TransientErrorDetector.IsTransient(e))
        {
            // The client continues on the WebSocket.
        }
    }

    private static void WriteLine(HttpResponse response, ReadOnlySpan<byte> json)
    {
        response.BodyWriter.Write(json);
        response.BodyWriter.Write("\n"u8);
    }

    private async Task WriteEventsAsync(HttpContext context, SessionView view)
    {
        var caller = AuthenticatedCaller.FromContext(context);
        if (caller.TokenExpiresAt - wallClock.Time.GetUtcNow() < StreamLifetime) return;
        if (!(await authorization.AuthorizeAsync(caller.ToPrincipal(), AccessPolicies.Read)).Succeeded) return;
        // A requester always gets a private run and private output, so only the access list can hide anything.
        if (access.IsLimited(caller.Actor) && !await access.CanViewAsync(caller.Actor, view.SessionId, context.RequestAborted)) return;

        using var tokenWatch = tokens.WatchToken(caller);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(context.RequestAborted, tokenWatch.Rejected, lifetime.ApplicationStopping);
        stop.CancelAfter(StreamLifetime);
        var head = new SessionHead(view.SessionId, view.TenantId, view.Environment, view.SandboxProfile, view.LastEventSeq, Ended: false);
        await using var lease = await feeds.AcquireFeedAsync(head);
        var cursor = new SessionEventCursor(lease.Feed, reader, time, afterEventId: 0);
        while (true)
        {
            var events = await cursor.ReadNextEventsAsync(stop.Token);
            foreach (var item in events) WriteLine(context.Response, item.Utf8);
            if (events[^1].IsFinal) break;
            await context.Response.BodyWriter.FlushAsync(stop.Token);
        }

        await context.Response.CompleteAsync();
    }
}
