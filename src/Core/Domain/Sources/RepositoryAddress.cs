using System.Text.RegularExpressions;

namespace Cavra.Actors.Domain.Sources;

/// <summary>Where a git repository is.</summary>
/// <param name="IsSsh">Whether it is reached by SSH; else by HTTPS.</param>
/// <param name="Host">Name or address of its server.</param>
/// <param name="Port">The server's port.</param>
public sealed partial record RepositoryAddress(bool IsSsh, string Host, int Port)
{
    private const int SshPort = 22;
    private const int HttpsPort = 443;

    /// <summary>What an address must look like.</summary>
    public const string Rule = "must be https://HOST/PATH, ssh://USER@HOST/PATH or USER@HOST:PATH, without a password";

    /// <summary>Reads an address; null when it is none.</summary>
    public static RepositoryAddress? Read(string text)
    {
        if (Pattern().Match(text) is not { Success: true } match) return null;
        var isSsh = !match.Groups["https"].Success;
        var port = match.Groups["port"] is { Success: true } given ? int.Parse(given.ValueSpan, CultureInfo.InvariantCulture)
            : isSsh ? SshPort : HttpsPort;
        return port is > 0 and <= ushort.MaxValue ? new(isSsh, match.Groups["host"].Value.Trim('[', ']'), port) : null;
    }

    /// <summary>Whether a text may name a branch or tag, as git has it.</summary>
    public static bool IsRef(string text) => Ref().IsMatch(text) && !text.Contains("..", StringComparison.Ordinal)
        && !text.Contains("//", StringComparison.Ordinal) && !text.Contains("@{", StringComparison.Ordinal)
        && !text.Split('/').Any(part => part.StartsWith('.') || part.EndsWith(".lock", StringComparison.Ordinal));

    /// <summary>Whether a text may name a folder of a repository; empty is the whole of it.</summary>
    public static bool IsFolder(string text) =>
        !text.StartsWith('/') && !text.Any(c => char.IsControl(c) || c == '\\') && !text.Split('/').Any(part => part is "." or ".." or ".git");

    [GeneratedRegex("""
        \A(?:
            (?<https>https)://(?<host>[A-Za-z0-9][A-Za-z0-9.-]*|\[[0-9A-Fa-f:.]+\])(?::(?<port>[0-9]{1,5}))?/(?![/-])[^\s?\#\\]+
          | ssh://[A-Za-z0-9_][A-Za-z0-9._-]*@(?<host>[A-Za-z0-9][A-Za-z0-9.-]*|\[[0-9A-Fa-f:.]+\])(?::(?<port>[0-9]{1,5}))?/(?!-)[^\s\\]+
          | [A-Za-z0-9_][A-Za-z0-9._-]*@(?<host>[A-Za-z0-9][A-Za-z0-9.-]*):(?!-)[^\s\\:]+
        )\z
        """, RegexOptions.IgnorePatternWhitespace | RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 1000)]
    private static partial Regex Pattern();

    [GeneratedRegex("""\A(?![-/])[^\s~^:?*\[\\\p{Cc}]{1,200}(?<![/.])\z""", RegexOptions.None, matchTimeoutMilliseconds: 1000)]
    private static partial Regex Ref();
}
