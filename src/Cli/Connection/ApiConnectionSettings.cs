using Cavra.Actors.Cli.Login;
using Cavra.Actors.Installation.Files;

namespace Cavra.Actors.Cli.Connection;

/// <summary>The server URL and bearer token for API requests.</summary>
/// <param name="BaseUrl">The base URL, without a trailing slash.</param>
internal sealed record ApiConnectionSettings(Uri BaseUrl, string Token)
{
    /// <summary>The saved login that keeps the token fresh, or null if the token is fixed.</summary>
    internal SavedLogin? Login { get; init; }

    /// <summary>The PEM certificates of the CAs that are trusted for the server besides the system's, or null.</summary>
    internal string? CaPem { get; init; }

    /// <summary>Where the token came from, for display.</summary>
    internal string TokenOrigin { get; init; } = "";

    /// <summary>Whether the token belongs to a test user of a local development instance.</summary>
    internal bool IsDevelopment { get; init; }

    /// <summary>Returns the token to send now. A saved login is refreshed first if its token has expired.</summary>
    internal Task<string> GetTokenAsync(CancellationToken cancellationToken) => Login?.GetTokenAsync(cancellationToken) ?? Task.FromResult(Token);

    /// <summary>Returns the URL of a console page, such as <c>/executions/42</c>.</summary>
    internal string GetConsoleUrl(string path) => ServerUrlParser.Format(BaseUrl) + path;

    /// <summary>
    /// Returns the data directory: <c>CAVRA_DATA</c> if set, otherwise the nearest <c>.cavra</c> in the current directory or its parents,
    /// otherwise the one next to the <c>cavra</c> script.
    /// </summary>
    internal static DataDirectory FindDataDirectory(CliContext context)
    {
        var configured = context.GetVariable("CAVRA_DATA");
        if (configured is not null) return DataDirectory.FromConfiguredPath(configured, context.CurrentDirectory);
        for (var folder = context.CurrentDirectory; folder is not null; folder = Path.GetDirectoryName(folder))
        {
            var candidate = DataDirectory.FromConfiguredPath(null, folder);
            if (Directory.Exists(candidate.Root)) return candidate;
        }
        return DataDirectory.FromConfiguredPath(null, context.GetVariable("CAVRA_HOME") ?? context.CurrentDirectory);
    }

    /// <summary>Returns the connection file of the running development instance, or null if no instance is running.</summary>
    internal static DevFile? FindDevFile(CliContext context) => FindDevFiles(context).FirstOrDefault();

    internal static List<DevFile> FindDevFiles(CliContext context)
    {
        try
        {
            return [.. DevFile.ReadAll(FindDataDirectory(context))];
        }
        catch (UnauthorizedAccessException)
        {
            return [];
        }
    }

    /// <summary>Returns only the URL, so that the token is never printed.</summary>
    public override string ToString() => BaseUrl.ToString();
}
