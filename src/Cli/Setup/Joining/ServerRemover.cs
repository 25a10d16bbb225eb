using System.Net;
using Cavra.Actors.Cli.Backups;
using Cavra.Actors.Installation.Network;

namespace Cavra.Actors.Cli.Setup.Joining;

/// <summary>Implements <c>cavra setup --remove-server</c>, which makes the cluster forget a stopped server.</summary>
internal sealed class ServerRemover(CliContext context, ServerConfigurationFiles files)
{
    internal async Task<int> RemoveAsync(string address)
    {
        if (files.Database is not { } connectionString)
            throw CliFailureException.WithCode("installation_not_found", "this machine is not a server. Run this on one that stays.", ExitCodes.Usage);
        if (!IPAddress.TryParse(address, out var peer))
            throw CreateError($"'{address}' is not an IP address. `cavra doctor` shows the address of a missing server.");
        var isRunning = await ServerJoinProtocol.CanConnectAsync(peer.ToString(), files.ClusterPorts[0], context.CancellationToken);
        var client = DatabaseClient.FromConnectionString(context.CreateRunner(), connectionString);
        await client.EnsureReachableAsync();
        var database = await RestoredDatabase.OpenAsync(client);

        // A server that was renamed still has a row under its old name.
        var silent = isRunning ? "AND seen_at < now() - interval '2 minutes'" : "";
        var names = await database.QueryAsync(
            $"DELETE FROM known_servers WHERE address = {DatabaseClient.QuoteText(peer.ToString())} {silent} RETURNING name");
        if (isRunning && names.Length == 0)
            throw CliFailureException.WithCode("instance_running", $"the server at {peer} is still running. Stop it first.", ExitCodes.Usage);
        if (isRunning)
        {
            context.Report($"Removed {names.ReplaceLineEndings(", ")}. Another server now runs at {peer}.");
            return ExitCodes.Ok;
        }

        var hadAccess = client.IsLocal && await new LocalDatabaseSharer(context, client).TryRevokeAsync(peer);
        if (names.Length == 0 && !hadAccess) throw CreateError($"the cluster has no server at {peer}.");
        context.Report($"Removed the server at {peer}{(hadAccess ? ", and its access to PostgreSQL" : "")}. Remove it from your proxy too.");
        return ExitCodes.Ok;
    }

    private static CliFailureException CreateError(string message) => CliFailureException.WithCode("answer_invalid", message, ExitCodes.Usage);
}
