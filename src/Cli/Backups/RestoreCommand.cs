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
        var confirm = new Option<bool>("--confirm")
        {
            Description = "Let the restored tokens and accounts work without a question. Alone: review and confirm an earlier restore",
        };
        var settings = BackupCommand.CreateSettingsOption();
        var command = new Command("restore", "Restore the database, keys and settings from a backup")
        {
            file, replace, noStart, trial, finish, confirm, settings,
        };
        if (!ManagedCliLauncher.IsManagedProcess) return command.DelegateToManagedCli();
        command.SetAction(parsed => BackupCommand.RunWithFileErrorsAsync(async () =>
        {
            var options = new RestoreOptions(parsed.GetValue(settings), parsed.GetValue(confirm))
            {
                ShouldReplace = parsed.GetValue(replace),
                ShouldStart = !parsed.GetValue(noStart),
                IsTrial = parsed.GetValue(trial),
            };
            return (parsed.GetValue(file), parsed.GetValue(finish)) switch
            {
                ({ } path, false) => await RestoreFileAsync(context, path, options),
                (null, true) => await FinishManualRestoreAsync(context, options),
                (null, false) when options is { IsConfirmed: true, ShouldReplace: false, IsTrial: false } =>
                    await new RestoreConfirmer(context, FindInstallation(context, options)).ReviewAndConfirmAsync(),
                _ => throw new CliFailureException("specify either a backup FILE or --finish, or only --confirm.", ExitCodes.Usage),
            };
        }));
        return command;
    }

    private static BackupLocations FindInstallation(CliContext context, RestoreOptions options) => BackupCommand.FindInstallation(
        context, options.Settings, text => new CliOutputPrinter(context, isJson: false).PrintStatus("warning: " + text), needsFiles: false);

    private static async Task<int> RestoreFileAsync(CliContext context, string path, RestoreOptions options)
    {
        using var backup = BackupReader.OpenVerified(Path.GetFullPath(path, context.CurrentDirectory));
        var locations = backup.Manifest.HasEntry(BackupManifest.SettingsPrefix + ServerSettingsFiles.VariablesName)
            ? BackupLocations.ForServer(context, options.Settings)
            : BackupLocations.ForLocalInstance(context);
        if (options.IsTrial && locations.SettingsDirectory is null)
            throw new CliFailureException("--trial is for a server's backup. Start a local instance with CAVRA_TRIAL=true.", ExitCodes.Usage);
        var restorer = new InstallationRestorer(context, backup, locations) { IsTrial = options.IsTrial };
        await restorer.RestoreAsync(options.ShouldReplace);
        var printer = new CliOutputPrinter(context, isJson: false);
        printer.PrintLine(string.Create(
            CultureInfo.InvariantCulture, $"Restored the backup of {backup.Manifest.CreatedAt:u} to {locations.Data.Root}."));
        foreach (var line in restorer.Review) printer.PrintLine(line);
        if (options.IsTrial) printer.PrintLine("This is a trial, so a confirmation applies only to this copy.");
        await new RestoreConfirmer(context, restorer.Restored).ConcludeAsync(options.IsConfirmed);
        if (locations.IsPackaged) await StartServicesAsync(context, backup.Manifest, locations, options.ShouldStart, options.IsTrial);
        return ExitCodes.Ok;
    }

    private static async Task<int> FinishManualRestoreAsync(CliContext context, RestoreOptions options)
    {
        if (options.IsTrial)
            throw new CliFailureException("--trial needs a backup FILE. After --finish, set CAVRA_TRIAL=true yourself.", ExitCodes.Usage);
        var printer = new CliOutputPrinter(context, isJson: false);
        var runner = AdminPrograms.CreateRunner(context.CancellationToken);
        var locations = FindInstallation(context, options);
        await using var embedded = locations.Database is null ? await EmbeddedDatabase.OpenAsync(runner, locations.FindEmbeddedHome()!) : null;
        var database = embedded?.Client ?? DatabaseClient.FromConnectionString(runner, locations.Database!);
        // A running server has run IDs and sign-ins in memory, and signs a restore only when it starts.
        await database.EnsureUnusedAsync();
        foreach (var line in await RestoreFinisher.FinishAsync(database, RestoreFacts.Create(context, backupAt: null))) printer.PrintLine(line);
        await new RestoreConfirmer(context, locations).ConcludeAsync(options.IsConfirmed);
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

    private sealed record RestoreOptions(string? Settings, bool IsConfirmed)
    {
        public bool ShouldReplace { get; init; }

        public bool ShouldStart { get; init; }

        public bool IsTrial { get; init; }
    }
}
