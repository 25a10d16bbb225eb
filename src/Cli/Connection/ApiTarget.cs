using Cavra.Actors.Installation.Files;

namespace Cavra.Actors.Cli.Connection;

/// <summary>Which API to talk to, and as whom.</summary>
/// <param name="Api">Base address, without a slash at its end.</param>
/// <param name="Token">Bearer token.</param>
internal sealed record ApiTarget(Uri Api, string Token)
{
    /// <summary>
    /// From <c>--api</c> and <c>--token</c>, else <c>CAVRA_API</c> and <c>CAVRA_TOKEN</c>, else the running development installation's
    /// <c>dev.json</c>, of a cluster that of its first API host that runs. A development token is only ever given to the API that it belongs to.
    /// </summary>
    /// <exception cref="CliFailureException">Nothing says where the API is, or who asks.</exception>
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

    /// <summary>The data directory that this command line means: configured, else the nearest <c>.cavra</c> upwards, else the script's.</summary>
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

    /// <summary>The running development installation's file; null when none runs here.</summary>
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

    /// <summary>Leaves the token out.</summary>
    public override string ToString() => Api.ToString();
}
