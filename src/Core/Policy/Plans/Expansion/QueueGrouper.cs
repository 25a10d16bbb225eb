using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.Hosts;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks.Hosts;
using Cavra.Actors.Runbooks.Inputs;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.Plans.Expansion;

/// <summary>Makes the lines of a queue a rolling group, so that each host finishes before the next one starts (ADR 27).</summary>
internal static class QueueGrouper
{
    public static CompileRequest Apply(CompileRequest request, InputValidationResult inputs)
    {
        var lines = request.Runbook.Steps;
        if (!request.IsHostByHost || lines.Length < 2)
            return request;
        var hosts = SelectHosts(request, lines[0]);
        var count = hosts.Count > 1 ? CountLines(request, inputs) : 0;
        if (count < 2 || !lines.Take(count).DistinctBy(line => string.Join(',', line.Hosts)).All(line => hosts.SetEquals(SelectHosts(request, line))))
            return request;

        var wave = new StepWave("queue", "The queue", lines[0].Hosts, RolloutRule.Default) { IsQueue = true };
        var grouped = lines.Take(count).Select(line => line with { Hosts = wave.Hosts, Wave = wave });
        return request.WithAdHocSteps([.. grouped, .. lines.Skip(count)]);
    }

    /// <summary>Returns how many lines precede the log that the queue follows after its last change. A queue of reads has none.</summary>
    private static int CountLines(CompileRequest request, InputValidationResult inputs)
    {
        var lines = request.Runbook.Steps;
        var count = lines.Length;
        for (var index = lines.Length - 1; index >= 0; index--)
        {
            var line = new StepPlanner(request, inputs).PlanStep(index + 1, StepPhase.Main, lines[index]).Planned;
            if (!line.IsProvenReadOnly && !StepDecider.HasNoEffect(line, request))
                return count;
            if (FollowDetector.IsFollow(line.Command.ToString()))
                count = index;
        }

        return 0;
    }

    private static HashSet<string> SelectHosts(CompileRequest request, RunbookStep line)
    {
        if (line.Hosts.IsEmpty)
            return [];
        var environment = EnvironmentProfileCatalog.GetRules(request.Profile).Environment;
        var selection = HostSelector.SelectHosts(string.Join(", ", line.Hosts), request.Inventory.Get<InventoryHost>(), environment);
        return [.. selection.Skip(request.SkippedHosts).Select(host => host.Name)];
    }
}
