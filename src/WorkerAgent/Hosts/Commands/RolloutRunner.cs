using System.Diagnostics;
using Cavra.Actors.Runbooks.Rollouts;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Execution;

namespace Cavra.Actors.WorkerAgent.Hosts.Commands;

/// <summary>Runs a step's command on its hosts in the order and with the concurrency set by its <see cref="RolloutSchedule"/>.</summary>
/// <param name="runBatch">Used instead of <paramref name="runHost"/> if the step's connector handles several hosts in one process.</param>
internal sealed class RolloutRunner(
    StepExecution step, Func<Task> recordStepStart, StepOutputPump pump, RolloutRunner.HostRunner runHost, RolloutRunner.BatchRunner? runBatch = null)
{
    internal delegate Task<StepExecutionResult> HostRunner(PlannedHost host, Func<Task> recordStart, CancellationToken cancellationToken);

    internal delegate Task<IReadOnlyDictionary<string, StepExecutionResult>> BatchRunner(
        ImmutableArray<PlannedHost> hosts, Func<Task> recordStart, CancellationToken cancellationToken);

    /// <summary>
    /// The maximum number of concurrent processes, regardless of the runbook's setting. Each needs a sandbox and a connection.
    /// </summary>
    internal const int MaxConcurrentHosts = 64;

    private const int MaxListedHosts = 10;

    /// <summary>
    /// The maximum number of hosts per progress frame when the step saves artifacts, because each host can list up to the artifact limit.
    /// </summary>
    private const int MaxHostsPerFrame = 16;

    private readonly Dictionary<Task<StepExecutionResult>, PlannedHost> _running = [];
    private readonly List<(PlannedHost Host, StepExecutionResult End)> _results = [];
    private Task? _recordStartTask;
    private Task _progressReportTask = Task.CompletedTask;

    /// <summary>Whether a single process handles each batch of hosts. The whole batch then finishes before the next one starts.</summary>
    private readonly bool _isMultiHostProcess =
        runBatch is not null && step.Planned is { } planned && StepConnectorRegistry.GetForStep(planned).HandlesMultipleHosts;

    /// <summary>Whether no further host may start until each running one has its guard's verdict.</summary>
    private bool IsGuarded => step is { Planned.Guard: not null, IsRollback: false };

    internal async Task<StepExecutionResult> RunAsync(CancellationToken cancellationToken)
    {
        var stopwatch = Stopwatch.StartNew();
        var hosts = step.Hosts.ToDictionary(host => host.Name, StringComparer.Ordinal);
        var schedule = CreateSchedule(step, _isMultiHostProcess);
        while (!schedule.IsComplete)
        {
            var updates = ImmutableArray.CreateBuilder<HostProgress>();
            if (_running.Count > 0 && IsAtCapacity(schedule))
            {
                await (_isMultiHostProcess || IsGuarded ? Task.WhenAll(_running.Keys) : (Task)Task.WhenAny(_running.Keys));
                foreach (var task in _running.Keys.Where(task => task.IsCompleted).ToList())
                    schedule = RecordHostResult(schedule, task, await task, updates);
            }

            if (cancellationToken.IsCancellationRequested || step.IsPauseRequested())
                schedule = schedule.StopRollout();
            List<PlannedHost> nextHosts = [];
            while (schedule.StartNextHost() is (var nextSchedule, { } name))
            {
                schedule = nextSchedule;
                nextHosts.Add(hosts[name]);
                updates.Add(new HostProgress { Host = name, State = StepState.Running });
            }

            // Report the hosts before their commands run, so that it is known where a stopped step may have acted. Connecting proceeds in
            // parallel.
            var reportTask = updates.Count > 0
                ? _progressReportTask = ReportProgressAsync(_progressReportTask, updates.DrainToImmutable())
                : _progressReportTask;
            StartHosts([.. nextHosts], () => Task.WhenAll(reportTask, RecordStartOnceAsync()), cancellationToken);
        }

        await _progressReportTask.ContinueWith(
            static _ => { }, CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);
        return AggregateResults(schedule, cancellationToken) with { ExecutionMs = stopwatch.ElapsedMilliseconds };
    }

    /// <summary>Creates the schedule for one attempt of a step or of its rollback.</summary>
    internal static RolloutSchedule CreateSchedule(StepExecution step, bool isMultiHostProcess)
    {
        var rollout = step.Planned?.Rollout ?? new Rollout(1, 1, 0);
        if (step.IsRollback)
            rollout = rollout with { StopAfter = int.MaxValue, Canary = 0 };
        if (!isMultiHostProcess)
            rollout = rollout with { AtOnce = Math.Min(rollout.AtOnce, MaxConcurrentHosts) };
        return RolloutSchedule.Create([.. step.Hosts.Select(host => host.Name)], rollout);
    }

    private void StartHosts(ImmutableArray<PlannedHost> hosts, Func<Task> recordStart, CancellationToken cancellationToken)
    {
        if (!_isMultiHostProcess)
        {
            foreach (var host in hosts)
                _running.Add(runHost(host, recordStart, cancellationToken), host);
        }
        else if (!hosts.IsEmpty)
        {
            var batchTask = runBatch!(hosts, recordStart, cancellationToken);
            foreach (var host in hosts)
                _running.Add(GetHostResultAsync(batchTask, host), host);
        }
    }

    private static async Task<StepExecutionResult> GetHostResultAsync(
        Task<IReadOnlyDictionary<string, StepExecutionResult>> batchTask, PlannedHost host) => (await batchTask)[host.Name];

    /// <summary>Records the step's start once, for whichever host is ready first. Thread-safe.</summary>
    private Task RecordStartOnceAsync()
    {
        lock (_running)
            return _recordStartTask ??= recordStepStart();
    }

    /// <summary>
    /// Reports host progress after the previous report has finished, even if that one failed. A host does not start if its start cannot be
    /// reported.
    /// </summary>
    private async Task ReportProgressAsync(Task previousReport, ImmutableArray<HostProgress> hosts)
    {
        await previousReport.ContinueWith(
            static _ => { }, CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);
        foreach (var batch in hosts.Chunk(step.Uploader is null ? hosts.Length : MaxHostsPerFrame))
            await pump.ReportHostProgressAsync([.. batch]);
    }

    private static bool IsAtCapacity(RolloutSchedule schedule) => schedule.StartNextHost().Host is null;

    private RolloutSchedule RecordHostResult(
        RolloutSchedule schedule, Task<StepExecutionResult> task, StepExecutionResult result, ImmutableArray<HostProgress>.Builder updates)
    {
        _running.Remove(task, out var host);
        _results.Add((host!, result));
        var succeeded = result.Outcome == StepOutcome.Succeeded;
        var hasOnlyFailedRead = result is { HasOnlyFailedRead: true, Reason: StepReason.ExitCode or StepReason.Timeout };
        updates.Add(new HostProgress
        {
            Host = host!.Name,
            State = succeeded ? StepState.Succeeded : StepState.Failed,
            Outcome = result.Outcome,
            IsUndoRefused = result.IsUndoRefused,
            IsUndoOffered = result.IsUndoOffered,
            UndoObstacle = result.UndoObstacle,
            HasPrivateDiff = result.HasPrivateDiff,
            FollowsStop = result.FollowsStop,
            HasOnlyPublicFiles = result.HasOnlyPublicFiles,
            IsUnchanged = result.IsUnchanged,
            HasOnlyFailedRead = hasOnlyFailedRead,
            Health = result.Health,
            Reason = result.Reason,
            ExitCode = result.ExitCode,
            ExecutionMs = result.ExecutionMs,
            Outputs = result.Outputs,
            KeptFiles = result.Artifacts,
            ReusedLogin = result.ReusedLogin,
            Detail = FormatFailureDetail(result) is { Length: > 500 } detail ? detail[..500] : FormatFailureDetail(result),
        });
        var isUnconfirmed = IsGuarded && result is { Reason: StepReason.GuardReverted or StepReason.GuardFailed } or { Outcome: StepOutcome.Unknown };
        // Stop the rollout on a changed host key: the host may be an impostor, and the other hosts may be affected too.
        return schedule.RecordHostResult(succeeded || hasOnlyFailedRead, stopRollout: result.Reason == StepReason.HostKeyChanged || isUnconfirmed);
    }

    /// <summary>
    /// Returns the failure detail, followed by the last line of standard error if the command exited with an unexpected code. Viewers and
    /// channels get the detail, so it never quotes private output.
    /// </summary>
    private string? FormatFailureDetail(StepExecutionResult result) =>
        result is { Reason: StepReason.ExitCode, Detail: { } detail }
        && step.Planned is not { HasPrivateOutput: true }
        && result.StderrTail.Split('\n', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries) is [.., var last]
            ? $"{detail}: {last}"
            : result.Detail;

    /// <summary>Returns the failure detail without a leading host name, for messages that already name the host.</summary>
    private string? FormatDetailWithoutHost(string host, StepExecutionResult result) =>
        FormatFailureDetail(result) is { } detail && detail.StartsWith(host + " ", StringComparison.Ordinal)
            ? detail[(host.Length + 1)..]
            : FormatFailureDetail(result);

    /// <summary>
    /// Returns whether the host failed to confirm that the command was terminated. A lost connection is excluded, because the host then
    /// terminates the command itself.
    /// </summary>
    private static bool IsPossiblyStillRunning(StepExecutionResult result) =>
        result is { Outcome: StepOutcome.Unknown, Reason: StepReason.Timeout or StepReason.Cancelled };

    private StepExecutionResult AggregateResults(RolloutSchedule schedule, CancellationToken cancellationToken)
    {
        var failed = _results.Where(e => e.End.Outcome != StepOutcome.Succeeded).ToList();
        var notStarted = schedule.Hosts.Length - schedule.StartedCount;
        var processesExited = _results.TrueForAll(e => e.End.AllProcessesExited);
        if (failed.Count == 0 && notStarted == 0)
            return new StepExecutionResult
            {
                Outcome = StepOutcome.Succeeded,
                ExitCode = step.Expect.ExitCode,
                AllProcessesExited = processesExited,
                HasPreviewGap = _results.Exists(e => e.End.HasPreviewGap),
                Findings = _results.Select(e => e.End.Findings).Distinct().ToList() is [var common] ? common : null,
            };
        if (failed.Count == 0)
            return new StepExecutionResult
            {
                Outcome = _results.Count == 0 ? StepOutcome.NotRun : StepOutcome.Failed,
                Reason = StepReason.Cancelled,
                Detail = $"stopped; {notStarted} {(notStarted == 1 ? "host has" : "hosts have")} not started",
            };

        if (step.Planned?.Guard is not null && failed.Find(e => e.End.Outcome == StepOutcome.Unknown) is { Host: not null } lockedOut)
            return lockedOut.End with { Detail = $"{lockedOut.Host.Name}: {lockedOut.End.Detail}", AllProcessesExited = processesExited };
        var first = failed.Find(e => e.End.Reason == StepReason.HostKeyChanged) is { Host: not null } changed ? changed : failed[0];
        var names = string.Join(", ", failed.Take(MaxListedHosts).Select(e => e.Host.Name)) + (failed.Count > MaxListedHosts ? ", ..." : "");
        var notStartedText = notStarted == 0 ? "" : $"; {notStarted} not started";
        return new StepExecutionResult
        {
            // If the command ran on no host, there is nothing to roll back. If it may still be running, the outcome is unknown, because a
            // rollback would race with it.
            Outcome = _results.TrueForAll(e => e.End.Outcome == StepOutcome.NotRun) ? StepOutcome.NotRun
                : _results.Exists(e => IsPossiblyStillRunning(e.End)) ? StepOutcome.Unknown
                : StepOutcome.Failed,
            Reason = cancellationToken.IsCancellationRequested ? StepReason.Cancelled
                : _results.Exists(e => IsPossiblyStillRunning(e.End)) ? StepReason.Timeout
                : first.End.Reason,
            ExitCode = first.End.ExitCode,
            Detail = (schedule.Hosts.Length == 1 ? "" : $"failed on {failed.Count} of {schedule.Hosts.Length} hosts ({names}){notStartedText}. ")
                + $"{first.Host.Name}: {FormatDetailWithoutHost(first.Host.Name, first.End)}",
            AllProcessesExited = processesExited,
        };
    }
}
