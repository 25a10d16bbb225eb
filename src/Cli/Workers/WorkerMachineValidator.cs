using Cavra.Actors.Cli.Doctor;
using Cavra.Actors.Cli.Processes;
using Cavra.Actors.Cli.Setup;
using Cavra.Actors.Installation.Diagnostics;
using Cavra.Actors.Installation.Keys;

namespace Cavra.Actors.Cli.Workers;

/// <summary>Checks that this machine can run the packaged worker, before a join token is spent.</summary>
internal static class WorkerMachineValidator
{
    private const string UnsuitableCode = "machine_unsuitable";
    private const string SharedSettingsPath = "/etc/cavra/worker.env";

    /// <summary>Checks what does not depend on the token.</summary>
    internal static void CheckPrerequisites()
    {
        if (!OperatingSystem.IsLinux()) throw CliFailureException.WithCode(UnsuitableCode, "workers run only on Linux.");
        if (!File.Exists(WorkerJoiner.WorkerProgram))
            throw CliFailureException.WithCode(
                "package_required",
                $"{WorkerJoiner.WorkerProgram} does not exist. Install the cavra package, or pass --out DIR to write only the worker's files.");
        if (!Environment.IsPrivilegedProcess)
            throw CliFailureException.WithCode(
                "root_required", $"writing {WorkerJoiner.WorkersFolder} requires root. Run `sudo cavra worker join`, or pass --out DIR.");
    }

    /// <summary>Runs the machine checks of <c>cavra doctor</c> with the worker's environments and sandbox settings.</summary>
    internal static async Task TestSandboxAsync(WorkerJoinGrant grant, string settingsPath, CancellationToken cancellationToken)
    {
        var variables = new Dictionary<string, string?>(StringComparer.Ordinal);
        foreach (var path in new[] { SharedSettingsPath, settingsPath }.Where(File.Exists))
        {
            var settings = new EnvironmentFile(await File.ReadAllTextAsync(path, cancellationToken));
            foreach (var name in settings.Names.Where(name => name.StartsWith("CAVRA_SANDBOX__", StringComparison.Ordinal)))
                variables[name] = settings[name];
        }

        var result = await AdminPrograms.CreateRunner(cancellationToken, MachineChecker.ProgramTimeout).RunAsync(
            [WorkerJoiner.WorkerProgram, WorkerReport.ModeArgument, "--environments", grant.Environments], variables: variables);
        CheckReport(WorkerReport.Parse(result.Output));
    }

    /// <summary>Fails if the report shows that the service could not run steps. Without a report, the service itself will tell.</summary>
    internal static void CheckReport(WorkerReport? report)
    {
        // The service gets its control groups from systemd, so checking those of this shell would not help.
        var failed = (report?.Checks ?? []).Where(check => check is { Status: DiagnosticStatus.Failed, Name: not "cgroups" }).ToList();
        if (failed.Count > 0)
            throw CliFailureException.WithCode(
                UnsuitableCode,
                "this machine cannot run the worker's steps. Fix it, then join with the same token.\n  "
                    + string.Join("\n  ", failed.Select(Describe)));
    }

    internal static string Describe(DiagnosticCheck check) =>
        DoctorReportPrinter.FormatCheck(check) + (check.Fix is null ? "" : $"\n    fix: {check.Fix}");
}
