using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Sessions;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.Simulation;

/// <summary>
/// Checks per-host executions against the step's rollout: no host runs twice, concurrency stays within the limit, no host starts after the
/// failure limit, and no host is rolled back twice. It is independent of how the next host is selected.
/// </summary>
internal sealed class RolloutChecker(RunContext run, SimulatedStore store)
{
    private readonly Dictionary<RunKey, Seen> _runs = [];

    public void Begins(CommandFrame command, string host)
    {
        var (key, seen) = Of(command);
        var session = store.Find(command.SessionId)!;
        var rollout = session.Plan.Steps[command.StepNumber - 1].Rollout!;
        var known = session.State!.Steps[command.StepNumber - 1].Hosts.GetValueOrDefault(host)?.State;
        if (!seen.Begun.Add(host))
            run.Violated("rollout", $"{key} runs on {host} a second time");
        if (!command.IsRollback && known == StepState.Succeeded)
            run.Violated("rollout", $"{key} runs on {host}, where the step has succeeded");
        if (command.IsRollback && known == StepState.RolledBack)
            run.Violated("rollout", $"{key} takes the step back on {host} a second time");
        if (!command.IsRollback && seen.Failed >= rollout.StopAfter)
            run.Violated("rollout", $"{key} runs on {host} after {seen.Failed} failed hosts");
        if (++seen.Running > rollout.AtOnce)
            run.Violated("rollout", $"{key} runs on {seen.Running} hosts at once");
    }

    public void Ends(CommandFrame command, string host, bool isGood)
    {
        var (_, seen) = Of(command);
        if (seen.Begun.Count > 1 && seen.Running > 1 && host != seen.Oldest(command)) run.Reach(Situation.HostsOutOfOrder);
        seen.Ended.Add(host);
        seen.Running--;
        seen.Failed += isGood ? 0 : 1;
        if (command.IsRollback && isGood) run.Reach(Situation.HostTakenBack);
        else if (!isGood && seen.Begun.Count < command.Hosts.Length) run.Reach(Situation.RolloutStopped);
    }

    private (RunKey Key, Seen Seen) Of(CommandFrame command)
    {
        var key = new RunKey(command.AssignmentId, command.StepNumber, command.Attempt, command.IsRollback);
        if (!_runs.TryGetValue(key, out var seen)) _runs[key] = seen = new();
        return (key, seen);
    }

    private sealed class Seen
    {
        public HashSet<string> Begun { get; } = new(StringComparer.Ordinal);

        public HashSet<string> Ended { get; } = new(StringComparer.Ordinal);

        public int Running { get; set; }

        public int Failed { get; set; }

        public string Oldest(CommandFrame command) => command.Hosts.First(h => Begun.Contains(h) && !Ended.Contains(h));
    }
}
