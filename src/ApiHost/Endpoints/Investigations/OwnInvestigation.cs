using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.Application.Investigations;
using Cavra.Actors.Investigations;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Investigations;

/// <summary>The investigation that a request's path names, if it is the caller's tenant's and in an environment that the caller may act in.</summary>
internal sealed class OwnInvestigation(IInvestigations investigations, InvestigationService service)
{
    /// <summary>The investigation; null with the refusal answered.</summary>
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

    /// <summary>The same while it is open.</summary>
    public async ValueTask<StoredInvestigation?> FindOpen(HttpContext context)
    {
        if (await Find(context) is not { } found) return null;
        if (InvestigationService.CheckOpen(found.Investigation) is not { } closed) return found;
        await ProblemAnswer.Write(context, closed);
        return null;
    }
}
