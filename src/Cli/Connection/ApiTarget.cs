using Cavra.Actors.Installation.Files;

namespace Cavra.Actors.Cli.Connection;

/// <summary>The server URL and bearer token for API requests.</summary>
/// <param name="Api">The base URL, without a trailing slash.</param>
internal sealed record ApiTarget(Uri Api, string Token)
{
    /// <summary>
    /// Resolves the URL and token from <c>--api</c> and <c>--token</c>, then <c>CAVRA_API</c> and <c>CAVRA_TOKEN</c>, then the
    /// <c>dev.json</c> of the running development instance (in a cluster, that of the first running API server). A development token is
    /// sent only to the server that issued it.
    /// </summary>
    /// <exception cref="CliFailureException">No URL or no token is configured.</exception>
    internal static ApiTarget Find(CliContext context, string? api, string? token, string? asName, string defaultName)
    {
        var running = FindDevFiles(context);
        api ??= context.Variable("CAVRA_API");
        var address = api ?? running.FirstOrDefault()?.Api ?? throw new NoApiException(
            $"no server is configured. Start one with `{context.CommandName} up`, or set --api URL (CAVRA_API) and --token TOKEN (CAVRA_TOKEN).");
        if (!Uri.TryCreate(address.TrimEnd('/'), UriKind.Absolute, out var uri) || uri.Scheme is not ("http" or "https"))
            throw new CliFailureException($"'{address}' is not a valid HTTP or HTTPS URL.", ExitCodes.Usage);
        if (asName is null && (token ?? context.Variable("CAVRA_TOKEN")) is { } given)
            return new ApiTarget(uri, given);
        var dev = running.Find(d => Uri.TryCreate(d.Api.TrimEnd('/'), UriKind.Absolute, out var own) && own == uri)
            ?? throw new CliFailureException(
                $"no token for {uri}. Set --token or CAVRA_TOKEN. Development tokens are sent only to the instance that issued them.",
                ExitCodes.Usage
            );
        return dev.Tokens.TryGetValue(asName ?? defaultName, out var known)
            ? new ApiTarget(uri, known)
            : throw new CliFailureException(
                $"unknown development identity '{asName ?? defaultName}'. Available identities: {string.Join(", ", dev.Tokens.Keys)}.",
                ExitCodes.Usage
            );
    }

    /// <summary>
    /// Returns the data directory: <c>CAVRA_DATA</c> if set, otherwise the nearest <c>.cavra</c> in the current directory or its parents,
    /// otherwise the one next to the <c>cavra</c> script.
    /// </summary>
    internal static DataDirectory FindData(CliContext context)
    {
        if (context.Variable("CAVRA_DATA") is { } configured) return DataDirectory.From(configured, context.CurrentDirectory);
        for (var folder = context.CurrentDirectory; folder is not null; folder = Path.GetDirectoryName(folder))
        {
            var candidate = DataDirectory.From(null, folder);
            if (Directory.Exists(candidate.Root)) return candidate;
        }
        return DataDirectory.From(null, context.Variable("CAVRA_HOME") ?? context.CurrentDirectory);
    }

    /// <summary>Returns the connection file of the running development instance, or null if no instance is running.</summary>
    internal static DevFile? FindDevFile(CliContext context) => FindDevFiles(context).FirstOrDefault();

    private static List<DevFile> FindDevFiles(CliContext context)
    {
        try
        {
            return [.. DevFile.ReadAll(FindData(context))];
        }
        catch (UnauthorizedAccessException)
        {
            return [];
        }
    }

    /// <summary>Returns only the URL, so that the token is never printed.</summary>
    public override string ToString() => Api.ToString();
}
