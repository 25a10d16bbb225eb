using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.Application.Investigations;
using Cavra.Actors.Investigations;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Investigations;

/// <summary>
/// Loads the investigation named in the request path. The investigation must belong to the caller's tenant and to an environment that the
/// caller can access.
/// </summary>
internal sealed class OwnInvestigation(IInvestigations investigations, InvestigationService service)
{
    /// <summary>
    /// Returns the investigation. If it does not exist or the caller cannot access it, writes an error response and returns null.
    /// </summary>
    public async ValueTask<StoredInvestigation?> Find(HttpContext context)
    {
        var actor = Caller.Of(context).Actor;
        var isNumber = long.TryParse(context.Request.RouteValues["id"] as string, NumberStyles.None, CultureInfo.InvariantCulture, out var id) && id > 0;
        if (!isNumber || await investigations.Find(actor.Tenant, new(id), context.RequestAborted) is not { } found)
        {
            await ProblemAnswer.Write(context, ApiError.NotFound, "The investigation was not found.");
            return null;
        }

        if (service.CheckScope(actor, found.Investigation.EnvironmentProfile) is not { } outside) return found;
        await ProblemAnswer.Write(context, outside);
        return null;
    }

    /// <summary>Returns the investigation if it is accessible and still open. Otherwise, writes an error response and returns null.</summary>
    public async ValueTask<StoredInvestigation?> FindOpen(HttpContext context)
    {
        if (await Find(context) is not { } found) return null;
        if (InvestigationService.CheckOpen(found.Investigation) is not { } closed) return found;
        await ProblemAnswer.Write(context, closed);
        return null;
    }
}
