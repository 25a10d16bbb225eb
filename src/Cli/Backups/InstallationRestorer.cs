using Cavra.Actors.Cli.Dev.Up;
using Cavra.Actors.Cli.Processes;
using Cavra.Actors.Cli.Setup;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Installation.Files;
using Cavra.Actors.Installation.Processes;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Backups;

/// <summary>Restores a verified backup. The installation's database and files stay in place until their replacements are complete.</summary>
internal sealed class InstallationRestorer(CliContext context, BackupReader backup, BackupLocations locations)
{
    private const string ExternalDatabaseRoot = "/var/lib/cavra-actors";

    private readonly ProgramRunner _runner = AdminPrograms.CreateRunner(context.CancellationToken);
    private readonly CliOutputPrinter _printer = new(context, isJson: false);
    private readonly RestoreFacts _facts = RestoreFacts.Create(context, backup.Manifest.CreatedAt);
    private readonly ServerSettingsFiles _saved = ServerSettingsFiles.Read(name => backup.ReadTextOrNull(BackupManifest.SettingsPrefix + name));

    // The directory of a new embedded database, if PostgreSQL's user cannot reach the data directory.
    private string? _externalHome;

    // The connection string that the restored server gets, or null for an embedded database.
    private string? _connectionString;

    /// <summary>Whether the result is a copy, which must not use the original's database or start automatic work.</summary>
    internal bool IsTrial { get; init; }

    /// <summary>After the restore, the lines that tell the operator what to review.</summary>
    internal List<string> Review { get; private set; } = [];

    /// <summary>After the restore, where the installation and its database are.</summary>
    internal BackupLocations Restored => locations with { Database = _connectionString };

    internal async Task RestoreAsync(bool shouldReplace)
    {
        var database = await ValidateAsync(shouldReplace);
        var isNew = !Directory.Exists(locations.Data.Root);
        var hadLockFile = File.Exists(locations.Data.LockFile);
        using var instanceLock = DataDirectoryLock.TryAcquire(locations.Data)
            ?? throw CliFailureException.WithCode("instance_running",
                $"an instance is running in {locations.Data.Root}. Stop it first: {context.CommandName} down");
        if (isNew && locations.IsPackaged) await _runner.RunOrFailAsync(["chown", "cavra:cavra", locations.Data.Root]);
        if (!hadLockFile) await AdoptOwnerAsync(locations.Data.LockFile);
        using var data = new StagedDirectory(
            locations.Data.Root, BackupLocations.FormatStamp(_facts.At), ListObsoleteNames(isEmbedded: database is null));
        backup.Extract(BackupManifest.DataPrefix, data.Root);
        foreach (var entry in Directory.GetFileSystemEntries(data.Root)) await AdoptOwnerAsync(entry);
        using var settings = await StageSettingsAsync();
        StagedDirectory[] directories = settings is null ? [data] : [data, settings];
        await ReplaceInstallationAsync(database, directories);
        if (_externalHome is not null) PrivateDatabaseLocation.ClaimOwnership(_externalHome, locations.Data.Root);
        foreach (var previous in directories.Select(directory => directory.PreviousDirectory).OfType<string>())
            _printer.PrintLine($"The previous files are in {previous}.");
        WarnAboutMissingLinks();
    }

    /// <summary>Lists what must not outlive the database. A link stays if the backup left it out, because its target is still needed.</summary>
    private string[] ListObsoleteNames(bool isEmbedded)
    {
        string[] names = ["keys", "anchors", "credentials"];
        string[] embeddedNames = isEmbedded ? ["postgres", PrivateDatabaseLocation.LocationFileName] : [];
        bool IsKeptLink(string name) => new FileInfo(Path.Combine(locations.Data.Root, name)).LinkTarget is not null
            && Array.Exists(backup.Manifest.Links ?? [], link => link.Path == BackupManifest.DataPrefix + name);
        return [.. names.Where(name => !IsKeptLink(name)), .. embeddedNames];
    }

    private void WarnAboutMissingLinks()
    {
        foreach (var link in backup.Manifest.Links ?? [])
        {
            var path = Path.Join(locations.Data.Root, link.Path[BackupManifest.DataPrefix.Length..]);
            if (Path.Exists(path)) continue;
            _printer.PrintStatus($"warning: {path} was a symbolic link, so it is not in the backup. Restore its target, then run: "
                + $"ln -s -- {ShellQuoting.Quote(link.Target)} {ShellQuoting.Quote(path)}");
        }
    }

    /// <summary>Checks that the restore can proceed. Returns the external database, or null for an embedded one.</summary>
    private async Task<DatabaseRestorer?> ValidateAsync(bool shouldReplace)
    {
        if (locations.SettingsDirectory is not null && (_saved.GetValue("DATA") ?? BackupLocations.PackageData) is var savedData
            && Path.TrimEndingDirectorySeparator(savedData) != Path.TrimEndingDirectorySeparator(locations.Data.Root))
            throw CliFailureException.WithCode("settings_invalid",
                $"the backup's data directory is {savedData}, not {locations.Data.Root}. To restore there, set CAVRA_DATA.");
        if (locations.IsPackaged && !Directory.Exists(BackupLocations.PackageSettings))
            throw CliFailureException.WithCode("package_required",
                "this is a backup of a server. Install the Cavra package first, or pass --settings DIR.");
        if (IsTrial && Directory.Exists(locations.Data.KeysDirectory)
            && ServerSettingsFiles.FromDirectory(locations.SettingsDirectory).GetValue("TRIAL") is null)
            throw CliFailureException.WithCode("instance_running",
                $"this machine has a server's data in {locations.Data.Root}, which a trial must not replace. Use a spare machine.", ExitCodes.Usage);
        var connectionString = await new RestoreTargetSelector(_runner, _printer, locations).SelectAsync(_saved.Database, IsTrial);
        _connectionString = connectionString;
        if (connectionString is null && !backup.Manifest.IsEmbedded)
            throw CliFailureException.WithCode("settings_invalid",
                "the backup does not name its database. Set CAVRA_DATABASE to the connection string.");
        var database = connectionString is null
            ? null
            : await DatabaseRestorer.InspectAsync(DatabaseClient.FromConnectionString(_runner, connectionString), locations.IsPackaged);
        var existing = database is { HasData: true } ? database.Description
            : Directory.Exists(locations.Data.KeysDirectory) || locations.FindEmbeddedHome() is not null ? locations.Data.Root : null;
        return existing is null || shouldReplace
            ? database
            : throw CliFailureException.WithCode("replace_required",
                $"{existing} already has data. Nothing was changed. To set it aside and restore, pass --replace.");
    }

    private async Task AdoptOwnerAsync(string path)
    {
        if (Environment.IsPrivilegedProcess) await _runner.RunOrFailAsync(["chown", "-hR", $"--reference={locations.Data.Root}", path]);
    }

    private async Task<StagedDirectory?> StageSettingsAsync()
    {
        if (locations.SettingsDirectory is not { } directory) return null;
        var staged = new StagedDirectory(directory, BackupLocations.FormatStamp(_facts.At), "setup.state");
        try
        {
            backup.Extract(BackupManifest.SettingsPrefix, staged.Root);
            // The database may have moved, or its password may have changed, since the backup.
            if (_connectionString is { } current && current != _saved.Database)
            {
                if (_saved.Json is null) await BackupWriter.CreatePrivateFile(Path.Combine(staged.Root, ServerSettingsFiles.JsonName)).DisposeAsync();
                _saved.WriteWithDatabase(staged.Root, current);
            }

            if (IsTrial) await MarkAsTrialAsync(Path.Combine(staged.Root, ServerSettingsFiles.VariablesName));
            foreach (var entry in backup.Manifest.Entries.Where(e => e.Path.StartsWith(BackupManifest.SettingsPrefix, StringComparison.Ordinal)))
            {
                var path = Path.Combine(staged.Root, entry.Path[BackupManifest.SettingsPrefix.Length..]);
                if (Environment.IsPrivilegedProcess && (await _runner.RunAsync(["chown", "-h", entry.Owner, path])).ExitCode != 0)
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

    /// <summary>A copy must not join the original's cluster, whose membership can be in Redis.</summary>
    private static async Task MarkAsTrialAsync(string path)
    {
        var host = new EnvironmentFile(await File.ReadAllTextAsync(path)) { ["CAVRA_TRIAL"] = "true" };
        foreach (var name in host.Names.Where(name => name.StartsWith("CAVRA_CLUSTER__", StringComparison.Ordinal)).ToList()) host[name] = null;
        host["CAVRA_CLUSTER__MEMBERSHIP"] = "none";
        host["CAVRA_CLUSTER__ROLE"] = "both";
        await File.WriteAllTextAsync(path, host.ToString());
    }

    /// <summary>Stops the services, and replaces the database and the files. After a failure, the previous installation runs again.</summary>
    /// <param name="directories">The staged data directory, followed by the settings of a server.</param>
    private async Task ReplaceInstallationAsync(DatabaseRestorer? database, StagedDirectory[] directories)
    {
        var dump = Path.Combine(directories[0].Root, BackupLocations.StagingPrefix + BackupManifest.DumpPath);
        backup.ExtractFile(BackupManifest.DumpPath, dump);
        await _runner.RunOrFailAsync([PostgresProgramLocator.Find("pg_restore"), "--list", dump]);
        var units = await locations.ListUnitsAsync(_runner);
        void CommitFiles() => Array.ForEach(directories, directory => directory.Commit());
        void UndoFiles() => Array.ForEach(directories, directory => directory.Undo());
        string? previous;
        try
        {
            foreach (var unit in Enumerable.Reverse(units)) await _runner.RunOrFailAsync(["systemctl", "stop", unit]);
            if (database is null)
            {
                await RestoreEmbeddedAsync(dump, directories[0]);
                CommitFiles();
                return;
            }

            if (database.IsLoadedInPlace)
            {
                // This load cannot be undone, so the renames are tried before it.
                CommitFiles();
                UndoFiles();
            }

            foreach (var name in await database.DropLeftoversAsync()) _printer.PrintLine($"Dropped {name}, which an interrupted restore left.");
            (previous, Review) = await database.RestoreAsync(dump, backup.Manifest, _facts, CommitFiles);
        }
        catch
        {
            UndoFiles();
            if (Directory.Exists(_externalHome)) Directory.Delete(_externalHome, recursive: true);
            foreach (var unit in units) await AdminPrograms.Uninterruptible.RunAsync(["systemctl", "start", unit]);
            throw;
        }

        // The database has been replaced, so a failure to print must not put the previous keys back.
        if (previous is not null) _printer.PrintLine($"The previous database is now named {previous}.");
    }

    private async Task<LaterRevocations?> TryReadEmbeddedRevocationsAsync()
    {
        if (locations.FindEmbeddedHome() is not { } home) return null;
        try
        {
            await using var replaced = await EmbeddedDatabase.OpenAsync(_runner, home);
            return await LaterRevocations.TryReadAsync(replaced.Client, backup.Manifest.CreatedAt);
        }
        catch (Exception error) when (error is CliFailureException or IOException)
        {
            return null;
        }
    }

    private async Task RestoreEmbeddedAsync(string dump, StagedDirectory data)
    {
        if (locations.FindEmbeddedHome() is { } current && EmbeddedDatabase.FindSocketDirectory(current) is not null)
            throw CliFailureException.WithCode("instance_running", $"PostgreSQL is running in {current}. Stop it first: {context.CommandName} down");
        var facts = _facts with { Revocations = await TryReadEmbeddedRevocationsAsync() };
        var user = Environment.IsPrivilegedProcess ? await _runner.RunOrFailAsync(["stat", "-Lc", "%U", locations.Data.Root]) : Environment.UserName;
        if (user == "root") user = (await _runner.RunAsync(["id", "postgres"])).ExitCode == 0 ? "postgres" : "nobody";
        var isReachable = (await _runner.RunAsync(PostgresProgramLocator.AsUser(user, "test", "-x", data.Root))).ExitCode == 0;
        var home = isReachable ? Path.Combine(data.Root, "postgres") : Path.Combine(ExternalDatabaseRoot, Guid.NewGuid().ToString("N"));
        _externalHome = isReachable ? null : home;
        await EmbeddedDatabase.CreateAsync(_runner, home, user);
        await using (var embedded = await EmbeddedDatabase.OpenAsync(_runner, home))
        {
            var database = await DatabaseRestorer.InspectAsync(embedded.Client, canUseSuperuser: false);
            (_, Review) = await database.RestoreAsync(dump, backup.Manifest, facts, commitFiles: () => { });
        }

        var locationFile = Path.Combine(data.Root, PrivateDatabaseLocation.LocationFileName);
        await File.WriteAllTextAsync(locationFile, (isReachable ? Path.Combine(locations.Data.Root, "postgres") : home) + "\n");
        await AdoptOwnerAsync(locationFile);
    }
}
