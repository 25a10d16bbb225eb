using System.Text.RegularExpressions;

namespace Cavra.Actors.Domain.Sources;

/// <summary>The server address of a Git repository.</summary>
/// <param name="IsSsh">True for SSH, false for HTTPS.</param>
/// <param name="Host">The server's name or IP address.</param>
public sealed partial record RepositoryAddress(bool IsSsh, string Host, int Port)
{
    private const int SshPort = 22;
    private const int HttpsPort = 443;

    /// <summary>The validation message for an invalid repository URL.</summary>
    public const string FormatErrorMessage = "must be https://HOST/PATH, ssh://USER@HOST/PATH or USER@HOST:PATH, without a password";

    /// <summary>Parses a repository URL, or returns null if it is invalid.</summary>
    public static RepositoryAddress? ParseUrl(string text)
    {
        if (RepositoryUrlRegex().Match(text) is not { Success: true } match)
            return null;
        var isSsh = !match.Groups["https"].Success;
        var port = match.Groups["port"] is { Success: true } portGroup ? int.Parse(portGroup.ValueSpan, CultureInfo.InvariantCulture)
            : isSsh ? SshPort : HttpsPort;
        return port is > 0 and <= ushort.MaxValue ? new(isSsh, match.Groups["host"].Value.Trim('[', ']'), port) : null;
    }

    /// <summary>Returns whether the text is a valid Git branch or tag name.</summary>
    public static bool IsValidRefName(string text) => RefNameRegex().IsMatch(text) && !text.Contains("..", StringComparison.Ordinal)
        && !text.Contains("//", StringComparison.Ordinal) && !text.Contains("@{", StringComparison.Ordinal)
        && !text.Split('/').Any(part => part.StartsWith('.') || part.EndsWith(".lock", StringComparison.Ordinal));

    /// <summary>Returns whether the text is a valid folder path in a repository. An empty path means the root.</summary>
    public static bool IsValidFolderPath(string text) =>
        !text.StartsWith('/') && !text.Any(c => char.IsControl(c) || c == '\\') && !text.Split('/').Any(part => part is "." or ".." or ".git");

    [GeneratedRegex("""
        \A(?:
            (?<https>https)://(?<host>[A-Za-z0-9][A-Za-z0-9.-]*|\[[0-9A-Fa-f:.]+\])(?::(?<port>[0-9]{1,5}))?/(?![/-])[^\s?\#\\]+
          | ssh://[A-Za-z0-9_][A-Za-z0-9._-]*@(?<host>[A-Za-z0-9][A-Za-z0-9.-]*|\[[0-9A-Fa-f:.]+\])(?::(?<port>[0-9]{1,5}))?/(?!-)[^\s\\]+
          | [A-Za-z0-9_][A-Za-z0-9._-]*@(?<host>[A-Za-z0-9][A-Za-z0-9.-]*):(?!-)[^\s\\:]+
        )\z
        """, RegexOptions.IgnorePatternWhitespace | RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 1000)]
    private static partial Regex RepositoryUrlRegex();

    [GeneratedRegex("""\A(?![-/])[^\s~^:?*\[\\\p{Cc}]{1,200}(?<![/.])\z""", RegexOptions.None, matchTimeoutMilliseconds: 1000)]
    private static partial Regex RefNameRegex();
}
