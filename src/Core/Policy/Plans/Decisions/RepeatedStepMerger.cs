using Cavra.Actors.Runbooks.Digests;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Policy.Plans.Decisions;

/// <summary>
/// Collapses repeated per-host steps for display to approvers. A step that runs on a thousand hosts in waves can be a thousand plan steps,
/// but is shown once with its command and hosts. Steps with different policy decisions are not merged.
/// </summary>
public static class RepeatedStepMerger
{
    /// <summary>The name of the field that stands for the commands that are not listed.</summary>
    public const string OmittedVariantsField = "for the other hosts";

    private const int MaxListedVariants = 10;

    /// <summary>A step prepared for display, with all the hosts that it runs for and the fields shown next to its command.</summary>
    public sealed record DisplayedStep(PlannedStep Step, ImmutableArray<NamedValue> Fields);

    /// <summary>Returns the steps with all repetitions of a step merged into its first occurrence.</summary>
    public static IEnumerable<DisplayedStep> MergeRepeatedSteps(IEnumerable<PlannedStep> steps) =>
        steps.Select(s => s with { Rollout = GetDisplayedRollout(s) }).GroupBy(s => s.Repeat?.First ?? s.Number)
            .Select(repetitions => MergeRepetitions([.. repetitions]));

    /// <summary>Marks each step in a multi-host group with the number of the first step that it repeats.</summary>
    internal static IEnumerable<(PlannedStep Planned, RunbookStep Step)> MarkRepeatedSteps(IEnumerable<(PlannedStep Planned, RunbookStep Step)> steps)
    {
        var firstNumbers = new Dictionary<(string Group, int Place, string Decision), int>();
        foreach (var (planned, step) in steps)
        {
            if (step.Wave is not { TotalHosts: > 1 } wave)
            {
                yield return (planned, step);
                continue;
            }

            var key = (wave.Key, wave.StepIndex, BuildDecisionKey(planned));
            firstNumbers.TryAdd(key, planned.Number);
            var repeat = new PlannedRepeat(firstNumbers[key], wave.TargetHosts) { LineStep = wave.IsQueue ? wave.StepIndex + 1 : null };
            yield return (planned with { Repeat = repeat }, step);
        }
    }

    private static string BuildDecisionKey(PlannedStep step) => string.Join(
        ' ',
        [step.Omitted, step.Quorum, step.Decision.Verdict.ToWireName(), step.RollbackDecision?.Verdict.ToWireName(), step.BlastRadius.ToWireName(),
            $"{step.Irreversible} {step.Guard is null} {step.HostChange?.Probe is null}", .. step.Decision.Rules.Select(r => r.Id)]);

    /// <summary>
    /// Returns the step's rollout with the failure limit of its whole group. A plan step covers only some of the group's hosts, but
    /// approvers agree to the limit for all of them.
    /// </summary>
    public static Rollout? GetDisplayedRollout(PlannedStep step) =>
        // A step that targets hosts outside the wave, such as a load balancer, keeps its own limit.
        step is not { Wave: { } wave, Rollout: { } rollout } || step.Hosts.Select(h => h.Name).Except(wave.Hosts, StringComparer.Ordinal).Any()
            ? step.Rollout
            : rollout with { StopAfter = wave.StopAfter };

    private static DisplayedStep MergeRepetitions(ImmutableArray<PlannedStep> repetitions)
    {
        var step = repetitions[0];
        if (repetitions.Length == 1)
            return new(step, PlannedStepFields.GetDisplayValues(step));
        var hosts = repetitions.SelectMany(s => s.Repeat!.Hosts).Distinct(StringComparer.Ordinal).ToImmutableArray();
        var targetHosts = repetitions.Where(s => !s.Hosts.IsDefault).SelectMany(s => s.Hosts).DistinctBy(h => h.Name).ToImmutableArray();
        var merged = step with
        {
            Name = step.Name[..step.Name.LastIndexOf(" (", StringComparison.Ordinal)],
            Hosts = targetHosts.IsEmpty ? default : targetHosts,
            IsProvenReadOnly = repetitions.All(s => s.IsProvenReadOnly),
            EnforceReadOnly = repetitions.All(s => s.EnforceReadOnly),
            Rollout = step.Rollout is null ? null : ReconstructRollout(repetitions, targetHosts.Length),
            Targets = CollectDistinctValues(repetitions, s => s.Targets),
            Network = CollectDistinctValues(repetitions, s => s.Network),
            Credentials = [.. repetitions.SelectMany(s => s.Credentials).Distinct()],
        };
        var fields = PlannedStepFields.GetDisplayValues(merged);
        var differences = ListDifferences(repetitions).ToList();
        if (targetHosts.Length == hosts.Length && differences.Count == 0)
            return new(merged, fields);
        var note = $"for each of {hosts.Length} hosts (the values shown are for {step.Repeat!.Hosts[0]}): {RangeListFormatter.FormatNames(hosts)}";
        return new(merged, [.. fields.IsDefault ? [] : fields, new NamedValue("repeated", note), .. differences]);
    }

    /// <summary>Lists the commands and rollbacks that differ from those of the first host.</summary>
    private static IEnumerable<NamedValue> ListDifferences(ImmutableArray<PlannedStep> repetitions)
    {
        var variants = repetitions.GroupBy(step => (Command: step.GetDisplayCommand(), Rollback: step.GetDisplayRollback()?.Command)).ToList();
        foreach (var variant in variants.Skip(1).Take(MaxListedVariants))
        {
            var hosts = RangeListFormatter.FormatNames(variant.SelectMany(step => step.Repeat!.Hosts));
            if (!variant.Key.Command.Equals(variants[0].Key.Command))
                yield return new($"for {hosts}", variant.Key.Command.ToString());
            if (variant.Key.Rollback is { } rollback && !rollback.Equals(variants[0].Key.Rollback))
                yield return new($"rollback for {hosts}", rollback.ToString());
        }

        if (variants.Count > MaxListedVariants + 1)
            yield return new(OmittedVariantsField, "see the run's steps");
    }

    /// <summary>
    /// Reconstructs the rollout that the author wrote. A first wave that is smaller than the others is reported as the initial batch.
    /// </summary>
    private static Rollout ReconstructRollout(ImmutableArray<PlannedStep> repetitions, int hostCount)
    {
        var waveSizes = repetitions.Select(s => s.Rollout!.AtOnce).ToList();
        var (atOnce, firstWaveSize) = (waveSizes.Max(), repetitions[0].Hosts.Length);
        return new(atOnce, repetitions.Max(s => s.Rollout!.StopAfter), firstWaveSize < atOnce && firstWaveSize < hostCount ? firstWaveSize : 0);
    }

    private static ImmutableArray<string> CollectDistinctValues(
        ImmutableArray<PlannedStep> repetitions, Func<PlannedStep, ImmutableArray<string>> selector) =>
        [.. repetitions.SelectMany(s => selector(s)).Distinct(StringComparer.Ordinal)];
}
