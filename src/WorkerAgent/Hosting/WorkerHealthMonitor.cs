using Cavra.Actors.Installation.Diagnostics;
using Cavra.Actors.Installation.Files;
using Cavra.Actors.Policy.Sandbox;
using Cavra.Actors.Policy.Workers;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.WorkerAgent.Hosting;

/// <summary>
/// Reports which sandbox profiles the worker can run, to the server and in its <see cref="WorkerReport"/>. It checks the machine again when
/// a sandbox fails, and periodically while a profile cannot run, so that a repair needs no restart. No profile runs on a full disk.
/// </summary>
internal sealed partial class WorkerHealthMonitor(
    WorkerAgentOptions options, SandboxInfrastructure setup, TimeProvider time, ILogger<WorkerHealthMonitor> log)
{
    private static readonly TimeSpan FirstRetryDelay = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan MaxRetryDelay = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan DiskCheckInterval = TimeSpan.FromSeconds(5);
    private readonly Lock _lock = new();
    private TaskCompletionSource _change = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private ImmutableArray<DiagnosticCheck> _machineChecks = [];
    private ImmutableSortedDictionary<string, string> _problems = setup.FindProfileProblems();
    private DiagnosticCheck? _connection;
    private volatile string? _diskProblem;

    /// <summary>Completes when the profiles that can run change. Read it before <see cref="Profiles"/>.</summary>
    internal Task NextChange => Volatile.Read(ref _change).Task;

    internal ImmutableArray<string> Profiles => [.. SandboxProfile.Names.Except(Problems.Keys, StringComparer.Ordinal)];

    private ImmutableSortedDictionary<string, string> Problems => _diskProblem is { } problem
        ? _problems.SetItems(SandboxProfile.Names.Select(name => KeyValuePair.Create(name, problem)))
        : _problems;

    /// <summary>Creates the sandbox components and the first report. If bubblewrap is unusable, the report says so.</summary>
    internal static async Task<(SandboxInfrastructure Setup, WorkerHealthMonitor Health)> CreateAsync(
        WorkerAgentOptions options, TimeProvider time, ILoggerFactory loggerFactory)
    {
        try
        {
            var setup = await SandboxInfrastructure.CreateAsync(options, time);
            var health = new WorkerHealthMonitor(options, setup, time, loggerFactory.CreateLogger<WorkerHealthMonitor>());
            health.ReportMachine(shouldLog: true);
            health.CheckDisk();
            return (setup, health);
        }
        catch (WorkerStartupException error)
        {
            SaveReport(options, [MachineDiagnostics.DescribeBubblewrapProblem(error.Message)]);
            throw;
        }
    }

    /// <summary>Returns the registration labels for the worker's container, and for each profile that cannot run.</summary>
    internal IEnumerable<KeyValuePair<string, string>> CreateLabels()
    {
        foreach (var problem in Problems)
            yield return WorkerSandboxRules.CreateLabel(problem.Key, problem.Value);
        if (ServiceCommands.DetectPlatform() is { } platform)
            yield return new(WorkerSandboxRules.PlatformLabel, platform);
        if (setup.Container is { } container)
            yield return new(WorkerSandboxRules.ContainerLimitsLabel, container.Description);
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

    /// <summary>Returns the problem if the disk is full. If that has changed, the worker registers again with other profiles.</summary>
    internal string? CheckDisk()
    {
        var check = DiskSpaceChecker.Check(options.DataFolder, DiskSpaceChecker.MinWorkerBytes, Environment.IsPrivilegedProcess);
        var problem = check.Status == DiagnosticStatus.Failed ? check.Detail : null;
        if (Interlocked.Exchange(ref _diskProblem, problem) == problem) return problem;
        if (problem is not null) LogControlMissing(log, check.Name, problem, check.Fix);
        // Reports could not be saved while the disk was full.
        else ReportMachine(shouldLog: false);
        AnnounceProfiles();
        return problem;
    }

    /// <summary>Runs until canceled.</summary>
    internal Task RunAsync(CancellationToken cancellationToken) =>
        Task.WhenAll(WatchSandboxAsync(cancellationToken), WatchDiskAsync(cancellationToken));

    private async Task WatchDiskAsync(CancellationToken cancellationToken)
    {
        using var timer = new PeriodicTimer(DiskCheckInterval, time);
        while (await timer.WaitForNextTickAsync(cancellationToken)) CheckDisk();
    }

    /// <summary>Checks the machine on request, and with increasing delays while it needs a repair.</summary>
    private async Task WatchSandboxAsync(CancellationToken cancellationToken)
    {
        var delay = FirstRetryDelay;
        while (true)
        {
            var needsRepair = setup.Proofs.Failures.Count > 0
                || options.Environments.SelectMany(WorkerSandboxRules.ListProfiles).Any(_problems.ContainsKey);
            var isRequested = await WaitForRequestAsync(needsRepair ? delay : Timeout.InfiniteTimeSpan, cancellationToken);
            var profiles = Profiles;
            var controls = setup.Machine.DetectedControls;
            await CheckMachineAsync(isRequested);
            _problems = setup.FindProfileProblems();
            var hasChanged = !Profiles.SequenceEqual(profiles, StringComparer.Ordinal);
            if (hasChanged || controls.Except(setup.Machine.DetectedControls).Any()) ReportMachine(shouldLog: hasChanged);
            if (!hasChanged)
            {
                if (!isRequested) delay = delay * 2 < MaxRetryDelay ? delay * 2 : MaxRetryDelay;
                continue;
            }

            delay = FirstRetryDelay;
            AnnounceProfiles();
        }
    }

    private void AnnounceProfiles()
    {
        LogProfilesChanged(log, string.Join(',', Profiles));
        Interlocked.Exchange(ref _change, new(TaskCreationOptions.RunContinuationsAsynchronously)).SetResult();
    }

    /// <summary>Returns true if a check was requested, or false after the timeout.</summary>
    private async Task<bool> WaitForRequestAsync(TimeSpan timeout, CancellationToken cancellationToken)
    {
        using var timeoutCts = new CancellationTokenSource(timeout, time);
        using var waitCts = CancellationTokenSource.CreateLinkedTokenSource(timeoutCts.Token, cancellationToken);
        try
        {
            return await setup.CheckRequests.ReadAsync(waitCts.Token);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            return false;
        }
    }

    private async Task CheckMachineAsync(bool isRequested)
    {
        try
        {
            await setup.DetectControlsAsync(shouldRetest: isRequested);
            foreach (var name in setup.Machine.SupportedProfiles.Where(setup.Proofs.Failures.ContainsKey))
                await setup.Proofs.RefreshVerificationAsync(SandboxProfile.FindByName(name)!);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or System.ComponentModel.Win32Exception)
        {
            LogCheckFailed(log, error);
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
        var checks = MachineDiagnostics.DescribeControls(setup.Machine, options.Environments)
            .AddRange(MachineDiagnostics.DescribeProbes(setup.Machine, setup.Proofs.Failures));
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
