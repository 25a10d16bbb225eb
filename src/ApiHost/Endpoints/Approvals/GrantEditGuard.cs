using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.Application.Approvals;
using Cavra.Actors.Grants;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Approvals;

/// <summary>Refuses an edit that would end a standing approval, if its client asks for that in order to warn the user first.</summary>
internal static class GrantEditGuard
{
    public static async Task<Refusal?> CheckAsync(HttpContext context, GrantHolder edited) =>
        MustKeepGrants(context) ? await GetReviewer(context).CheckEditAsync(edited, context.RequestAborted) : null;

    /// <summary>Returns the digest of the runbook that each of its grants binds.</summary>
    public static async Task<ImmutableArray<NamedValue>> ListDigestsAsync(HttpContext context, string runbookId)
    {
        var tenant = AuthenticatedCaller.FromContext(context).Actor.Tenant;
        var reviewer = GetReviewer(context);
        return MustKeepGrants(context)
            ? StandingGrantReviewer.ListDigests(await reviewer.ListUsableAsync(tenant, new() { RunbookId = runbookId }, context.RequestAborted))
            : await reviewer.ListDigestsAsync(tenant, runbookId, context.RequestAborted);
    }

    public static bool MustKeepGrants(HttpContext context) =>
        context.Request.Headers.GetCommaSeparatedValues("Prefer").Contains(Grant.KeepPreference, StringComparer.OrdinalIgnoreCase);

    private static StandingGrantReviewer GetReviewer(HttpContext context) => context.RequestServices.GetRequiredService<StandingGrantReviewer>();
}
