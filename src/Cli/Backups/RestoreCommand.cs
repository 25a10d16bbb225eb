using System.CommandLine;
using Cavra.Actors.Cli.Processes;
using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Backups;

/// <summary>Implements <c>cavra restore</c>, which restores a file from <c>cavra backup</c>.</summary>
internal static class RestoreCommand
{
    internal static Command Create(CliContext context)
    {
        var file = new Argument<string>("FILE") { Description = "The backup file" };
        var replace = new Option<bool>("--replace") { Description = "Set the existing database and files aside" };
        var noStart = new Option<bool>("--no-start") { Description = "Leave the services stopped, for example to downgrade" };
        var settings = BackupCommand.CreateSettingsOption();
        var command = new Command("restore", "Restore the database, keys and settings from a backup") { file, replace, noStart, settings };
        if (!ManagedCliLauncher.IsManagedProcess) return command.DelegateToManagedCli();
        command.SetAction(parsed => BackupCommand.RunWithFileErrorsAsync(async () =>
        {
            using var backup = BackupReader.OpenVerified(Path.GetFullPath(parsed.GetValue(file)!, context.CurrentDirectory));
            var locations = backup.Manifest.HasEntry(BackupManifest.SettingsPrefix + ServerSettingsFiles.VariablesName)
                ? BackupLocations.ForServer(context, parsed.GetValue(settings))
                : BackupLocations.ForLocalInstance(context);
            await new InstallationRestorer(context, backup, locations).RestoreAsync(parsed.GetValue(replace));
            var printer = new CliOutputPrinter(context, isJson: false);
            printer.PrintLine(string.Create(
                CultureInfo.InvariantCulture, $"Restored the backup of {backup.Manifest.CreatedAt:u} to {locations.Data.Root}."));
            if (locations.IsPackaged) await StartServicesAsync(printer, backup.Manifest, locations, !parsed.GetValue(noStart));
            return ExitCodes.Ok;
        }));
        return command;
    }

    private static async Task StartServicesAsync(CliOutputPrinter printer, BackupManifest manifest, BackupLocations locations, bool shouldStart)
    {
        var runner = AdminPrograms.Uninterruptible;
        var units = manifest.Units.Length > 0 ? manifest.Units : ["cavra-host.service"];
        var command = "systemctl enable --now " + string.Join(' ', units);
        // A newer server would migrate the database immediately, which would undo a downgrade.
        if (await locations.FindPackageVersionAsync(runner) != manifest.PackageVersion)
            printer.PrintLine($"The backup is from version {manifest.PackageVersion}. Install that version or keep a newer one, then run: {command}");
        else if (!shouldStart || !Directory.Exists("/run/systemd/system")) printer.PrintLine($"To start Cavra, run: {command}");
        else
        {
            foreach (var unit in units) await runner.RunOrFailAsync(["systemctl", "enable", "--now", unit]);
            printer.PrintLine($"Started {string.Join(", ", units)}.");
        }
    }
}
