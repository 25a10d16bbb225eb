using Cavra.Actors.Domain.Schedules;
using Cavra.Actors.Identity;
using Cavra.Actors.Silo.Lifetime;
using Cavra.Actors.Silo.Settings;

namespace Cavra.Actors.Silo.Schedules;

/// <summary>
/// Checks that a schedule's owner is not disabled in the configured directory and had the operator role in their most recent token. The
/// roles are read from the database, because another server may have seen that token.
/// </summary>
internal sealed class ScheduleOwners(SiloSettings settings, SiloStorage storage) : IScheduleOwners
{
    private const string Needed = "operator";

    public async Task<string?> Objection(TenantId tenant, string owner)
    {
        if (settings.DisabledSubjects.Contains((tenant, owner))) return $"its owner {owner} is disabled in the directory";
        return await storage.Storage.Subjects.RolesOf(tenant, owner) is { } roles && !roles.Contains(Needed)
            ? $"its owner {owner} no longer has the role {Needed}"
            : null;
    }
}
