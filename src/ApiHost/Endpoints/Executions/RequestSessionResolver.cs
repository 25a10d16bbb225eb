using Cavra.Actors.ApiHost.Endpoints.Retention;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.Application.Teams;
using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Retention;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Executions;

/// <summary>
/// Resolves the session ID in the request path within the caller's tenant. Another tenant's session gets the same response as a session
/// that does not exist.
/// </summary>
internal sealed class RequestSessionResolver(IGrainFactory grains, ISessionReader reader, SessionSnapshotReader snapshots, RunPrivacy privacy)
{
    /// <summary>Returns the session ID in the request path. If the ID is invalid, writes a 404 response and returns null.</summary>
    public static async ValueTask<SessionId?> ParseIdOrWriteNotFoundAsync(HttpContext context)
    {
        if (
            context.Request.RouteValues["id"] is string text
            && long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            && number > 0
        )
            return new SessionId(number);
        await WriteNotFoundOrArchivedAsync(context);
        return null;
    }

    /// <summary>Returns the session's current state from its grain, or null after writing a not-found response.</summary>
    public async ValueTask<SessionView?> GetViewOrWriteNotFoundAsync(HttpContext context)
    {
        if (await ParseIdOrWriteNotFoundAsync(context) is not { } id)
            return null;
        var view = await grains.GetGrain<IExecutionSession>(id.Value).GetViewAsync();
        if (view is not null && view.TenantId == AuthenticatedCaller.FromContext(context).Actor.Tenant) return view;
        await WriteNotFoundOrArchivedAsync(context);
        return null;
    }

    /// <summary>Returns the session in the request path at the given event. If the ID is invalid, writes a 404 response and returns null.</summary>
    public static async ValueTask<SessionPosition?> GetPositionOrWriteNotFoundAsync(HttpContext context, long? eventId = null) =>
        await ParseIdOrWriteNotFoundAsync(context) is { } id ? new(AuthenticatedCaller.FromContext(context).Actor.Tenant, id, eventId) : null;

    /// <summary>Returns the brief form of the session, or null after writing an error response.</summary>
    public async ValueTask<SessionView?> GetBriefViewOrWriteNotFoundAsync(HttpContext context, long? eventId = null)
    {
        if (await GetPositionOrWriteNotFoundAsync(context, eventId) is not { } position) return null;
        var view = await snapshots.GetBriefViewAsync(position, context.RequestAborted);
        if (view is null) await WritePositionNotFoundAsync(context, position);
        return view;
    }

    /// <summary>Returns the step in the request path, or null after writing an error response.</summary>
    public async ValueTask<StepView?> GetStepOrWriteProblemAsync(HttpContext context, SessionPosition position)
    {
        var isValid = int.TryParse(context.Request.RouteValues["step"] as string, NumberStyles.None, CultureInfo.InvariantCulture, out var number);
        var page = await snapshots.ListStepsAsync(position, new() { From = number, Limit = 1 }, context.RequestAborted);
        if (isValid && page is { Items: [var step] } && step.StepNumber == number) return step;
        await (page is null
            ? WritePositionNotFoundAsync(context, position)
            : ProblemResponseWriter.WriteAsync(context, ApiError.NoSuchStep, $"The step was not found. This run has steps 1 to {page.Total}."));
        return null;
    }

    /// <summary>Writes the error response for a session or event that does not exist.</summary>
    public async Task WritePositionNotFoundAsync(HttpContext context, SessionPosition position)
    {
        if (position.EventId is null) await WriteNotFoundOrArchivedAsync(context);
        else if (await GetHeadOrWriteNotFoundAsync(context) is { } head)
            await ProblemResponseWriter.WriteAsync(
                context, ApiError.NoSuchEvent, $"The event was not found. This run has events 1 to {head.LastEventSeq}.");
    }

    /// <summary>Returns the session's head record from the database, or null after writing a not-found response.</summary>
    public async ValueTask<SessionHead?> GetHeadOrWriteNotFoundAsync(HttpContext context)
    {
        if (await ParseIdOrWriteNotFoundAsync(context) is not { } id)
            return null;
        var head = await reader.GetSessionHeadAsync(AuthenticatedCaller.FromContext(context).Actor.Tenant, id, context.RequestAborted);
        if (head is null) await WriteNotFoundOrArchivedAsync(context);
        return head;
    }

    /// <summary>Adds the tail of each executed step's output that the caller may read, as of the view's last event.</summary>
    public async ValueTask<SessionView> AddOutputTailsAsync(HttpContext context, SessionView view)
    {
        view = await reader.AttachOutputTailsAsync(view, context.RequestAborted);
        return await privacy.WithholdOutputAsync(AuthenticatedCaller.FromContext(context).Actor, view, context.RequestAborted);
    }

    /// <summary>Returns whether the caller gets the private output and artifacts of a run.</summary>
    public ValueTask<bool> CanReadPrivateOutputAsync(HttpContext context, SessionId run) =>
        privacy.CanReadOutputAsync(AuthenticatedCaller.FromContext(context).Actor, run, context.RequestAborted);

    /// <summary>
    /// Writes a 404 response. If retention has archived the session, the response gives the location of its evidence instead.
    /// </summary>
    public static async Task WriteNotFoundOrArchivedAsync(HttpContext context)
    {
        if (long.TryParse(context.Request.RouteValues["id"] as string, NumberStyles.None, CultureInfo.InvariantCulture, out var id) && id > 0
            && await context.RequestServices.GetRequiredService<IRetentionStore>()
                .FindArchiveAsync(AuthenticatedCaller.FromContext(context).Actor.Tenant, new(id), context.RequestAborted) is { } archive)
            await ArchivedSessionResponseWriter.WriteGoneResponseAsync(context, archive, "The events");
        else
            await ProblemResponseWriter.WriteAsync(context, RunPermissions.NotFound);
    }
}
