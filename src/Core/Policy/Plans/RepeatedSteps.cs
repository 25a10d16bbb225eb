using Cavra.Actors.Runbooks.Digests;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Policy.Plans;

/// <summary>
/// Collapses repeated per-host steps for display to approvers. A step that runs on a thousand hosts in waves can be a thousand plan steps,
/// but is shown once with its command and hosts. Steps with different policy decisions are not merged.
/// </summary>
public static class RepeatedSteps
{
    /// <summary>A step prepared for display, with all the hosts that it runs for and the fields shown next to its command.</summary>
    public sealed record Shown(PlannedStep Step, ImmutableArray<NamedValue> Fields);

    /// <summary>Returns the steps with all repetitions of a step merged into its first occurrence.</summary>
    public static IEnumerable<Shown> Together(IEnumerable<PlannedStep> steps) =>
        steps.Select(s => s with { Rollout = ShownRollout(s) }).GroupBy(s => s.Repeat?.First ?? s.Number).Select(alike => One([.. alike]));

    /// <summary>Marks each step in a multi-host group with the number of the first step that it repeats.</summary>
    internal static IEnumerable<(PlannedStep Planned, RunbookStep Step)> Mark(IEnumerable<(PlannedStep Planned, RunbookStep Step)> steps)
    {
        var first = new Dictionary<(string Group, int Place, string Decision), int>();
        foreach (var (planned, step) in steps)
        {
            if (step.Wave is not { Total: > 1 } wave)
            {
                yield return (planned, step);
                continue;
            }

            var key = (wave.Key, wave.Place, Decision(planned));
            first.TryAdd(key, planned.Number);
            yield return (planned with { Repeat = new(first[key], wave.For) }, step);
        }
    }

    private static string Decision(PlannedStep step) => string.Join(
        ' ',
        [step.Omitted, step.Quorum, step.Decision.Verdict.WireName(), step.RollbackDecision?.Verdict.WireName(), step.BlastRadius.WireName(),
            .. step.Decision.Rules.Select(r => r.Id)]);

    /// <summary>
    /// Returns the step's rollout with the failure limit of its whole group. A plan step covers only some of the group's hosts, but
    /// approvers agree to the limit for all of them.
    /// </summary>
    public static Rollout? ShownRollout(PlannedStep step) =>
        // A step that targets hosts outside the wave, such as a load balancer, keeps its own limit.
        step is not { Wave: { } wave, Rollout: { } rollout } || step.Hosts.Select(h => h.Name).Except(wave.Hosts, StringComparer.Ordinal).Any()
            ? step.Rollout
            : rollout with { StopAfter = wave.StopAfter };

    private static Shown One(ImmutableArray<PlannedStep> alike)
    {
        var step = alike[0];
        if (alike.Length == 1)
            return new(step, PlannedFields.Shown(step));
        var hosts = alike.SelectMany(s => s.Repeat!.Hosts).Distinct(StringComparer.Ordinal).ToImmutableArray();
        var places = alike.Where(s => !s.Hosts.IsDefault).SelectMany(s => s.Hosts).DistinctBy(h => h.Name).ToImmutableArray();
        var together = step with
        {
            Name = step.Name[..step.Name.LastIndexOf(" (", StringComparison.Ordinal)],
            Hosts = places.IsEmpty ? default : places,
            Rollout = step.Rollout is null ? null : Order(alike, places.Length),
            Targets = Union(alike, s => s.Targets),
            Network = Union(alike, s => s.Network),
            Credentials = [.. alike.SelectMany(s => s.Credentials).Distinct()],
        };
        var fields = PlannedFields.Shown(together);
        if (places.Length == hosts.Length && alike.All(s => s.Command.Equals(step.Command) && Equals(s.Rollback?.Command, step.Rollback?.Command)))
            return new(together, fields);
        var note = $"for each of {hosts.Length} hosts (the values shown are for {step.Repeat!.Hosts[0]}): {RangeText.Of(hosts)}";
        return new(together, [.. fields.IsDefault ? [] : fields, new NamedValue("repeated", note)]);
    }

    /// <summary>
    /// Reconstructs the rollout that the author wrote. A first wave that is smaller than the others is reported as the initial batch.
    /// </summary>
    private static Rollout Order(ImmutableArray<PlannedStep> alike, int hosts)
    {
        var waves = alike.Select(s => s.Rollout!.AtOnce).ToList();
        var (atOnce, first) = (waves.Max(), alike[0].Hosts.Length);
        return new(atOnce, alike.Max(s => s.Rollout!.StopAfter), first < atOnce && first < hosts ? first : 0);
    }

    private static ImmutableArray<string> Union(ImmutableArray<PlannedStep> alike, Func<PlannedStep, ImmutableArray<string>> texts) =>
        [.. alike.SelectMany(s => texts(s)).Distinct(StringComparer.Ordinal)];
}
