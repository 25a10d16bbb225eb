using Cavra.Actors.Registries;
using Cavra.Actors.Runbooks.Targets;
using Cavra.Actors.Targets;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Application.Targets;

/// <summary>Formats the audit detail of a change to a target.</summary>
internal static class TargetAuditFormatter
{
    /// <summary>
    /// Appends the changed values to a summary, for example <c>labels; label team: "payments" -> "search"</c>. The labels and the
    /// environment are always included, because policy requirements depend on them.
    /// </summary>
    /// <param name="summary">What happened to the target.</param>
    /// <param name="before">The previous version; null for a new target.</param>
    /// <param name="after">The new version; null for a removed target.</param>
    public static string FormatChange<T>(TargetSchema<T> kind, string summary, T? before, T? after)
        where T : class, IInventoryTarget, IRegistryItem<T>
    {
        var parts = new List<string> { summary };
        if (before?.Environment != after?.Environment) parts.Add($"environment: {FormatEnvironment(before)} -> {FormatEnvironment(after)}");
        if (after is not null)
            parts.AddRange(ListAuditedValues(kind, before, after));
        foreach (var key in (before?.Labels.Keys ?? []).Union(after?.Labels.Keys ?? []).Order(StringComparer.Ordinal))
        {
            var oldValue = before?.Labels.GetValueOrDefault(key);
            var newValue = after?.Labels.GetValueOrDefault(key);
            if (oldValue != newValue) parts.Add($"label {key}: {QuoteValue(oldValue)} -> {QuoteValue(newValue)}");
        }

        return string.Join("; ", parts);
    }

    /// <summary>Formats the old and new value of each audited field that changed. A new target is compared with the defaults.</summary>
    public static IEnumerable<string> ListAuditedValues<T>(TargetSchema<T> kind, T? before, T after)
        where T : class, IInventoryTarget, IRegistryItem<T>
    {
        before ??= kind.CreateDefault(after.Name);
        return kind.Fields.Where(f => f.IsAudited && !TargetValues.AreEqual(f.GetValue(before), f.GetValue(after)))
            .Select(f => $"{f.Name}: {FormatValue(f.GetValue(before))} -> {FormatValue(f.GetValue(after))}");
    }

    private static string FormatEnvironment(IInventoryTarget? target) => target?.Environment.ToWireName() ?? "(none)";

    private static string FormatValue(object? value) => value is null ? "(default)" : TargetValues.Format(value);

    private static string QuoteValue(string? value) =>
        value is null ? "(none)" : $"\"{value.Replace("\\", "\\\\", StringComparison.Ordinal).Replace("\"", "\\\"", StringComparison.Ordinal)}\"";
}
