using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Dev.Up;
using Cavra.Actors.Cli.Processes;
using Cavra.Actors.Installation.Diagnostics;
using Cavra.Actors.Installation.Runtime;

namespace Cavra.Actors.Cli.Doctor;

/// <summary>Checks this machine in the role that it has: packaged services, a local instance, or only a client.</summary>
internal static class MachineChecker
{
    private const int MinPostgresVersion = 15;
    private const string PostgresFolder = "/usr/lib/postgresql";
    internal static readonly TimeSpan ProgramTimeout = TimeSpan.FromSeconds(60);

    /// <param name="usesRemoteServer">Whether the user has selected a server that is not a local instance.</param>
    internal static async Task<List<DiagnosticCheck>> RunChecksAsync(CliContext context, bool usesRemoteServer, CancellationToken cancellationToken)
    {
        if (!OperatingSystem.IsLinux())
            return [new(WorkerReport.SandboxCheck, DiagnosticStatus.Skipped, "this machine is only a client; servers and workers need Linux")];
        if (await new ServiceChecker(context).RunChecksAsync(cancellationToken) is { Count: > 0 } services)
            return services;
        if (usesRemoteServer && !Directory.Exists(ApiConnectionSettings.FindDataDirectory(context).KeysDirectory))
            return [new(WorkerReport.SandboxCheck, DiagnosticStatus.Skipped, "this machine is only a client")];
        return [.. await TestSandboxAsync(context, cancellationToken), CheckPostgres()];
    }

    /// <summary>Runs the worker's own checks with the settings that <c>cavra up</c> gives its workers.</summary>
    private static async Task<ImmutableArray<DiagnosticCheck>> TestSandboxAsync(CliContext context, CancellationToken cancellationToken)
    {
        ImmutableArray<string> argv;
        try
        {
            argv = DelegatedScope.WrapCommand(DotnetRuntimeLocator.BuildLaunchCommand(ServerAssemblyPaths.LocateAssemblies().WorkerAgent));
        }
        catch (CliFailureException)
        {
            return [new(WorkerReport.SandboxCheck, DiagnosticStatus.Skipped, "the worker program is not installed")];
        }

        var runner = AdminPrograms.CreateRunner(cancellationToken, ProgramTimeout) with { WorkingDirectory = context.CurrentDirectory };
        var variables = new Dictionary<string, string?>(StringComparer.Ordinal)
        {
            ["CAVRA_SANDBOX__MAC"] = context.GetVariable("CAVRA_SANDBOX__MAC") ?? "available",
        };
        var (_, output, error) = await runner.RunAsync([.. argv, WorkerReport.ModeArgument], variables: variables);
        return WorkerReport.Parse(output)?.Checks
            ?? [new(WorkerReport.SandboxCheck, DiagnosticStatus.Failed, $"the test did not run: {error}", $"{context.CommandName} worker --check")];
    }

    private static DiagnosticCheck CheckPostgres()
    {
        var newest = (Directory.Exists(PostgresFolder) ? Directory.GetDirectories(PostgresFolder) : [])
            .Where(folder => File.Exists(Path.Combine(folder, "bin", "postgres")))
            .Select(folder => int.TryParse(Path.GetFileName(folder), NumberStyles.None, CultureInfo.InvariantCulture, out var major) ? major : 0)
            .DefaultIfEmpty().Max();
        return newest switch
        {
            0 => new("postgresql", DiagnosticStatus.Skipped, $"not found in {PostgresFolder}; only a server without an external database needs it"),
            >= MinPostgresVersion => DiagnosticCheck.ForSuccess("postgresql", FormattableString.Invariant($"version {newest} is installed")),
            _ => new("postgresql", DiagnosticStatus.Warning,
                FormattableString.Invariant($"version {newest} is installed, but a server needs {MinPostgresVersion} or newer"),
                "sudo apt-get install postgresql  # on Debian 12, Ubuntu 24.04 or later"),
        };
    }
}
