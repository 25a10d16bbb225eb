using Cavra.Actors.Cli.Backups;
using Cavra.Actors.Cli.Processes;

namespace Cavra.Actors.Cli.Setup;

/// <summary>Checks that a database belongs to this server's installation, and moves the installation to an empty database.</summary>
internal sealed class InstallationDatabase(CliContext context, ServerConfigurationFiles files)
{
    private const string IdState = "INSTALLATION";

    /// <summary>What <see cref="ReadIdAsync"/> returns for a database without Cavra's tables.</summary>
    private const string Empty = "";

    private const string RestoreAdvice = "To load a backup into it, name it in /etc/cavra/settings.json and run `sudo cavra restore FILE --replace`.";

    /// <summary>Fails unless the configured database is the one that this server has run on.</summary>
    internal async Task CheckCurrentAsync()
    {
        if (files.State[IdState] is { } own && await ReadIdAsync(files.Database) is { } found && found != own)
            throw CreateMismatchError(found, RestoreAdvice);
    }

    /// <summary>Records the installation of a server that has started, without saving.</summary>
    internal async Task RememberAsync()
    {
        if (files.State[IdState] is null && await ReadIdAsync(files.Database) is { Length: > 0 } id) files.State[IdState] = id;
    }

    /// <summary>Returns whether the installation must be moved to a newly named database. Fails if that belongs to another one.</summary>
    internal async Task<bool> NeedsMoveAsync(string database)
    {
        if (files.Database is null || files.Database == database) return false;
        var current = await ReadIdAsync(files.Database);
        var own = files.State[IdState] ?? current;
        var hasRun = own is { Length: > 0 } || (own is null && files.State["STARTED_WITH"] is not null);
        if (!hasRun || await ReadIdAsync(database) is not { } found || found == own) return false;
        if (found != Empty) return own is null ? false : throw CreateMismatchError(found, "Name an empty database to move this one there.");
        return current is { Length: > 0 } && current == own
            ? true
            : throw CreateMismatchError(found, "The current one cannot be read, so its data cannot be moved. " + RestoreAdvice);
    }

    /// <summary>Stops the server and copies its data. The old database stays as it is. After a failure, the server runs on it again.</summary>
    internal async Task MoveAsync(string database)
    {
        // Copying takes as long as the data needs.
        var runner = AdminPrograms.CreateRunner(context.CancellationToken);
        var source = DatabaseClient.FromConnectionString(runner, files.Database!);
        var target = await DatabaseRestorer.InspectAsync(DatabaseClient.FromConnectionString(runner, database), canUseSuperuser: false);
        var locations = BackupLocations.ForServer(context.WithoutLogins([]), null);
        var units = Array.FindAll(await locations.ListUnitsAsync(runner), unit => !unit.Contains('@', StringComparison.Ordinal));
        var dump = Path.Combine(locations.Data.Root, BackupLocations.StagingPrefix + BackupManifest.DumpPath);
        context.Report($"Stopping the server, to move its data to {target.Description}");
        try
        {
            foreach (var unit in Enumerable.Reverse(units)) await runner.RunOrFailAsync(["systemctl", "stop", unit]);
            await source.EnsureUnusedAsync();
            File.Delete(dump);
            await BackupWriter.CreatePrivateFile(dump).DisposeAsync();
            await target.CopyAsync(dump, await source.DumpAsync(dump));
            await files.SaveDatabaseAsync(database);
            await files.SaveHostAsync();
            context.Report($"The old database {source.Name} still has its data. Drop it once you no longer need it.");
        }
        finally
        {
            File.Delete(dump);
            foreach (var unit in units) await AdminPrograms.Uninterruptible.RunAsync(["systemctl", "start", unit]);
        }
    }

    private static CliFailureException CreateMismatchError(string found, string advice) => CliFailureException.WithCode(
        "database_mismatch", $"the database {(found == Empty ? "is empty" : "belongs to another installation")}. {advice}", ExitCodes.Usage);

    /// <summary>Returns null if the database cannot be asked, for example because only the server's own user can log in.</summary>
    private async Task<string?> ReadIdAsync(string? connectionString)
    {
        if (connectionString is null) return null;
        try
        {
            var database = await RestoredDatabase.OpenAsync(DatabaseClient.FromConnectionString(context.CreateRunner(), connectionString));
            return database.Has("installation") ? await database.QueryAsync("SELECT installation_id FROM installation") : null;
        }
        catch (CliFailureException error)
        {
            return error.Code == "installation_not_found" ? Empty : null;
        }
    }
}
