using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.Application.Retention;
using Cavra.Actors.Application.Teams;
using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Retention;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Executions;

/// <summary>
/// Resolves the session ID in the request path within the caller's tenant. Another tenant's session gets the same refusal as a session
/// that does not exist.
/// </summary>
internal sealed class RequestSessionResolver(IGrainFactory grains, ISessionReader reader, SessionSnapshotReader snapshots, RunPrivacy privacy)
{
    /// <summary>Returns the session ID in the request path, or null if it is invalid.</summary>
    public static SessionId? ParseId(HttpContext context)
    {
        var isNumber = long.TryParse(context.Request.RouteValues["id"] as string, NumberStyles.None, CultureInfo.InvariantCulture, out var number);
        return isNumber && number > 0 ? new SessionId(number) : null;
    }

    /// <summary>Creates the refusal for a session that was not found. For an archived session, it gives the location of the evidence.</summary>
    public static async Task<Refusal> CreateNotFoundAsync(HttpContext context)
    {
        if (ParseId(context) is not { } id) return RunPermissions.NotFound;
        var retention = context.RequestServices.GetRequiredService<IRetentionStore>();
        var archive = await retention.FindArchiveAsync(GetTenant(context), id, context.RequestAborted);
        return archive?.ToRefusal("The events") ?? RunPermissions.NotFound;
    }

    /// <summary>Reads from the session as it was at an event, or as it is now. Returns a refusal if <paramref name="read"/> finds nothing.</summary>
    public async Task<ApiResult<T>> FindAsync<T>(HttpContext context, long? eventId, Func<SessionPosition, Task<T?>> read)
        where T : class
    {
        if (ParseId(context) is not { } id) return RunPermissions.NotFound;
        if (await read(new(GetTenant(context), id, eventId)) is { } found) return found;
        if (eventId is not null && await reader.GetSessionHeadAsync(GetTenant(context), id, context.RequestAborted) is { } head)
            return Refusal.Create(ApiError.NoSuchEvent, $"The event was not found. This run has events 1 to {head.LastEventSeq}.");
        return await CreateNotFoundAsync(context);
    }

    public Task<ApiResult<SessionView>> FindViewAsync(HttpContext context, bool isBrief = false, long? eventId = null) =>
        FindAsync(context, eventId, position => ReadViewAsync(position, isBrief, context.RequestAborted));

    /// <summary>Finds the session's head record in the database.</summary>
    public Task<ApiResult<SessionHead>> FindHeadAsync(HttpContext context) =>
        FindAsync<SessionHead>(context, null, async position =>
            await reader.GetSessionHeadAsync(position.Tenant, position.Session, context.RequestAborted));

    /// <summary>Finds the step in the request path.</summary>
    public async Task<ApiResult<StepView>> FindStepAsync(HttpContext context, long? eventId = null)
    {
        var isValid = int.TryParse(context.Request.RouteValues["step"] as string, NumberStyles.None, CultureInfo.InvariantCulture, out var number);
        var query = new RunPageQuery { From = number, Limit = 1 };
        var steps = await FindAsync(context, eventId, position => snapshots.ListStepsAsync(position, query, context.RequestAborted));
        if (steps.Body is not { } page) return steps.Refusal!;
        if (isValid && page.Items is [var step] && step.StepNumber == number) return step;
        return Refusal.Create(ApiError.NoSuchStep, $"The step was not found. This run has steps 1 to {page.Total}.");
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

    private static TenantId GetTenant(HttpContext context) => AuthenticatedCaller.FromContext(context).Actor.Tenant;

    private async Task<SessionView?> ReadViewAsync(SessionPosition position, bool isBrief, CancellationToken cancellationToken)
    {
        if (isBrief) return await snapshots.GetBriefViewAsync(position, cancellationToken);
        if (position.EventId is { } eventId) return await reader.GetViewAtEventAsync(position.Tenant, position.Session, eventId, cancellationToken);
        var view = await grains.GetGrain<IExecutionSession>(position.Session.Value).GetViewAsync();
        return view?.TenantId == position.Tenant ? view : null;
    }
}
