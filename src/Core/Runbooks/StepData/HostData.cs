using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.StepData;

/// <summary>What a step found on each of its hosts, as a later step on these hosts uses it: every host takes its own value.</summary>
public static class HostData
{
    /// <summary>Longest value found on a host: there are as many as hosts.</summary>
    public const int MaxLength = 256;

    /// <summary>Most outputs of a step on hosts.</summary>
    public const int MaxOutputs = 8;

    /// <summary>The command for one host; that of the step when nothing in it differs between hosts.</summary>
    public static StepCommand Command(PlannedStep step, string host, bool isRollback)
    {
        var same = isRollback ? step.Rollback!.Command : step.Command;
        if (step.HostValues.IsDefault || (isRollback ? step.Template!.Rollback : step.Template!.Command) is not { } template)
            return same;
        var own = step.HostValues.First(v => v.Host == host).Values;
        var known = step
            .Template.Inputs.Concat(step.Values.IsDefault ? [] : step.Values)
            .Concat(own)
            .ToDictionary(v => v.Name, v => v.Value, StringComparer.Ordinal);
        FoundArguments.Add(step.Template, known);
        return StepConnectorTable.Of(step).Fill(template, known);
    }

    /// <summary>The step as policy has to judge it: once for each command that differs.</summary>
    public static IEnumerable<PlannedStep> Variants(PlannedStep step) => step.HostValues.IsDefault ? [step]
        : step.HostValues.Select(v => v.Host).Select(host => step with
        {
            Command = Command(step, host, isRollback: false),
            Rollback = step.Rollback is null ? null : step.Rollback with { Command = Command(step, host, isRollback: true) },
        }).DistinctBy(s => (s.Command, s.Rollback?.Command));

    /// <summary>Why steps cannot use what others find on hosts, by their number: a host that the other step does not have finds nothing.</summary>
    internal static IEnumerable<(int Step, string Problem)> Problems(IReadOnlyList<PlannedStep> steps)
    {
        foreach (var step in steps.Where(s => s.Template is { Needs.IsDefaultOrEmpty: false } && !s.Hosts.IsDefaultOrEmpty))
        {
            foreach (
                var finder in step.Template!.Needs.Select(n => steps.First(s => s.StepId == n.Split('.')[1]))
                    .Where(f => !f.Hosts.IsDefaultOrEmpty)
                    .Distinct()
            )
            {
                var known = finder.Hosts.Select(h => h.Name).ToHashSet(StringComparer.Ordinal);
                if (step.Hosts.FirstOrDefault(h => !known.Contains(h.Name)) is { } stranger)
                    yield return (
                        step.Number,
                        $"{stranger.Name} is not one of the hosts of step {finder.StepId}, so that step has no output for it."
                    );
            }
        }
    }
}
