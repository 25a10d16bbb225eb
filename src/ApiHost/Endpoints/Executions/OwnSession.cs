using Cavra.Actors.ApiHost.Endpoints.Retention;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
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
internal sealed class OwnSession(IGrainFactory grains, ISessionReader reader)
{
    private const string None = "The run was not found.";

    /// <summary>Returns the session ID in the request path. If the ID is invalid, writes a 404 response and returns null.</summary>
    public static async ValueTask<SessionId?> Number(HttpContext context)
    {
        if (
            context.Request.RouteValues["id"] is string text
            && long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            && number > 0
        )
            return new SessionId(number);
        await Missing(context);
        return null;
    }

    /// <summary>Returns the session's current state from its grain, or null after writing a not-found response.</summary>
    public async ValueTask<SessionView?> View(HttpContext context)
    {
        if (await Number(context) is not { } id) return null;
        var view = await grains.GetGrain<IExecutionSession>(id.Value).View();
        if (view is not null && view.TenantId == Caller.Of(context).Actor.Tenant) return view;
        await Missing(context);
        return null;
    }

    /// <summary>Returns the session's head record from the database, or null after writing a not-found response.</summary>
    public async ValueTask<SessionHead?> Head(HttpContext context)
    {
        if (await Number(context) is not { } id) return null;
        var head = await reader.Head(Caller.Of(context).Actor.Tenant, id, context.RequestAborted);
        if (head is null) await Missing(context);
        return head;
    }

    /// <summary>Adds the tail of each executed step's output to the view, as of the view's last event.</summary>
    public ValueTask<SessionView> WithOutputs(SessionView view, CancellationToken cancellationToken) => reader.WithOutputs(view, cancellationToken);

    /// <summary>
    /// Writes a 404 response. If retention has archived the session, the response gives the location of its evidence instead.
    /// </summary>
    public static async Task Missing(HttpContext context)
    {
        if (long.TryParse(context.Request.RouteValues["id"] as string, NumberStyles.None, CultureInfo.InvariantCulture, out var id) && id > 0
            && await context.RequestServices.GetRequiredService<IRetentionStore>()
                .Find(Caller.Of(context).Actor.Tenant, new(id), context.RequestAborted) is { } archive)
            await ArchivedAnswer.Write(context, archive, "The events");
        else
            await ProblemAnswer.Write(context, ApiError.NotFound, None);
    }
}
