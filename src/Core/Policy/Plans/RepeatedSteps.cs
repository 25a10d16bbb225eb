using Cavra.Actors.Runbooks.Digests;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Policy.Plans;

/// <summary>
/// Steps as people decide them. What is done for a thousand hosts, some after the others, is a thousand steps of the plan and one to read: the
/// command, and for which hosts. Steps for which policy decided differently stay apart.
/// </summary>
public static class RepeatedSteps
{
    /// <summary>A step to show, with all hosts that it is done for, and what people see of it beside its command.</summary>
    public sealed record Shown(PlannedStep Step, ImmutableArray<NamedValue> Fields);

    /// <summary>The steps, each repeated one once, where it is done first.</summary>
    public static IEnumerable<Shown> Together(IEnumerable<PlannedStep> steps) =>
        steps.Select(s => s with { Rollout = ShownRollout(s) }).GroupBy(s => s.Repeat?.First ?? s.Number).Select(alike => One([.. alike]));

    /// <summary>Says of each step of a group which one it repeats.</summary>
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

    /// <summary>A step of the plan has a few hosts of its group, of which no more can fail. People agree to the limit for all of them.</summary>
    public static Rollout? ShownRollout(PlannedStep step) =>
        // On hosts of its own, such as the balancer, a step has its own limit.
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

    /// <summary>As the author wrote it: a first wave that is smaller than the next one goes first.</summary>
    private static Rollout Order(ImmutableArray<PlannedStep> alike, int hosts)
    {
        var waves = alike.Select(s => s.Rollout!.AtOnce).ToList();
        var (atOnce, first) = (waves.Max(), alike[0].Hosts.Length);
        return new(atOnce, alike.Max(s => s.Rollout!.StopAfter), first < atOnce && first < hosts ? first : 0);
    }

    private static ImmutableArray<string> Union(ImmutableArray<PlannedStep> alike, Func<PlannedStep, ImmutableArray<string>> texts) =>
        [.. alike.SelectMany(s => texts(s)).Distinct(StringComparer.Ordinal)];
}
