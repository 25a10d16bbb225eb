using Cavra.Actors.Cli.Dev.Up;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Installation.Files;

namespace Cavra.Actors.Cli.Backups;

/// <summary>Restores a verified backup. The installation's database and files stay in place until their replacements are complete.</summary>
internal sealed class InstallationRestorer(CliContext context, BackupReader backup, BackupLocations locations)
{
    private const string ExternalDatabaseRoot = "/var/lib/cavra-actors";

    private readonly BackupTools _tools = new(context.CancellationToken);
    private readonly CliOutputPrinter _printer = new(context, isJson: false);
    private readonly string _stamp = context.Time.GetUtcNow().ToString("yyyyMMddHHmmss", CultureInfo.InvariantCulture);
    private readonly ServerSettingsFiles _saved = ServerSettingsFiles.Read(name => backup.ReadTextOrNull(BackupManifest.SettingsPrefix + name));

    internal async Task RestoreAsync(bool shouldReplace)
    {
        var database = await ValidateAsync(shouldReplace);
        var isNew = !Directory.Exists(locations.Data.Root);
        var hadLockFile = File.Exists(locations.Data.LockFile);
        using var instanceLock = DataDirectoryLock.TryAcquire(locations.Data)
            ?? throw new CliFailureException($"an instance is running in {locations.Data.Root}. Stop it first: {context.CommandName} down");
        if (isNew && locations.IsPackaged) await _tools.RunAsync(["chown", "cavra:cavra", locations.Data.Root]);
        if (!hadLockFile) await AdoptOwnerAsync(locations.Data.LockFile);
        using var data = new StagedDirectory(locations.Data.Root, _stamp);
        backup.Extract(BackupManifest.DataPrefix, data.Root);
        foreach (var entry in Directory.GetFileSystemEntries(data.Root)) await AdoptOwnerAsync(entry);
        using var settings = await StageSettingsAsync();
        var externalHome = await RestoreDatabaseAsync(database, data);
        string[] embeddedNames = database is null ? ["postgres", PrivateDatabaseLocation.LocationFileName] : [];
        foreach (var previous in new[] { data.Commit(["keys", "anchors", "credentials", .. embeddedNames]), settings?.Commit() }.OfType<string>())
            _printer.PrintLine($"The previous files are in {previous}.");
        if (externalHome is not null) PrivateDatabaseLocation.ClaimOwnership(externalHome, locations.Data.Root);
    }

    /// <summary>Checks that the restore can proceed. Returns the external database, or null for an embedded one.</summary>
    private async Task<DatabaseRestorer?> ValidateAsync(bool shouldReplace)
    {
        if (locations.SettingsDirectory is not null && (_saved.GetValue("DATA") ?? BackupLocations.PackageData) is var savedData
            && Path.TrimEndingDirectorySeparator(savedData) != Path.TrimEndingDirectorySeparator(locations.Data.Root))
            throw new CliFailureException($"the backup's data directory is {savedData}, not {locations.Data.Root}. To restore there, set CAVRA_DATA.");
        if (locations.IsPackaged && !Directory.Exists(BackupLocations.PackageSettings))
            throw new CliFailureException("this is a backup of a server. Install the Cavra package first, or pass --settings DIR.");
        var connectionString = locations.Database ?? _saved.Database;
        if (connectionString is null && !backup.Manifest.IsEmbedded)
            throw new CliFailureException("the backup does not name its database. Set CAVRA_DATABASE to the connection string.");
        var database = connectionString is null
            ? null
            : await DatabaseRestorer.InspectAsync(DatabaseClient.FromConnectionString(_tools, connectionString), locations.IsPackaged);
        var existing = database is { HasData: true } ? database.Description
            : Directory.Exists(locations.Data.KeysDirectory) || locations.FindEmbeddedHome() is not null ? locations.Data.Root : null;
        return existing is null || shouldReplace
            ? database
            : throw new CliFailureException($"{existing} already has data. Nothing was changed. To set it aside and restore, pass --replace.");
    }

    private async Task AdoptOwnerAsync(string path)
    {
        if (Environment.IsPrivilegedProcess) await _tools.RunAsync(["chown", "-hR", $"--reference={locations.Data.Root}", path]);
    }

    private async Task<StagedDirectory?> StageSettingsAsync()
    {
        if (locations.SettingsDirectory is not { } directory) return null;
        var staged = new StagedDirectory(directory, _stamp);
        try
        {
            backup.Extract(BackupManifest.SettingsPrefix, staged.Root);
            // The database may have moved, or its password may have changed, since the backup.
            if (locations.Database is { } current && current != _saved.Database)
            {
                if (_saved.Json is null) await BackupWriter.CreatePrivateFile(Path.Combine(staged.Root, ServerSettingsFiles.JsonName)).DisposeAsync();
                _saved.WriteWithDatabase(staged.Root, current);
            }

            foreach (var entry in backup.Manifest.Entries.Where(e => e.Path.StartsWith(BackupManifest.SettingsPrefix, StringComparison.Ordinal)))
            {
                var path = Path.Combine(staged.Root, entry.Path[BackupManifest.SettingsPrefix.Length..]);
                if (Environment.IsPrivilegedProcess && (await _tools.TryRunAsync(["chown", "-h", entry.Owner, path])).ExitCode != 0)
                    _printer.PrintStatus($"warning: {entry.Path} now belongs to root, because {entry.Owner} does not exist on this machine");
            }

            return staged;
        }
        catch
        {
            staged.Dispose();
            throw;
        }
    }

    /// <summary>Returns the directory of a new embedded database if it is outside the data directory.</summary>
    private async Task<string?> RestoreDatabaseAsync(DatabaseRestorer? database, StagedDirectory data)
    {
        var dump = Path.Combine(data.Root, BackupLocations.StagingPrefix + BackupManifest.DumpPath);
        backup.ExtractFile(BackupManifest.DumpPath, dump);
        await _tools.RunAsync([BackupTools.FindPostgresProgram("pg_restore"), "--list", dump]);
        var units = await locations.ListUnitsAsync(_tools);
        try
        {
            foreach (var unit in Enumerable.Reverse(units)) await _tools.RunAsync(["systemctl", "stop", unit]);
            if (database is null) return await RestoreEmbeddedAsync(dump, data);
            if (await database.RestoreAsync(dump, backup.Manifest.Roles, _stamp) is { } previous)
                _printer.PrintLine($"The previous database is now named {previous}.");
            return null;
        }
        catch
        {
            foreach (var unit in units) await BackupTools.Uninterruptible.TryRunAsync(["systemctl", "start", unit]);
            throw;
        }
        finally
        {
            File.Delete(dump);
        }
    }

    private async Task<string?> RestoreEmbeddedAsync(string dump, StagedDirectory data)
    {
        if (locations.FindEmbeddedHome() is { } current && EmbeddedDatabase.FindSocketDirectory(current) is not null)
            throw new CliFailureException($"PostgreSQL is running in {current}. Stop it first: {context.CommandName} down");
        var user = Environment.IsPrivilegedProcess ? await _tools.RunAsync(["stat", "-Lc", "%U", locations.Data.Root]) : Environment.UserName;
        if (user == "root") user = (await _tools.TryRunAsync(["id", "postgres"])).ExitCode == 0 ? "postgres" : "nobody";
        var isReachable = (await _tools.TryRunAsync(BackupTools.AsUser(user, "test", "-x", data.Root))).ExitCode == 0;
        var home = isReachable ? Path.Combine(data.Root, "postgres") : Path.Combine(ExternalDatabaseRoot, Guid.NewGuid().ToString("N"));
        await EmbeddedDatabase.CreateAsync(_tools, home, user);
        await using (var embedded = await EmbeddedDatabase.OpenAsync(_tools, home))
            await (await DatabaseRestorer.InspectAsync(embedded.Client, canUseSuperuser: false)).RestoreAsync(dump, backup.Manifest.Roles, _stamp);
        var locationFile = Path.Combine(data.Root, PrivateDatabaseLocation.LocationFileName);
        await File.WriteAllTextAsync(locationFile, (isReachable ? Path.Combine(locations.Data.Root, "postgres") : home) + "\n");
        await AdoptOwnerAsync(locationFile);
        return isReachable ? null : home;
    }
}
