using System.Collections.Frozen;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.Application.Accounts;
using Cavra.Actors.Silo.Settings;

namespace Cavra.Actors.ApiHost.Hosting;

/// <summary>Builds the <see cref="TokenClaimMapping"/> from the <c>CLAIMS</c> and <c>ROLES</c> settings.</summary>
internal static class ClaimSettingsReader
{
    private static readonly Dictionary<string, Setting> GroupSettingsByRole = new(StringComparer.Ordinal)
    {
        [Roles.Viewer] = HostSettings.ViewerGroups,
        [Roles.Operator] = HostSettings.OperatorGroups,
        [Roles.Approver] = HostSettings.ApproverGroups,
        [Roles.Admin] = HostSettings.AdminGroups,
        [Roles.Auditor] = HostSettings.AuditorGroups,
    };

    internal static TokenClaimMapping ReadClaimMap(IConfiguration configuration)
    {
        var grants = GroupSettingsByRole.SelectMany(
            t => SplitNames(t.Value.GetText(configuration)).Select(group => (Group: group, Role: t.Key))).ToLookup(
            g => g.Group, g => g.Role, StringComparer.Ordinal);
        return new TokenClaimMapping
        {
            SubjectClaim = HostSettings.SubjectClaim.GetText(configuration)!,
            TenantClaim = HostSettings.TenantClaim.GetText(configuration)!,
            DefaultTenant = HostSettings.DefaultTenant.GetText(configuration),
            RoleClaims = [.. SplitNames(HostSettings.RolesClaim.GetText(configuration))],
            RolesByGroup = grants.Count == 0 ? null : grants.ToFrozenDictionary(g => g.Key, g => g.ToImmutableArray(), StringComparer.Ordinal),
        };
    }

    // Split on semicolons if there are any, because LDAP group names can contain commas.
    private static string[] SplitNames(string? text) =>
        (text ?? "").Split((text ?? "").Contains(';', StringComparison.Ordinal) ? ';' : ',',
            StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
}
