using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.Application.Teams;
using Cavra.Actors.Queries;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.ApiHost.Endpoints.Executions.Events;

/// <summary>Handles <c>GET /api/v1/executions/{id}/events</c>. Returns a page of stored events and supports long polling.</summary>
internal sealed class SessionEventListHandler(
    ISessionReader reader, RequestSessionResolver sessionResolver, SessionFeedService feeds, RunPrivacy privacy, TimeProvider time)
{
    private const int DefaultLimit = 200;
    private const int MaxLimit = 1000;
    private const int MaxWaitSeconds = 25;

    /// <summary>Responds with <c>{events, next, last_event_seq, end}</c>.</summary>
    public async Task ListSessionEventsAsync(HttpContext context)
    {
        var query = new QueryParameterReader(context);
        var since = query.GetInteger("since", 0, 0, long.MaxValue)!.Value;
        var limit = (int)query.GetInteger("limit", DefaultLimit, 1, MaxLimit)!.Value;
        var waitSeconds = (int)query.GetInteger("wait", 0, 0, MaxWaitSeconds)!.Value;
        var step = (int?)query.GetInteger("step", null, 1, SessionPlan.MaxSteps);
        if (step is not null && waitSeconds > 0) query.Fail<string>("step", "cannot be combined with wait");
        if (!await query.ValidateOrWriteProblemAsync()) return;
        var head = await sessionResolver.GetHeadOrWriteNotFoundAsync(context);
        if (head is null) return;
        var events = step is null
            ? await reader.ReadEventsAsync(head.TenantId, head.SessionId, since, limit, context.RequestAborted)
            : await reader.ReadStepEventsAsync(head.TenantId, head.SessionId, step.Value, since, limit, context.RequestAborted);
        if (events.Length == 0 && waitSeconds > 0 && !head.Ended && since <= head.LastEventSeq)
        {
            if (await WaitForNewEventsAsync(head, since, TimeSpan.FromSeconds(waitSeconds), context.RequestAborted))
                events = await reader.ReadEventsAsync(head.TenantId, head.SessionId, since, limit, context.RequestAborted);
        }

        // If the step has no more events, the reader has reached the end of the run's history.
        if (step is not null && events.IsEmpty) since = Math.Max(since, head.LastEventSeq);
        var next = events.Length > 0 ? events[^1].EventId : since;
        var lastEventId = Math.Max(head.LastEventSeq, events.Length > 0 ? next : 0);
        var isEnd = events.Length > 0 ? EventTypes.IsTerminalEvent(events[^1].EventType) : head.Ended && since >= head.LastEventSeq;
        var filter = new PrivateEventFilter(privacy, AuthenticatedCaller.FromContext(context).Actor, head.SessionId, time);
        var serialized = events.Select(stored => SerializedSessionEvent.FromStoredEvent(stored, head)).ToList();
        var shown = await filter.ApplyAsync(serialized, context.RequestAborted);
        await ApiResponseWriter.WriteJsonAsync(context, StatusCodes.Status200OK, json => WriteEventPage(json, shown, next, lastEventId, isEnd));
    }

    private static void WriteEventPage(Utf8JsonWriter json, IReadOnlyList<SerializedSessionEvent> events, long next, long lastEventId, bool isEnd)
    {
        json.WriteStartObject();
        json.WriteStartArray("events");
        foreach (var item in events) json.WriteRawValue(item.Utf8, skipInputValidation: true);
        json.WriteEndArray();
        json.WriteNumber("next", next);
        json.WriteNumber("last_event_seq", lastEventId);
        json.WriteBoolean("end", isEnd);
        json.WriteEndObject();
    }

    // Returns true when an event after since exists, or false on timeout.
    private async Task<bool> WaitForNewEventsAsync(SessionHead head, long since, TimeSpan timeout, CancellationToken cancellationToken)
    {
        await using var lease = await feeds.AcquireFeedAsync(head);
        try
        {
            while (true)
            {
                var (_, changed) = lease.Feed.GetEventsAfter(since);
                if (changed is null) return true;
                // The timeout restarts on each iteration, so the total wait can be slightly longer. This is acceptable because a signal
                // means that the requested event is about to arrive.
                await changed.WaitAsync(timeout, time, cancellationToken);
            }
        }
        catch (TimeoutException)
        {
            return false;
        }
    }
}
