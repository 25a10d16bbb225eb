using System.Collections.Frozen;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.Application.Accounts;
using Cavra.Actors.Silo.Settings;

namespace Cavra.Actors.ApiHost.Hosting;

/// <summary>Builds the <see cref="ClaimMap"/> from the <c>CLAIMS</c> and <c>ROLES</c> settings.</summary>
internal static class ClaimSettings
{
    private static readonly Dictionary<string, Setting> Tables = new(StringComparer.Ordinal)
    {
        [Roles.Viewer] = HostSettings.ViewerGroups,
        [Roles.Operator] = HostSettings.OperatorGroups,
        [Roles.Approver] = HostSettings.ApproverGroups,
        [Roles.Admin] = HostSettings.AdminGroups,
        [Roles.Auditor] = HostSettings.AuditorGroups,
    };

    internal static ClaimMap Read(IConfiguration configuration)
    {
        var grants = Tables.SelectMany(t => Names(t.Value.Text(configuration)).Select(group => (Group: group, Role: t.Key))).ToLookup(
            g => g.Group, g => g.Role, StringComparer.Ordinal);
        return new ClaimMap
        {
            Subject = HostSettings.SubjectClaim.Text(configuration)!,
            Tenant = HostSettings.TenantClaim.Text(configuration)!,
            DefaultTenant = HostSettings.DefaultTenant.Text(configuration),
            Roles = [.. Names(HostSettings.RolesClaim.Text(configuration))],
            Granted = grants.Count == 0 ? null : grants.ToFrozenDictionary(g => g.Key, g => g.ToImmutableArray(), StringComparer.Ordinal),
        };
    }

    // Split on semicolons if there are any, because LDAP group names can contain commas.
    private static string[] Names(string? text) =>
        (text ?? "").Split((text ?? "").Contains(';', StringComparison.Ordinal) ? ';' : ',',
            StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
}
