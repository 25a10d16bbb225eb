using Cavra.Actors.Domain.Schedules;
using Cavra.Actors.Identity;
using Cavra.Actors.Silo.Lifetime;
using Cavra.Actors.Silo.Settings;

namespace Cavra.Actors.Silo.Schedules;

/// <summary>
/// Checks that a schedule's owner is not disabled in the configured directory and had the operator role in their most recent token. The
/// roles are read from the database, because another server may have seen that token.
/// </summary>
internal sealed class ScheduleOwnerValidator(SiloSettings settings, SiloStorage storage) : IScheduleOwnerValidator
{
    private const string RequiredRole = "operator";

    public async Task<string?> GetDenialReasonAsync(TenantId tenant, string owner)
    {
        if (settings.DisabledSubjects.Contains((tenant, owner))) return $"its owner {owner} is disabled in the user directory";
        return await storage.Storage.Subjects.FindRolesAsync(tenant, owner) is { } roles && !roles.Contains(RequiredRole)
            ? $"its owner {owner} no longer has the role {RequiredRole}"
            : null;
    }
}
