using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.Application.Accounts;
using Cavra.Actors.Identity;
using Cavra.Actors.Investigations;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Queries;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.ApiHost.Endpoints.Investigations;

/// <summary>The investigation that a request's path names, if it is the caller's tenant's and in an environment that the caller may act in.</summary>
internal sealed class OwnInvestigation(IInvestigations investigations, AccountLimits accounts)
{
    private const int Tries = 5;

    /// <summary>The investigation; null with the refusal answered.</summary>
    public async ValueTask<StoredInvestigation?> Find(HttpContext context)
    {
        var actor = Caller.Of(context).Actor;
        var isNumber = long.TryParse(context.Request.RouteValues["id"] as string, NumberStyles.None, CultureInfo.InvariantCulture, out var id) && id > 0;
        if (!isNumber || await investigations.Find(actor.Tenant, new(id), context.RequestAborted) is not { } found)
        {
            await ProblemAnswer.Write(context, "not_found", "There is no such investigation.");
            return null;
        }

        if (accounts.Scope(actor, AdHocCommand.RunbookId, EnvironmentOf(found.Investigation)) is not { } outside) return found;
        await ProblemAnswer.Write(context, outside);
        return null;
    }

    /// <summary>The same while it is open.</summary>
    public async ValueTask<StoredInvestigation?> FindOpen(HttpContext context)
    {
        if (await Find(context) is not { } found) return null;
        if (found.Investigation.ClosedAt is null) return found;
        await ProblemAnswer.Write(
            context, "investigation_closed", $"{found.Investigation.ClosedBy} closed it. To go on, open another one for {found.Investigation.TicketId}.");
        return null;
    }

    /// <summary>Changes an open one, also when others do so at the same moment; null when it was closed meanwhile.</summary>
    /// <param name="change">Answers the same investigation when there is nothing to change.</param>
    public async Task<Investigation?> Change(
        Actor actor, StoredInvestigation found, Func<Investigation, Investigation> change, AuditEntry? audit, CancellationToken cancellationToken)
    {
        for (var tries = 0; tries < Tries; tries++)
        {
            var changed = change(found.Investigation);
            if (changed == found.Investigation) return changed;
            if (await investigations.Change(actor.Tenant, found with { Investigation = changed }, audit)) return changed;
            if (await investigations.Find(actor.Tenant, changed.InvestigationId, cancellationToken) is not { Investigation.ClosedAt: null } newer)
                return null;
            found = newer;
        }

        throw new StoreUnavailableException("Too many people change the investigation at the same moment; try again.");
    }

    /// <summary>The investigation with one who takes part.</summary>
    public static Investigation With(Investigation investigation, Actor actor) =>
        investigation.People.Length >= Investigation.MaxPeople || investigation.People.Contains(actor.Subject) ? investigation
            : investigation with { People = investigation.People.Add(actor.Subject) };

    /// <summary>Where its commands run.</summary>
    public static TargetEnvironment EnvironmentOf(Investigation investigation) =>
        EnvironmentProfiles.Of(investigation.EnvironmentProfile).Environment;
}
