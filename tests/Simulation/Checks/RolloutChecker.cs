using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Sessions;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.Simulation;

/// <summary>
/// Checks per-host executions against the step's rollout: no host runs twice, concurrency stays within the limit, no host starts after the
/// failure limit, and no host is rolled back twice. It is independent of how the next host is selected.
/// </summary>
internal sealed class RolloutChecker(SimulationContext run, SimulatedStore store, RepeatedChangeChecker repeats)
{
    // After lost commits, two executions can have the same key.
    private readonly Dictionary<CommandFrame, ObservedRollout> _runs = new(ReferenceEqualityComparer.Instance);

    public void OnHostStarted(CommandFrame command, string host)
    {
        var (key, progress) = GetOrAddProgress(command);
        if (store.FindSession(command.SessionId) is not { } session) return;
        var rollout = session.Plan.Steps[command.StepNumber - 1].Rollout!;
        // If the database lost this command, the stored hosts describe an earlier attempt.
        var hostState = repeats.IsLost(command.SessionId, key)
            ? null
            : session.State!.Steps[command.StepNumber - 1].Hosts.GetValueOrDefault(host)?.State;
        if (!progress.Started.Add(host))
            run.ReportViolation("rollout", $"{key} runs on {host} a second time");
        if (!command.IsRollback && hostState == StepState.Succeeded)
            run.ReportViolation("rollout", $"{key} runs on {host}, where the step has succeeded");
        if (command.IsRollback && hostState == StepState.RolledBack)
            run.ReportViolation("rollout", $"{key} takes the step back on {host} a second time");
        if (!command.IsRollback && progress.Failed >= rollout.StopAfter)
            run.ReportViolation("rollout", $"{key} runs on {host} after {progress.Failed} failed hosts");
        if (++progress.Running > rollout.AtOnce)
            run.ReportViolation("rollout", $"{key} runs on {progress.Running} hosts at once");
    }

    public void OnHostEnded(CommandFrame command, string host, bool succeeded)
    {
        var (_, progress) = GetOrAddProgress(command);
        if (progress.Started.Count > 1 && progress.Running > 1 && host != progress.GetFirstRunningHost(command))
            run.RecordSituation(CoverageSituation.HostsOutOfOrder);
        progress.Ended.Add(host);
        progress.Running--;
        progress.Failed += succeeded ? 0 : 1;
        if (command.IsRollback && succeeded) run.RecordSituation(CoverageSituation.HostRolledBack);
        else if (!succeeded && progress.Started.Count < command.Hosts.Length) run.RecordSituation(CoverageSituation.RolloutStopped);
    }

    private (RunKey Key, ObservedRollout Seen) GetOrAddProgress(CommandFrame command)
    {
        var key = new RunKey(command.AssignmentId, command.StepNumber, command.Attempt, command.IsRollback);
        if (!_runs.TryGetValue(command, out var progress)) _runs[command] = progress = new();
        return (key, progress);
    }

    private sealed class ObservedRollout
    {
        public HashSet<string> Started { get; } = new(StringComparer.Ordinal);

        public HashSet<string> Ended { get; } = new(StringComparer.Ordinal);

        public int Running { get; set; }

        public int Failed { get; set; }

        public string GetFirstRunningHost(CommandFrame command) => command.Hosts.First(h => Started.Contains(h) && !Ended.Contains(h));
    }
}
