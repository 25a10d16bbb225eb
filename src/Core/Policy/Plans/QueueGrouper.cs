using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.Plans;

/// <summary>Makes the lines of a queue a rolling group, so that each host finishes before the next one starts (ADR 27).</summary>
public static class QueueGrouper
{
    /// <summary>Returns how many of the first lines form the group: none, or all that precede a followed log.</summary>
    public static int CountLines(SessionPlan ungrouped)
    {
        var lines = ungrouped.Steps.TakeWhile(step => !step.IsFollow).ToList();
        if (lines.Count < 2 || lines.TrueForAll(step => step.IsProvenReadOnly) || lines.Exists(step => step.Hosts.IsDefault))
            return 0;
        var hosts = lines[0].Hosts.Select(host => host.Name).ToHashSet(StringComparer.Ordinal);
        var haveSameHosts = lines.TrueForAll(step => hosts.SetEquals(step.Hosts.Select(host => host.Name)));
        return hosts.Count > 1 && haveSameHosts ? lines.Count : 0;
    }

    public static Runbook Group(Runbook queue, int lineCount)
    {
        var wave = new StepWave("queue", "The queue", queue.Steps[0].Hosts, RolloutRule.Default) { IsQueue = true };
        var grouped = queue.Steps.Take(lineCount).Select(step => step with { Hosts = wave.Hosts, Wave = wave });
        return queue with { Steps = [.. grouped, .. queue.Steps.Skip(lineCount)] };
    }
}
