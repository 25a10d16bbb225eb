using Cavra.Actors.Identity;
using Cavra.Actors.Runbooks;

namespace Cavra.Actors.Application.Notifications;

/// <summary>Looks up the runbook whose owner and environments a channel's filter is compared with.</summary>
public static class RunbookLookupExtensions
{
    /// <summary>Returns the runbook's newest version, even if it is archived, or null if there is none.</summary>
    public static async Task<RunbookSummary?> FindRunbookSummaryAsync(this IGrainFactory grains, TenantId tenant, string runbookId) =>
        (await grains.GetGrain<IRunbookCatalog>(tenant.Value).SearchRunbooksAsync(new() { Limit = 1, Ids = [runbookId] })).FirstOrDefault();
}
