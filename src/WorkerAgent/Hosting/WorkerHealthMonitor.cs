using Cavra.Actors.Installation.Diagnostics;
using Cavra.Actors.Installation.Files;
using Cavra.Actors.Policy.Sandbox;
using Cavra.Actors.Policy.Workers;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.WorkerAgent.Hosting;

/// <summary>
/// Reports which sandbox profiles the worker can run, to the server and in its <see cref="WorkerReport"/>. While a profile of the worker's
/// environments cannot run, it checks the machine again, so that a repair needs no restart.
/// </summary>
internal sealed partial class WorkerHealthMonitor(
    WorkerAgentOptions options, SandboxInfrastructure setup, TimeProvider time, ILogger<WorkerHealthMonitor> log)
{
    private static readonly TimeSpan FirstRetryDelay = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan MaxRetryDelay = TimeSpan.FromSeconds(30);
    private readonly Lock _lock = new();
    private TaskCompletionSource _change = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private ImmutableArray<DiagnosticCheck> _machineChecks = [];
    private DiagnosticCheck? _connection;

    /// <summary>Completes when the supported profiles change. Read it before <see cref="Profiles"/>.</summary>
    internal Task NextChange => Volatile.Read(ref _change).Task;

    internal ImmutableArray<string> Profiles => setup.Machine.SupportedProfiles;

    /// <summary>Creates the sandbox components and the first report. If bubblewrap is unusable, the report says so.</summary>
    internal static async Task<(SandboxInfrastructure Setup, WorkerHealthMonitor Health)> CreateAsync(
        WorkerAgentOptions options, TimeProvider time, ILoggerFactory loggerFactory)
    {
        try
        {
            var setup = await SandboxInfrastructure.CreateAsync(options, time);
            var health = new WorkerHealthMonitor(options, setup, time, loggerFactory.CreateLogger<WorkerHealthMonitor>());
            health.ReportMachine(shouldLog: true);
            return (setup, health);
        }
        catch (WorkerStartupException error)
        {
            SaveReport(options, [MachineDiagnostics.DescribeBubblewrapProblem(error.Message)]);
            throw;
        }
    }

    /// <summary>Returns a registration label for each profile that cannot run.</summary>
    internal IEnumerable<KeyValuePair<string, string>> CreateLabels()
    {
        foreach (var name in SandboxProfile.Names)
            if (setup.Machine.FindMissingControl(SandboxProfile.FindByName(name)!) is { } missing)
                yield return WorkerSandboxRules.CreateLabel(name, MachineDiagnostics.GetCause(missing.Detail));
    }

    /// <summary>Records the result of a connection attempt.</summary>
    /// <param name="problem">Why the attempt failed, or null if the worker is connected.</param>
    internal void ReportConnection(string server, string? problem)
    {
        var check = problem is null
            ? DiagnosticCheck.ForSuccess(WorkerReport.ConnectionCheck, $"connected to {server}")
            : new DiagnosticCheck(WorkerReport.ConnectionCheck, DiagnosticStatus.Failed, $"cannot connect to {server}: {problem}",
                "sudo cavra doctor  # on the server; also check the address and the firewall");
        lock (_lock)
        {
            if (check == _connection) return;
            _connection = check;
            SaveReport(options, _machineChecks.Add(check));
        }
    }

    /// <summary>Checks the machine with increasing delays, and returns once every profile of the worker's environments can run.</summary>
    internal async Task RunUntilHealthyAsync(CancellationToken cancellationToken)
    {
        var delay = FirstRetryDelay;
        while (options.Environments.SelectMany(WorkerSandboxRules.ListProfiles).Except(Profiles, StringComparer.Ordinal).Any())
        {
            await Task.Delay(delay, time, cancellationToken);
            delay = delay * 2 < MaxRetryDelay ? delay * 2 : MaxRetryDelay;
            var (profiles, controls) = (Profiles, setup.Machine.DetectedControls);
            try
            {
                await setup.DetectMissingControlsAsync();
            }
            catch (Exception error) when (error is IOException or UnauthorizedAccessException or System.ComponentModel.Win32Exception)
            {
                LogCheckFailed(log, error);
            }

            var hasChanged = !Profiles.SequenceEqual(profiles, StringComparer.Ordinal);
            if (controls.Except(setup.Machine.DetectedControls).Any()) ReportMachine(shouldLog: hasChanged);
            if (!hasChanged) continue;
            LogProfilesChanged(log, string.Join(',', Profiles));
            Interlocked.Exchange(ref _change, new(TaskCreationOptions.RunContinuationsAsynchronously)).SetResult();
        }
    }

    private static void SaveReport(WorkerAgentOptions options, ImmutableArray<DiagnosticCheck> checks)
    {
        try
        {
            PrivateFile.WriteAtomically(WorkerReport.GetPath(options.DataFolder), new WorkerReport(Environment.ProcessId, checks).ToJson());
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            // A full disk must not disconnect the worker. `cavra doctor` notices a report from an earlier process.
        }
    }

    private void ReportMachine(bool shouldLog)
    {
        var checks = MachineDiagnostics.DescribeControls(setup.Machine, options.Environments);
        lock (_lock)
        {
            _machineChecks = checks;
            SaveReport(options, _connection is null ? checks : checks.Add(_connection));
        }

        foreach (var check in checks.Where(check => shouldLog && check.Status == DiagnosticStatus.Failed))
            LogControlMissing(log, check.Name, check.Detail, check.Fix);
    }

    [LoggerMessage(3341, LogLevel.Warning, "the check {Check} failed: {Problem}. Fix: {Fix}")]
    private static partial void LogControlMissing(ILogger logger, string check, string problem, string? fix);

    [LoggerMessage(3342, LogLevel.Information, "the machine has changed; sandbox profiles: {Profiles}")]
    private static partial void LogProfilesChanged(ILogger logger, string profiles);

    [LoggerMessage(3343, LogLevel.Warning, "could not check the machine again")]
    private static partial void LogCheckFailed(ILogger logger, Exception error);
}
