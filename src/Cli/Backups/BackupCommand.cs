using System.CommandLine;
using System.IO.Compression;
using Cavra.Actors.Cli.Processes;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Installation.Processes;

namespace Cavra.Actors.Cli.Backups;

/// <summary>Implements <c>cavra backup</c>, which saves the database, keys and settings in one file.</summary>
internal static class BackupCommand
{
    // The settings that name keys or data that cannot be created again.
    private static readonly string[] FileSettings =
        ["SECRETS__KEY_FILE", "EVIDENCE__KEY", "RETENTION__ARCHIVE", "AGENT_TLS__KEY", "CLUSTER__TLS__KEY"];

    internal static Command Create(CliContext context)
    {
        var file = new Argument<string>("FILE") { Description = "The backup file to create" };
        var settings = CreateSettingsOption();
        var command = new Command("backup",
            "Save the database, keys and settings in one file\nThe server can keep running. Anyone who has the file can read your credentials.")
        {
            file, settings,
        };
        if (!ManagedCliLauncher.IsManagedProcess) return command.DelegateToManagedCli();
        command.SetAction(parsed => RunWithFileErrorsAsync(async () =>
        {
            if (parsed.GetValue(file) == "-")
                throw CliFailureException.WithCode("backup_path_invalid", "a backup cannot go to standard output. Name a file.");
            var path = Path.GetFullPath(parsed.GetValue(file)!, context.CurrentDirectory);
            if (Path.Exists(path))
                throw CliFailureException.WithCode("backup_path_invalid", $"{path} already exists. Choose another name.");
            var printer = new CliOutputPrinter(context, isJson: false);
            void Warn(string warning) => printer.PrintStatus("warning: " + warning);
            var locations = FindInstallation(context, parsed.GetValue(settings), Warn);
            if (new[] { locations.Data.Root, locations.SettingsDirectory }
                .Any(d => d is not null && path.StartsWith(d + "/", StringComparison.Ordinal)))
                throw CliFailureException.WithCode("backup_path_invalid", $"{path} is in a directory that is backed up. Choose another directory.");
            await WriteBackupAsync(context, locations, path, Warn);
            printer.PrintLine($"Saved {locations.Data.Root} and its database in {path}. The file contains keys, so store it like a password.");
            return ExitCodes.Ok;
        }));
        return command;
    }

    internal static Option<string?> CreateSettingsOption() => new("--settings")
    {
        Description = "The server's directory with host.env and settings.json (default: /etc/cavra)",
        HelpName = "DIR",
    };

    /// <summary>Runs a command's action, and gives a code to its file system errors, whose messages name the path.</summary>
    internal static async Task<int> RunWithFileErrorsAsync(Func<Task<int>> action)
    {
        try
        {
            return await action();
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw CliFailureException.WithCode("file_error", $"{error.Message.TrimEnd('.')}. Fix this, and run the command again.");
        }
    }

    internal static BackupLocations FindInstallation(CliContext context, string? settings, Action<string> warn, bool needsFiles = true)
    {
        var local = BackupLocations.ForLocalInstance(context);
        var hasPackage = Directory.Exists(BackupLocations.PackageSettings);
        var isLocal = settings is null && (!hasPackage || (local.Data.Root != BackupLocations.PackageData && Directory.Exists(local.Data.Root)));
        // A forgotten trial in root's home directory must not take the server's place in a nightly backup.
        if (isLocal && hasPackage && Environment.IsPrivilegedProcess && context.GetVariable("CAVRA_DATA") is null
            && BackupLocations.ForServer(context, null) is var server && Directory.Exists(server.Data.KeysDirectory))
        {
            warn($"this uses the server. To use the local instance instead, set CAVRA_DATA={local.Data.Root}.");
            isLocal = false;
        }

        var locations = isLocal ? local : BackupLocations.ForServer(context, settings);
        return (Directory.Exists(locations.Data.Root) || !needsFiles) && (locations.Database ?? locations.FindEmbeddedHome()) is not null
            ? locations
            : throw CliFailureException.WithCode("installation_not_found",
                $"there is no Cavra installation in {locations.Data.Root}. Set CAVRA_DATA, or pass --settings DIR. "
                + "For a local instance with an external database, set CAVRA_DATABASE.");
    }

    private static async Task WriteBackupAsync(CliContext context, BackupLocations locations, string path, Action<string> warn)
    {
        var runner = AdminPrograms.CreateRunner(context.CancellationToken);
        var work = $"{path}.{Guid.NewGuid():N}.partial";
        if (!Directory.Exists(Path.GetDirectoryName(path)))
            throw CliFailureException.WithCode("backup_path_invalid", $"{Path.GetDirectoryName(path)} does not exist. Create it first.");
        Directory.CreateDirectory(work, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        try
        {
            // The database comes first, so that the keys are at least as new as the secrets that they decrypt.
            var dump = Path.Combine(work, BackupManifest.DumpPath);
            var roles = await DumpAsync(runner, locations, dump);
            var partial = Path.Combine(work, "backup");
            await using (var stream = BackupWriter.CreatePrivateFile(partial))
            {
                await using (var archive = new ZipArchive(stream, ZipArchiveMode.Create, leaveOpen: true))
                {
                    var writer = new BackupWriter(archive, runner, warn);
                    writer.AddFile(BackupManifest.DumpPath, dump, 0b110_000_000, "root:root");
                    await writer.AddDirectoryAsync(BackupManifest.DataPrefix, locations.Data.Root);
                    if (locations.SettingsDirectory is { } settings) await writer.AddDirectoryAsync(BackupManifest.SettingsPrefix, settings);
                    writer.WriteManifest(new(BackupManifest.CurrentFormat, context.Time.GetUtcNow(), await locations.FindPackageVersionAsync(runner),
                        locations.Database is null, roles, await locations.ListUnitsAsync(runner, includesEnabled: true), []));
                }

                await stream.FlushAsync(context.CancellationToken);
            }

            await runner.RunOrFailAsync(["sync", partial]);
            BackupReader.OpenVerified(partial).Dispose();
            File.Move(partial, path);
            WarnAboutExternalFiles(context, locations, warn);
            if (locations.Database is { } database
                && !await BackupLog.TryRecordAsync(DatabaseClient.FromConnectionString(runner, database), context.Time.GetUtcNow()))
                warn("the database did not record the backup, so `cavra doctor` will not know of it.");
        }
        finally
        {
            Directory.Delete(work, recursive: true);
        }
    }

    private static async Task<string[]> DumpAsync(ProgramRunner runner, BackupLocations locations, string dump)
    {
        if (locations.Database is { } database)
        {
            var client = DatabaseClient.FromConnectionString(runner, database);
            await client.EnsureReachableAsync();
            return await client.DumpAsync(dump);
        }

        await using var embedded = await EmbeddedDatabase.OpenAsync(runner, locations.FindEmbeddedHome()!);
        return await embedded.Client.DumpAsync(dump);
    }

    private static void WarnAboutExternalFiles(CliContext context, BackupLocations locations, Action<string> warn)
    {
        var settings = ServerSettingsFiles.FromDirectory(locations.SettingsDirectory);
        foreach (var name in FileSettings)
        {
            var path = context.GetVariable("CAVRA_" + name) ?? settings.GetValue(name);
            if (path is not null && !path.StartsWith("s3://", StringComparison.Ordinal)
                && !new[] { locations.Data.Root, locations.SettingsDirectory ?? locations.Data.Root }
                    .Any(directory => path.StartsWith(directory + "/", StringComparison.Ordinal)))
                warn($"{path} (CAVRA_{name}) is not in the backup. Back it up separately, because a restored server needs it.");
        }
    }
}
