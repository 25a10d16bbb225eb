using System.Text.RegularExpressions;

namespace Cavra.Actors.Redaction.Settings;

/// <summary>The paths in <c>policies/credential-files.yaml</c>, and those of password tables whose values have no names.</summary>
internal static class CredentialFileNames
{
    private const string ItemPrefix = "  - ";

    private static readonly string[] Patterns =
        [.. ReadShippedPatterns(), "sasl_passwd", "passwd.client", "*.secrets", "chap-secrets", "pap-secrets", "*.secret", "*.password"];

    /// <summary>The longest literal part of each pattern.</summary>
    internal static IEnumerable<string> Anchors =>
        Patterns.Select(pattern => pattern.Split('*').MaxBy(part => part.Length)!.TrimStart('/')).Distinct(StringComparer.Ordinal);

    /// <summary>A regular expression for the path of such a file, below any directory.</summary>
    internal static string PathPattern => $$"""
        ([^\s:="'/]*/){0,16} ({{string.Join('|', Patterns.Select(ToRegex))}})
        (?![\w/.]) (?<!\.(pub|crt|example|sample)|authorized_keys2?|known_hosts)
        """;

    private static string ToRegex(string pattern) =>
        Regex.Escape(pattern.TrimStart('/')).Replace(@"\*", @"[\w.@-]{0,64}?", StringComparison.Ordinal)
        + (pattern.EndsWith('/') ? @"[\w.@~/-]{1,128}?" : "");

    private static IEnumerable<string> ReadShippedPatterns()
    {
        using var reader = new StreamReader(typeof(CredentialFileNames).Assembly.GetManifestResourceStream("policies/credential-files.yaml")!);
        return reader.ReadToEnd().Split('\n')
            .Where(line => line.StartsWith(ItemPrefix, StringComparison.Ordinal))
            .Select(line => line[ItemPrefix.Length..].Trim('"', '\r'))
            // Many tools start a line with the name of a disk.
            .Where(pattern => !pattern.StartsWith("/dev/", StringComparison.Ordinal));
    }
}
