using Cavra.Actors.ApiHost.Endpoints.Teams;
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
internal sealed class InvestigationRouteResolver(IInvestigationStore investigations, InvestigationService service)
{
    public static readonly Refusal NotFound = Refusal.Create(ApiError.NotFound, "The investigation was not found.");

    /// <summary>
    /// Returns the investigation. If it does not exist or the caller cannot access it, writes an error response and returns null.
    /// </summary>
    public async ValueTask<StoredInvestigation?> FindOrWriteProblemAsync(HttpContext context)
    {
        var actor = AuthenticatedCaller.FromContext(context).Actor;
        var isValidId = long.TryParse(
            context.Request.RouteValues["id"] as string, NumberStyles.None, CultureInfo.InvariantCulture, out var id) && id > 0;
        if (!isValidId || await investigations.FindByIdAsync(actor.Tenant, new(id), context.RequestAborted) is not { } stored)
        {
            await ProblemResponseWriter.WriteAsync(context, NotFound);
            return null;
        }

        if (context.Features.Get<InvestigationGuest>() is not null)
            stored = stored with { Investigation = stored.Investigation.WithoutNotes(), Notebook = new() };
        var refusal = service.CheckScope(actor, stored.Investigation.EnvironmentProfile);
        if (refusal is null) return stored;
        await ProblemResponseWriter.WriteAsync(context, refusal);
        return null;
    }

    /// <summary>Returns the investigation if it is accessible and still open. Otherwise, writes an error response and returns null.</summary>
    public async ValueTask<StoredInvestigation?> FindOpenOrWriteProblemAsync(HttpContext context)
    {
        var stored = await FindOrWriteProblemAsync(context);
        if (stored is null) return null;
        var refusal = InvestigationService.RefuseIfClosed(stored.Investigation);
        if (refusal is null) return stored;
        await ProblemResponseWriter.WriteAsync(context, refusal);
        return null;
    }
}
