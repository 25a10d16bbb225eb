using Cavra.Actors.Runbooks.Databases;

namespace Cavra.Actors.WorkerAgent.Databases.Impact;

/// <summary>Looks up the values that a statement replaces in the server's configuration.</summary>
internal abstract class SettingInspector
{
    private const int MaxValueLength = 200;

    // Everyone who can view the run sees the value.
    private static readonly string[] PrivateNameParts =
        ["conninfo", "command", "password", "passphrase", "secret", "token", "key", "auth", "init_", "options", "."];

    internal bool ChangesSettings(SqlTerms terms) => ListSettings(terms).Count > 0;

    internal async Task<List<string>> DescribeAsync(CatalogReader catalog, SqlTerms terms, CancellationToken cancellationToken)
    {
        List<string> lines = [];
        foreach (var setting in ListSettings(terms))
        {
            var isPlainName = setting.Name != "all" && setting.Name.All(character => char.IsAsciiLetterOrDigit(character) || character is '_' or '.');
            var line = isPlainName ? await DescribeAsync(catalog, setting, cancellationToken) : null;
            lines.Add(line ?? $"The current value of {setting.Name} is unknown.");
        }

        return lines;
    }

    protected abstract List<Setting> ListSettings(SqlTerms terms);

    /// <summary>Returns null if the value is unknown. The name has only letters, digits, dots and underscores.</summary>
    protected abstract Task<string?> DescribeAsync(CatalogReader catalog, Setting setting, CancellationToken cancellationToken);

    protected static string FormatValue(string name, string value)
    {
        var isPlain = value.All(char.IsAsciiDigit) || value.ToLowerInvariant() is "on" or "off";
        if (!isPlain && (value.Length > MaxValueLength || PrivateNameParts.Any(part => name.Contains(part, StringComparison.Ordinal))))
            return "a value that may be private";
        return value.Length == 0 ? "empty" : value;
    }

    /// <param name="Role">With <paramref name="Database"/>, whom an override applies to, or empty for all. Null for the server's own setting.</param>
    protected sealed record Setting(string Name, string? Role = null, string? Database = null);
}
