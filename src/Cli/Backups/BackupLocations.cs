using Cavra.Actors.Cli.Processes;
using Cavra.Actors.Installation.Files;
using Cavra.Actors.Installation.Processes;

namespace Cavra.Actors.Cli.Backups;

/// <summary>Where an installation keeps its data and settings. A restore takes them from this machine, never from the backup.</summary>
/// <param name="SettingsDirectory">Null for a local instance.</param>
/// <param name="Database">The connection string, or null if none is configured.</param>
internal sealed record BackupLocations(DataDirectory Data, string? SettingsDirectory, string? Database)
{
    internal const string PackageSettings = "/etc/cavra";
    internal const string PackageData = "/var/lib/cavra-host";
    internal const string StagingPrefix = ".restore-";
    internal const string PreviousPrefix = "before-restore-";
    private const string EnabledUnitsDirectory = "/etc/systemd/system/multi-user.target.wants";

    private static readonly string[] UnitPatterns = ["cavra-silo.service", "cavra-host.service", "cavra-worker@*.service"];
    private static readonly string[] RuntimeEntries =
    [
        "logs", "postgres", PrivateDatabaseLocation.LocationFileName, "pids.json", "up.lock", "dev.json", "triage", "redis", "demo", "demo.lock",
        "demo-kube", "commits", "lost+found",
    ];

    internal bool IsPackaged => SettingsDirectory == PackageSettings;

    internal static BackupLocations ForLocalInstance(CliContext context) => new(
        DataDirectory.FromConfiguredPath(context.GetVariable("CAVRA_DATA"), context.CurrentDirectory), null, context.GetVariable("CAVRA_DATABASE"));

    internal static BackupLocations ForServer(CliContext context, string? settingsDirectory)
    {
        var directory = Path.TrimEndingDirectorySeparator(Path.GetFullPath(settingsDirectory ?? PackageSettings, context.CurrentDirectory));
        if (directory == PackageSettings && !Environment.IsPrivilegedProcess)
            throw CliFailureException.WithCode("root_required", $"only root can access the files in {PackageSettings}. Run the command with sudo.");
        var settings = ServerSettingsFiles.FromDirectory(directory);
        var data = context.GetVariable("CAVRA_DATA") ?? settings.GetValue("DATA") ?? PackageData;
        return new(DataDirectory.FromConfiguredPath(data, context.CurrentDirectory), directory, context.GetVariable("CAVRA_DATABASE") ?? settings.Database);
    }

    /// <summary>Formats the time for the names of what a restore stages or sets aside.</summary>
    internal static string FormatStamp(DateTimeOffset time) => time.ToString("yyyyMMddHHmmss", CultureInfo.InvariantCulture);

    /// <summary>Returns whether a top-level entry is left out of backups, because it is temporary or the dump replaces it.</summary>
    internal static bool IsExcluded(string prefix, string name) =>
        name.StartsWith(StagingPrefix, StringComparison.Ordinal) || name.StartsWith(PreviousPrefix, StringComparison.Ordinal)
        || (prefix == BackupManifest.DataPrefix && (RuntimeEntries.Contains(name) || name.StartsWith("dev-", StringComparison.Ordinal)));

    /// <summary>Returns the directory of the embedded PostgreSQL, or null if there is none.</summary>
    internal string? FindEmbeddedHome() => PrivateDatabaseLocation.FromDataDirectory(Data.Root) is { OtherOwner: null } location
        && Directory.Exists(Path.Combine(location.HomeDirectory, "pgdata")) ? location.HomeDirectory : null;

    internal async Task<string?> FindPackageVersionAsync(ProgramRunner runner) =>
        IsPackaged && await runner.RunAsync(["dpkg-query", "-W", "-f", "${Version}", "cavra"]) is (0, var version, _) ? version : null;

    /// <summary>Lists Cavra's running or restarting systemd units in the order in which they start.</summary>
    /// <param name="includesEnabled">Whether to add the stopped units that start at boot.</param>
    internal async Task<string[]> ListUnitsAsync(ProgramRunner runner, bool includesEnabled = false)
    {
        if (!IsPackaged || !Directory.Exists("/run/systemd/system")) return [];
        var units = await runner.RunOrFailAsync(["systemctl", "list-units", "--plain", "--no-legend", "--state=active,activating", .. UnitPatterns]);
        var names = units.Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries).Select(line => line.Split(' ')[0]);
        if (includesEnabled && Directory.Exists(EnabledUnitsDirectory))
            names = names.Union(UnitPatterns.SelectMany(pattern => Directory.GetFiles(EnabledUnitsDirectory, pattern))
                .Select(path => Path.GetFileName(path)), StringComparer.Ordinal);
        return [.. names.OrderBy(unit => unit != "cavra-silo.service").ThenBy(unit => unit, StringComparer.Ordinal)];
    }
}
