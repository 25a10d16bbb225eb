using Cavra.Actors.Hosts;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Application.Hosts;

/// <summary>
/// Formats the audit detail of a host change. It includes the old and new labels and environment, because policy requirements depend on
/// them.
/// </summary>
internal static class HostAuditFormatter
{
    /// <summary>Appends the changed values to a summary, for example <c>labels; label team: "payments" -> "search"</c>.</summary>
    /// <param name="summary">What happened to the host.</param>
    /// <param name="before">The previous version; null for a new host.</param>
    /// <param name="after">The new version; null for a removed host.</param>
    public static string FormatChange(string summary, InventoryHost? before, InventoryHost? after)
    {
        var parts = new List<string> { summary };
        if (before is not null && after is not null && before.Environment != after.Environment)
            parts.Add($"environment: {before.Environment.ToWireName()} -> {after.Environment.ToWireName()}");
        if (after is not null && before?.KeyExchange != after.KeyExchange)
            parts.Add($"key_exchange: {before?.KeyExchange ?? "(default)"} -> {after.KeyExchange ?? "(default)"}");
        if (after is not null && (before?.LoginProfile ?? false) != after.LoginProfile)
            parts.Add($"login_profile: {(after.LoginProfile ? "false -> true" : "true -> false")}");
        foreach (var key in (before?.Labels.Keys ?? []).Union(after?.Labels.Keys ?? []).Order(StringComparer.Ordinal))
        {
            var (oldValue, newValue) = (before?.Labels.GetValueOrDefault(key), after?.Labels.GetValueOrDefault(key));
            if (oldValue != newValue) parts.Add($"label {key}: {QuoteValue(oldValue)} -> {QuoteValue(newValue)}");
        }

        return string.Join("; ", parts);
    }

    private static string QuoteValue(string? value) =>
        value is null ? "(none)" : $"\"{value.Replace("\\", "\\\\", StringComparison.Ordinal).Replace("\"", "\\\"", StringComparison.Ordinal)}\"";
}
