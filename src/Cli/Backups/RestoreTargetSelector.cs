using System.Data.Common;
using System.Security.Cryptography;
using Cavra.Actors.Cli.Setup;
using Cavra.Actors.Cli.Setup.Joining;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Installation.Network;
using Cavra.Actors.Installation.Processes;

namespace Cavra.Actors.Cli.Backups;

/// <summary>Chooses the database that a restore loads: this machine's setting, the backup's, or else this machine's own PostgreSQL.</summary>
internal sealed class RestoreTargetSelector(ProgramRunner runner, CliOutputPrinter printer, BackupLocations locations)
{
    /// <summary>Returns the connection string, or null for an embedded database.</summary>
    internal async Task<string?> SelectAsync(string? saved, bool isTrial)
    {
        if ((locations.Database ?? saved) is not { } chosen) return null;
        var client = DatabaseClient.FromConnectionString(runner, chosen);
        if (client.IsLocal) return chosen;
        if (isTrial && saved is not null && IsSamePlace(client, DatabaseClient.FromConnectionString(runner, saved)))
            return await UseLocalAsync(client);

        // A server that has joined names the first server's PostgreSQL, which is lost with that machine.
        if (locations.IsPackaged && LocalDatabaseSharer.IsShared(chosen) && !await CanConnectAsync(client))
        {
            printer.PrintStatus($"warning: {client.Variables["PGHOST"]} does not answer. If it returns, keep its Cavra stopped, or schedules run twice.");
            return await UseLocalAsync(client);
        }

        await client.WithDatabase("postgres").EnsureReachableAsync();
        return chosen;
    }

    private static bool IsSamePlace(DatabaseClient one, DatabaseClient other) => one.Name == other.Name
        && string.Equals(one.Variables.GetValueOrDefault("PGHOST"), other.Variables.GetValueOrDefault("PGHOST"), StringComparison.OrdinalIgnoreCase);

    private static Task<bool> CanConnectAsync(DatabaseClient client) => ServerJoinProtocol.CanConnectAsync(
        client.Variables["PGHOST"], int.Parse(client.Variables["PGPORT"], CultureInfo.InvariantCulture), CancellationToken.None);

    private async Task<string> UseLocalAsync(DatabaseClient original)
    {
        if (!locations.IsPackaged || await runner.RunAsync(SetupDatabase.LocalPsql, "SHOW port") is not (0, var port, _))
            throw CliFailureException.WithCode("database_missing",
                $"the database on {original.Variables["PGHOST"]} cannot be used. Install postgresql, or name another database in CAVRA_DATABASE.");
        printer.PrintStatus($"Using this machine's PostgreSQL instead of the one on {original.Variables["PGHOST"]}.");
        return new DbConnectionStringBuilder
        {
            ["Host"] = "127.0.0.1",
            ["Port"] = port,
            ["Database"] = original.Name,
            ["Username"] = original.User,
            ["Password"] = original.Variables.GetValueOrDefault("PGPASSWORD") ?? RandomNumberGenerator.GetHexString(48, lowercase: true),
        }.ConnectionString;
    }
}
