using Cavra.Actors.Hosts.Terminals;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.StepData;

/// <summary>
/// Substitutes per-host outputs of earlier steps into a later step on the same hosts, so that each host receives its own value.
/// </summary>
public static class PerHostOutputResolver
{
    /// <summary>The maximum length of a per-host output. It is small because one value is stored for every host.</summary>
    public const int MaxLength = 256;

    /// <summary>The maximum number of outputs for a step that runs on hosts.</summary>
    public const int MaxOutputs = 8;

    /// <summary>
    /// Returns the step's command or rollback with one host's values substituted. Returns the shared command if it has no per-host values.
    /// </summary>
    public static StepCommand GetCommandForHost(PlannedStep step, string host, bool isRollback)
    {
        var sharedCommand = isRollback ? step.Rollback!.Command : step.Command;
        if (step.HostValues.IsDefault || (isRollback ? step.Template!.Rollback : step.Template!.Command) is not { } template)
            return sharedCommand;
        var hostValues = step.HostValues.First(v => v.Host == host).Values;
        var values = step
            .Template.Inputs.Concat(step.Values.IsDefault ? [] : step.Values)
            .Concat(hostValues)
            .ToDictionary(v => v.Name, v => v.Value, StringComparer.Ordinal);
        DeferredArgumentResolver.AddResolvedArguments(step.Template, values);
        return StepConnectorRegistry.GetForStep(step).SubstituteInputs(template, values);
    }

    /// <summary>Returns one copy of the step for each distinct per-host command, so that policy can evaluate every variant.</summary>
    public static IEnumerable<PlannedStep> GetDistinctCommandVariants(PlannedStep step) =>
        SplitByHostValues(step).SelectMany(StepShellState.SplitByState);

    private static IEnumerable<PlannedStep> SplitByHostValues(PlannedStep step) => step.HostValues.IsDefault ? [step]
        : step.HostValues.Select(v => v.Host).Select(host => step with
        {
            Command = GetCommandForHost(step, host, isRollback: false),
            Rollback = step.Rollback is null ? null : step.Rollback with { Command = GetCommandForHost(step, host, isRollback: true) },
        }).DistinctBy(s => (s.Command, s.Rollback?.Command));

    /// <summary>Returns an error for each step that uses a per-host output on a host where the producing step does not run.</summary>
    internal static IEnumerable<(int Step, string Problem)> ValidateHostCoverage(IReadOnlyList<PlannedStep> steps)
    {
        foreach (var step in steps.Where(s => s.Template is { Needs.IsDefaultOrEmpty: false } && !s.Hosts.IsDefaultOrEmpty))
        {
            foreach (
                var producer in step.Template!.Needs.Select(n => steps.First(s => s.StepId == n.Split('.')[1]))
                    .Where(f => !f.Hosts.IsDefaultOrEmpty)
                    .Distinct()
            )
            {
                var producerHosts = producer.Hosts.Select(h => h.Name).ToHashSet(StringComparer.Ordinal);
                if (step.Hosts.FirstOrDefault(h => !producerHosts.Contains(h.Name)) is { } uncoveredHost)
                    yield return (
                        step.Number,
                        $"{uncoveredHost.Name} is not one of the hosts of step {producer.StepId}, so that step has no output for it."
                    );
            }
        }
    }
}
