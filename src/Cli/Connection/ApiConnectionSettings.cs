using Cavra.Actors.Installation.Files;

namespace Cavra.Actors.Cli.Connection;

/// <summary>The server URL and bearer token for API requests.</summary>
/// <param name="BaseUrl">The base URL, without a trailing slash.</param>
internal sealed record ApiConnectionSettings(Uri BaseUrl, string Token)
{
    /// <summary>
    /// Resolves the URL and token from <c>--api</c> and <c>--token</c>, then <c>CAVRA_API</c> and <c>CAVRA_TOKEN</c>, then the
    /// <c>dev.json</c> of the running development instance (in a cluster, that of the first running API server). A development token is
    /// sent only to the server that issued it.
    /// </summary>
    /// <exception cref="CliFailureException">No URL or no token is configured.</exception>
    internal static ApiConnectionSettings Resolve(CliContext context, string? api, string? token, string? identity, string defaultIdentity)
    {
        var devFiles = FindDevFiles(context);
        api ??= context.GetVariable("CAVRA_API");
        var address = api ?? devFiles.FirstOrDefault()?.Api ?? throw new ApiUnreachableException(
            $"no server is configured. Start one with `{context.CommandName} up`, or set --api URL (CAVRA_API) and --token TOKEN (CAVRA_TOKEN).");
        if (!Uri.TryCreate(address.TrimEnd('/'), UriKind.Absolute, out var uri) || uri.Scheme is not ("http" or "https"))
            throw new CliFailureException($"'{address}' is not a valid HTTP or HTTPS URL.", ExitCodes.Usage);
        if (identity is null && (token ?? context.GetVariable("CAVRA_TOKEN")) is { } explicitToken)
            return new ApiConnectionSettings(uri, explicitToken);
        var devFile = devFiles.Find(d => Uri.TryCreate(d.Api.TrimEnd('/'), UriKind.Absolute, out var devUri) && devUri == uri)
            ?? throw new CliFailureException(
                $"no token for {uri}. Set --token or CAVRA_TOKEN. Development tokens are sent only to the instance that issued them.",
                ExitCodes.Usage
            );
        return devFile.Tokens.TryGetValue(identity ?? defaultIdentity, out var devToken)
            ? new ApiConnectionSettings(uri, devToken)
            : throw new CliFailureException(
                $"unknown development identity '{identity ?? defaultIdentity}'. Available identities: {string.Join(", ", devFile.Tokens.Keys)}.",
                ExitCodes.Usage
            );
    }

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

    private static List<DevFile> FindDevFiles(CliContext context)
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
