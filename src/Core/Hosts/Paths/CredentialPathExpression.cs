using Cavra.Actors.Sessions;

namespace Cavra.Actors.Hosts.Paths;

/// <summary>Converts <c>credential_files</c> to extended regular expressions, for code that runs on a host or inside Ansible.</summary>
internal static class CredentialPathExpression
{
    private const string ItemPrefix = "  - ";

    private static readonly ImmutableArray<string> ShippedPatterns =
    [
        .. EmbeddedText.Read("policies/credential-files.yaml").Split('\n')
            .Where(line => line.StartsWith(ItemPrefix, StringComparison.Ordinal))
            .Select(line => line[ItemPrefix.Length..].Trim('"')),
    ];

    /// <summary>Matches the paths that are never credential files.</summary>
    public static string Public { get; } = string.Join('|', UnnumberedPreview.PublicNames.Select(pattern => ToExpression(pattern) + "$"));

    /// <summary>Matches the paths that masking recognizes at the start of a line, whichever part of their directory is printed.</summary>
    public static string Masked { get; } = FormatMasked();

    /// <summary>Matches the paths of the shipped patterns and of those that the step's policy adds.</summary>
    public static string ForStep(PlannedStep step) => FromPatterns(ShippedPatterns.Concat(step.CredentialProtection?.Patterns ?? []));

    public static string FromPatterns(IEnumerable<string> patterns) => string.Join('|', patterns.Select(pattern => ToExpression(pattern) + "(/|$)"));

    private static string FormatMasked()
    {
        var names = ShippedPatterns.Where(pattern => !pattern.Contains('/', StringComparison.Ordinal))
            .Select(name => ToExpression(name).Replace("[^/]*", "[A-Za-z0-9_.@-]*", StringComparison.Ordinal));
        return "^(/[A-Za-z0-9_.@+-]+){0,15}(" + string.Join('|', names) + ")$";
    }

    public static string ToExpression(string pattern) => "/" + string.Concat(pattern.Trim('/').Select(character => character switch
    {
        '*' => "[^/]*",
        '?' => "[^/]",
        '.' or '[' or '\\' or '(' or ')' or '+' or '{' or '|' or '^' or '$' => $"\\{character}",
        _ => $"{character}",
    }));
}
