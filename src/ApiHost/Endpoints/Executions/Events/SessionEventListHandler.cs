using System.ComponentModel;
using System.ComponentModel.DataAnnotations;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Requests;
using Cavra.Actors.Application.Teams;
using Cavra.Actors.Application.Validation;
using Cavra.Actors.Queries;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.ApiHost.Endpoints.Executions.Events;

/// <summary>Handles <c>GET /api/v1/executions/{id}/events</c>. Returns a page of stored events and supports long polling.</summary>
internal sealed class SessionEventListHandler(
    ISessionReader reader, RequestSessionResolver sessionResolver, SessionFeedService feeds, RunPrivacy privacy, TimeProvider time)
{
    public void Map(IEndpointRouteBuilder group) => group.MapGet("/{id}/events", ListAsync)
        .WithSummary("List a run's events, oldest first. Set wait to use long polling")
        .WithResponseExample(
            """{"events":[{"event":"session.created","event_id":1,"session_id":1,"step_number":null,"timestamp":"2026-01-31T12:00:00.000Z","payload":{},"meta":{"worker_id":null,"environment":"dev","sandbox_profile":"strict","tenant_id":"acme","trace_id":null,"actor":"alice"}}],"next":1,"last_event_seq":1,"end":false}""")
        .ProducesJson<SessionEventList>();

    // The handler writes the response itself, so that stored payloads are copied without being parsed.
    private async Task<IResult> ListAsync(Query<EventListQuery> query, ApiCaller caller, HttpContext context)
    {
        var found = await sessionResolver.FindHeadAsync(context);
        if (found.Body is not { } head) return found;
        var (since, limit, step, waitSeconds) = (query.Value.Since, query.Value.Limit, query.Value.Step, query.Value.Wait);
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
        var filter = new PrivateEventFilter(privacy, caller.Actor, head.SessionId, time);
        var serialized = events.Select(stored => SerializedSessionEvent.FromStoredEvent(stored, head)).ToList();
        var shown = await filter.ApplyAsync(serialized, context.RequestAborted);
        await ApiResponseWriter.WriteJsonAsync(context, StatusCodes.Status200OK, json => WriteEventPage(json, shown, next, lastEventId, isEnd));
        return TypedResults.Empty;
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

internal sealed record EventListQuery : IApiRequest, IValidatableObject
{
    [Range(0, long.MaxValue), Description("Return events after this event ID")]
    public long Since { get; init; }

    [Range(1, 1000), Description("Maximum number of events, from 1 to 1000")]
    public int Limit { get; init; } = 200;

    [Range(1, SessionPlan.MaxSteps), Description("Return only the events of this step. Cannot be combined with wait")]
    public int? Step { get; init; }

    [Range(0, 25), Description("Seconds to wait for the first event, from 0 to 25")]
    public int Wait { get; init; }

    public IEnumerable<ValidationResult> Validate(ValidationContext validationContext)
    {
        var errors = new FieldErrors();
        if (Step is not null && Wait > 0) errors.Fail("step", "cannot be combined with wait");
        return errors;
    }
}
