using System.CommandLine;
using Cavra.Actors.Cli.Processes;
using Cavra.Actors.Cli.Setup;
using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Backups;

/// <summary>Implements <c>cavra restore</c>, which restores a file from <c>cavra backup</c>.</summary>
internal static class RestoreCommand
{
    internal static Command Create(CliContext context)
    {
        var file = new Argument<string?>("FILE") { Description = "The backup file", Arity = ArgumentArity.ZeroOrOne };
        var finish = new Option<bool>("--finish") { Description = "Instead of FILE: finish a restore that you made with PostgreSQL's own tools" };
        var replace = new Option<bool>("--replace") { Description = "Set the existing database and files aside" };
        var noStart = new Option<bool>("--no-start") { Description = "Leave the services stopped, for example to downgrade" };
        var trial = new Option<bool>("--trial") { Description = "Test the backup on a spare machine, without schedules, notifications or workers" };
        var settings = BackupCommand.CreateSettingsOption();
        var command = new Command("restore", "Restore the database, keys and settings from a backup")
        {
            file, replace, noStart, trial, finish, settings,
        };
        if (!ManagedCliLauncher.IsManagedProcess) return command.DelegateToManagedCli();
        command.SetAction(parsed => BackupCommand.RunWithFileErrorsAsync(async () =>
        {
            if (parsed.GetValue(finish) == (parsed.GetValue(file) is not null))
                throw new CliFailureException("specify either a backup FILE or --finish.", ExitCodes.Usage);
            if (parsed.GetValue(finish) && parsed.GetValue(trial))
                throw new CliFailureException("--trial needs a backup FILE. After --finish, set CAVRA_TRIAL=true yourself.", ExitCodes.Usage);
            if (parsed.GetValue(finish)) return await FinishManualRestoreAsync(context, parsed.GetValue(settings));
            using var backup = BackupReader.OpenVerified(Path.GetFullPath(parsed.GetValue(file)!, context.CurrentDirectory));
            var locations = backup.Manifest.HasEntry(BackupManifest.SettingsPrefix + ServerSettingsFiles.VariablesName)
                ? BackupLocations.ForServer(context, parsed.GetValue(settings))
                : BackupLocations.ForLocalInstance(context);
            if (parsed.GetValue(trial) && locations.SettingsDirectory is null)
                throw new CliFailureException("--trial is for a server's backup. Start a local instance with CAVRA_TRIAL=true.", ExitCodes.Usage);
            var restorer = new InstallationRestorer(context, backup, locations) { IsTrial = parsed.GetValue(trial) };
            await restorer.RestoreAsync(parsed.GetValue(replace));
            var printer = new CliOutputPrinter(context, isJson: false);
            printer.PrintLine(string.Create(
                CultureInfo.InvariantCulture, $"Restored the backup of {backup.Manifest.CreatedAt:u} to {locations.Data.Root}."));
            foreach (var line in restorer.Review) printer.PrintLine(line);
            if (locations.IsPackaged) await StartServicesAsync(context, backup.Manifest, locations, !parsed.GetValue(noStart), restorer.IsTrial);
            return ExitCodes.Ok;
        }));
        return command;
    }

    private static async Task<int> FinishManualRestoreAsync(CliContext context, string? settings)
    {
        var printer = new CliOutputPrinter(context, isJson: false);
        var runner = AdminPrograms.CreateRunner(context.CancellationToken);
        var locations = BackupCommand.FindInstallation(context, settings, text => printer.PrintStatus("warning: " + text), needsFiles: false);
        await using var embedded = locations.Database is null ? await EmbeddedDatabase.OpenAsync(runner, locations.FindEmbeddedHome()!) : null;
        var database = embedded?.Client ?? DatabaseClient.FromConnectionString(runner, locations.Database!);
        // A running server has run IDs and sign-ins in memory, and signs a restore only when it starts.
        await database.EnsureUnusedAsync();
        foreach (var line in await RestoreFinisher.FinishAsync(database, RestoreFacts.Create(context, backupAt: null))) printer.PrintLine(line);
        printer.PrintLine("You can now start Cavra.");
        return ExitCodes.Ok;
    }

    private static async Task StartServicesAsync(
        CliContext context, BackupManifest manifest, BackupLocations locations, bool shouldStart, bool isTrial)
    {
        var printer = new CliOutputPrinter(context, isJson: false);
        var server = new ServerStarter(context, SetupCommand.OpenFiles(context));
        await server.AdoptAddressAsync();
        var runner = AdminPrograms.Uninterruptible;
        var units = manifest.Units.Length > 0 && !isTrial ? manifest.Units : ["cavra-host.service"];
        var command = "systemctl enable --now " + string.Join(' ', units);
        // A newer server would migrate the database immediately, which would undo a downgrade.
        if (await locations.FindPackageVersionAsync(runner) != manifest.PackageVersion)
            printer.PrintLine($"The backup is from version {manifest.PackageVersion}. Install that version or keep a newer one, then run: {command}");
        else if (!shouldStart || !Directory.Exists("/run/systemd/system")) printer.PrintLine($"To start Cavra, run: {command}");
        else
        {
            foreach (var unit in units)
                await (unit == ServerStarter.ServerUnit + ".service" ? server.StartAsync() : runner.RunOrFailAsync(["systemctl", "enable", "--now", unit]));
            printer.PrintLine($"Started {string.Join(", ", units)}.");
        }
    }
}
