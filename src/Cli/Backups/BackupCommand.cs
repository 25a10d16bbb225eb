using System.CommandLine;
using System.IO.Compression;
using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Backups;

/// <summary>Implements <c>cavra backup</c>, which saves the database, keys and settings in one file.</summary>
internal static class BackupCommand
{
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
        command.SetAction(async parsed =>
        {
            var path = Path.GetFullPath(parsed.GetValue(file)!, context.CurrentDirectory);
            if (Path.Exists(path)) throw new CliFailureException($"{path} already exists. Choose another name.");
            var locations = FindInstallation(context, parsed.GetValue(settings));
            if (new[] { locations.Data.Root, locations.SettingsDirectory }
                .Any(d => d is not null && path.StartsWith(d + "/", StringComparison.Ordinal)))
                throw new CliFailureException($"{path} is in a directory that is backed up. Choose another directory.");
            var printer = new CliOutputPrinter(context, isJson: false);
            await WriteBackupAsync(context, locations, path, warning => printer.PrintStatus("warning: " + warning));
            printer.PrintLine($"Saved {locations.Data.Root} and its database in {path}. The file contains keys, so store it like a password.");
            return ExitCodes.Ok;
        });
        return command;
    }

    internal static Option<string?> CreateSettingsOption() => new("--settings")
    {
        Description = "The server's directory with host.env and settings.json (default: /etc/cavra)",
        HelpName = "DIR",
    };

    private static BackupLocations FindInstallation(CliContext context, string? settings)
    {
        var local = BackupLocations.ForLocalInstance(context);
        var hasPackage = Directory.Exists(BackupLocations.PackageSettings);
        var isLocal = settings is null && (!hasPackage || (local.Data.Root != BackupLocations.PackageData && Directory.Exists(local.Data.Root)));
        var locations = isLocal ? local : BackupLocations.ForServer(context, settings);
        return Directory.Exists(locations.Data.Root) && (locations.Database ?? locations.FindEmbeddedHome()) is not null
            ? locations
            : throw new CliFailureException($"there is no Cavra installation in {locations.Data.Root}. Set CAVRA_DATA, or pass --settings DIR.");
    }

    private static async Task WriteBackupAsync(CliContext context, BackupLocations locations, string path, Action<string> warn)
    {
        var tools = new BackupTools(context.CancellationToken);
        var work = $"{path}.{Guid.NewGuid():N}.partial";
        if (!Directory.Exists(Path.GetDirectoryName(path))) throw new CliFailureException($"{Path.GetDirectoryName(path)} does not exist");
        Directory.CreateDirectory(work, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        try
        {
            // The database comes first, so that the keys are at least as new as the secrets that they decrypt.
            var dump = Path.Combine(work, BackupManifest.DumpPath);
            var roles = await DumpAsync(tools, locations, dump);
            var partial = Path.Combine(work, "backup");
            await using (var stream = BackupWriter.CreatePrivateFile(partial))
            {
                await using (var archive = new ZipArchive(stream, ZipArchiveMode.Create, leaveOpen: true))
                {
                    var writer = new BackupWriter(archive, tools, warn);
                    writer.AddFile(BackupManifest.DumpPath, dump, 0b110_000_000, "root:root");
                    await writer.AddDirectoryAsync(BackupManifest.DataPrefix, locations.Data.Root);
                    if (locations.SettingsDirectory is { } settings) await writer.AddDirectoryAsync(BackupManifest.SettingsPrefix, settings);
                    writer.WriteManifest(new(BackupManifest.CurrentFormat, context.Time.GetUtcNow(), await locations.FindPackageVersionAsync(tools),
                        locations.Database is null, roles, await locations.ListUnitsAsync(tools), []));
                }

                await stream.FlushAsync(context.CancellationToken);
            }

            await tools.RunAsync(["sync", partial]);
            BackupReader.OpenVerified(partial).Dispose();
            File.Move(partial, path);
            WarnAboutExternalKey(context, locations, warn);
        }
        finally
        {
            Directory.Delete(work, recursive: true);
        }
    }

    private static async Task<string[]> DumpAsync(BackupTools tools, BackupLocations locations, string dump)
    {
        if (locations.Database is { } database) return await DatabaseClient.FromConnectionString(tools, database).DumpAsync(dump);
        await using var embedded = await EmbeddedDatabase.OpenAsync(tools, locations.FindEmbeddedHome()!);
        return await embedded.Client.DumpAsync(dump);
    }

    private static void WarnAboutExternalKey(CliContext context, BackupLocations locations, Action<string> warn)
    {
        var key = context.GetVariable("CAVRA_SECRETS__KEY_FILE")
            ?? ServerSettingsFiles.FromDirectory(locations.SettingsDirectory).GetValue("SECRETS__KEY_FILE");
        if (key is not null && !new[] { locations.Data.Root, locations.SettingsDirectory ?? locations.Data.Root }
            .Any(directory => key.StartsWith(directory + "/", StringComparison.Ordinal)))
            warn($"the installation key {key} is not in the backup. Back it up separately, or the stored secrets cannot be restored.");
    }
}
