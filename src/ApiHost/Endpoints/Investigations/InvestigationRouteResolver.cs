using Cavra.Actors.ApiHost.Endpoints.Teams;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.Application.Investigations;
using Cavra.Actors.Application.Registries;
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

    /// <summary>Returns the investigation, or a refusal if it does not exist or the caller cannot access it.</summary>
    public async ValueTask<EditResult<StoredInvestigation>> FindAsync(string id, HttpContext context)
    {
        var actor = AuthenticatedCaller.FromContext(context).Actor;
        var isValidId = long.TryParse(id, NumberStyles.None, CultureInfo.InvariantCulture, out var number) && number > 0;
        if (!isValidId || await investigations.FindByIdAsync(actor.Tenant, new(number), context.RequestAborted) is not { } stored)
            return new(null, NotFound);
        if (context.Features.Get<InvestigationGuest>() is not null)
            stored = stored with { Investigation = stored.Investigation.WithoutNotes(), Notebook = new() };
        return service.CheckScope(actor, stored.Investigation.EnvironmentProfile) is { } refusal ? new(null, refusal) : new(stored);
    }

    /// <summary>Returns the investigation if it is accessible and still open, or else a refusal.</summary>
    public async ValueTask<EditResult<StoredInvestigation>> FindOpenAsync(string id, HttpContext context)
    {
        var found = await FindAsync(id, context);
        if (found.Item is not { } stored) return found;
        return InvestigationService.RefuseIfClosed(stored.Investigation) is { } refusal ? new(null, refusal) : found;
    }
}
