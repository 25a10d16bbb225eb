using System.Text.RegularExpressions;

namespace Cavra.Actors.Domain.Sources;

/// <summary>The parsed URL of a Git repository.</summary>
/// <param name="IsSsh">True for SSH, false for HTTPS.</param>
/// <param name="Host">The server's name or IP address.</param>
public sealed record RepositoryAddress(bool IsSsh, string Host, int Port)
{
    private const int SshPort = 22;
    private const int HttpsPort = 443;

    /// <summary>The validation message for an invalid repository URL.</summary>
    public const string FormatErrorMessage = "must be https://HOST/PATH, ssh://USER@HOST/PATH or USER@HOST:PATH, without a password or token";

    /// <summary>The user name in the URL, or null if it has none.</summary>
    public string? User { get; private init; }

    /// <summary>The repository's path on the server, as written after the separator that follows the host or port.</summary>
    public string Path { get; private init; } = "";

    /// <summary>The URL to pass to git. An HTTPS URL has no user name, so that git can read a public repository anonymously.</summary>
    public string Url => Prefix + Path;

    /// <summary>The user name to send with a token over HTTPS. Most servers accept any name, but Bitbucket checks it.</summary>
    public string TokenUser => User ?? (Host.Equals("bitbucket.org", StringComparison.OrdinalIgnoreCase) ? "x-token-auth" : "git");

    private string Prefix { get; init; } = "";

    /// <summary>Parses a repository URL, or returns null if it is invalid.</summary>
    public static RepositoryAddress? ParseUrl(string text)
    {
        if (RepositoryUrlRegex.Match(text) is not { Success: true } match)
            return null;
        var isSsh = !match.Groups["https"].Success;
        var port = match.Groups["port"] is { Success: true } portGroup ? int.Parse(portGroup.ValueSpan, CultureInfo.InvariantCulture)
            : isSsh ? SshPort : HttpsPort;
        var (userGroup, path) = (match.Groups["user"], match.Groups["path"]);
        var user = userGroup.Success ? Uri.UnescapeDataString(userGroup.Value) : null;
        if (port is 0 or > ushort.MaxValue || (!isSsh && user is not null && SecretUserRegex.IsMatch(user))) return null;
        var prefix = text[..path.Index];
        return new(isSsh, match.Groups["host"].Value.Trim('[', ']'), port)
        {
            User = user,
            Path = path.Value,
            Prefix = isSsh || user is null ? prefix : prefix.Remove(userGroup.Index, userGroup.Length + 1),
        };
    }

    /// <summary>Returns whether both addresses have the same protocol, host and port.</summary>
    public bool IsSameServer(RepositoryAddress other) =>
        IsSsh == other.IsSsh && Port == other.Port && Host.Equals(other.Host, StringComparison.OrdinalIgnoreCase);

    /// <summary>Returns the address of another repository on the same server, or null if the path is invalid.</summary>
    public RepositoryAddress? WithPath(string path) => ParseUrl(Prefix + path) is { } other && other.IsSameServer(this) ? other : null;

    /// <summary>Resolves the URL of one of this repository's submodules. Returns null if the URL is invalid.</summary>
    public RepositoryAddress? ResolveSubmoduleUrl(string url)
    {
        if (!url.StartsWith("./", StringComparison.Ordinal) && !url.StartsWith("../", StringComparison.Ordinal))
        {
            // Developers often record SSH URLs. The commit ID determines the content, so HTTPS to the same host gives the same result.
            var absolute = ParseUrl(url);
            var isSshOnThisHost = absolute is { IsSsh: true } && absolute.Host.Equals(Host, StringComparison.OrdinalIgnoreCase);
            return isSshOnThisHost && !IsSsh ? WithPath(absolute!.Path.TrimStart('/')) : absolute;
        }

        var segments = Path.TrimEnd('/').Split('/').ToList();
        foreach (var segment in url.Split('/', StringSplitOptions.RemoveEmptyEntries).Where(s => s != "."))
        {
            if (segment != "..") segments.Add(segment);
            else if (segments.Count > 0) segments.RemoveAt(segments.Count - 1);
            else return null;
        }

        return WithPath(string.Join('/', segments));
    }

    /// <summary>Returns whether the text is a valid Git branch or tag name.</summary>
    public static bool IsValidRefName(string text) => RefNameRegex.IsMatch(text) && !text.Contains("..", StringComparison.Ordinal)
        && !text.Contains("//", StringComparison.Ordinal) && !text.Contains("@{", StringComparison.Ordinal)
        && !text.Split('/').Any(part => part.StartsWith('.') || part.EndsWith(".lock", StringComparison.Ordinal));

    /// <summary>Returns whether the text is a valid folder path in a repository. An empty path means the root.</summary>
    public static bool IsValidFolderPath(string text) =>
        !text.StartsWith('/') && !text.Any(c => char.IsControl(c) || c == '\\') && !text.Split('/').Any(part => part is "." or ".." or ".git");

    private static BoundedRegex RepositoryUrlRegex => field ??= new(
        """
        \A(?:
            (?<https>https)://(?:(?<user>(?:[A-Za-z0-9._~+-]|%[0-9A-Fa-f]{2})+)@)?
                (?<host>[A-Za-z0-9][A-Za-z0-9.-]*|\[[0-9A-Fa-f:.]+\])(?::(?<port>[0-9]{1,5}))?/(?![/-])(?<path>[^\s?\#\\]+)
          | ssh://(?:(?<user>[A-Za-z0-9_][A-Za-z0-9._-]*)@)?
                (?<host>[A-Za-z0-9][A-Za-z0-9.-]*|\[[0-9A-Fa-f:.]+\])(?::(?<port>[0-9]{1,5}))?/(?!-)(?<path>[^\s\\]+)
          | (?<user>[A-Za-z0-9_][A-Za-z0-9._-]*)@(?<host>[A-Za-z0-9][A-Za-z0-9.-]*):(?!-)(?<path>[^\s\\:]+)
        )\z
        """,
        RegexOptions.IgnorePatternWhitespace | RegexOptions.ExplicitCapture);

    // Some servers accept a token in place of the user name. Matches an encoded password, known token prefixes and long random strings.
    private static BoundedRegex SecretUserRegex => field ??= new(
        @"[:\p{Cc}]|\A(?:gh[pousr]_|github_pat_|gl(?:pat|dt|cbt|oas)-|BBDC-)|(?=[A-Za-z]*[0-9])[A-Za-z0-9]{24}|.{65}");

    private static BoundedRegex RefNameRegex => field ??= new("""\A(?![-/])[^\s~^:?*\[\\\p{Cc}]{1,200}(?<![/.])\z""");
}
