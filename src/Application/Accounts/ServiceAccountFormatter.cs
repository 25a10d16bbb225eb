using Cavra.Actors.Accounts;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Application.Accounts;

/// <summary>Formats a service account's permissions as one line for the audit log.</summary>
internal static class ServiceAccountFormatter
{
    public static string FormatPermissions(ServiceAccount account)
    {
        var runbooks = account.Runbooks.IsEmpty ? "all runbooks" : string.Join(", ", account.Runbooks);
        var environments = account.Environments.IsEmpty ? "all environments" : string.Join(", ", account.Environments.Select(e => e.ToWireName()));
        var budget = account.StartsPerDay is { } starts ? $"; {starts} runs per day" : "";
        var host = account.StartsPerHostPerDay is { } perHost ? $", {perHost} per host" : "";
        var reads = account.ReadsPerDay is { } count ? $"; {count} reads per day" : "";
        var readOnly = account.ReadOnly ? "; read-only" : "";
        var end = account.ExpiresAt is { } expires ? $"; until {expires:u}" : "";
        return $"{string.Join(", ", account.Roles)}, owned by {account.Owner}; {runbooks}; {environments}{budget}{host}{reads}{readOnly}{end}";
    }
}
