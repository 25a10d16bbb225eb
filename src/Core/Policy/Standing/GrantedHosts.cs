using Cavra.Actors.Digests;
using Cavra.Actors.Grants;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.StepData;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.Standing;

/// <summary>Compares a run with a standing approval host by host.</summary>
public static class GrantedHosts
{
    private const string NoHost = "";

    /// <summary>
    /// Lists what a plan runs on each host. A host's steps are bound together, so that a new selector cannot drop one, such as its backup.
    /// The steps of a rolling update are bound singly, because their number depends on the hosts.
    /// </summary>
    public static ImmutableArray<GrantedCommands> ListCommands(PlanReply planned)
    {
        var plan = planned.Plan!;
        var sequences = from step in ListBoundSteps(plan)
                        let digest = ComputeStepDigest(step)
                        from host in step.HostNames.DefaultIfEmpty(NoHost)
                        group digest by (Host: host, Step: plan.FindRoundForStep(step.Number) is null ? 0 : step.Number);
        return Merge(sequences.Select(sequence => new GrantedCommands(
            planned.Definition!.InputsDigest, ComputeSequenceDigest(sequence), sequence.Key.Host == NoHost ? [] : [sequence.Key.Host])));
    }

    public static ImmutableArray<GrantedCommands> Merge(IEnumerable<GrantedCommands> commands) =>
    [
        .. commands.GroupBy(entry => (entry.InputsDigest, entry.Digest))
            .Select(same => same.First() with { Hosts = [.. same.SelectMany(entry => entry.Hosts).Distinct(StringComparer.Ordinal)] }),
    ];

    /// <summary>Names the plan's targets that were not approved for these commands, or whose address or login has changed.</summary>
    public static ImmutableArray<string> ListUnapproved(GrantScope scope, PlanReply planned)
    {
        if (scope.Runs!.Bounds is not { } bounds || planned.Definition is null) return [];
        var names = GrantBinding.ListAllTargets(planned.Plan!).Except(scope.Targets).Select(target => target.Name).ToList();
        var approved = bounds.Commands.ToDictionary(entry => (entry.InputsDigest, entry.Digest), entry => entry.Hosts);
        var isEveryCommandKnown = true;
        foreach (var needed in ListCommands(planned))
        {
            isEveryCommandKnown &= approved.ContainsKey((needed.InputsDigest, needed.Digest));
            names.AddRange(needed.Hosts.Except(approved.GetValueOrDefault((needed.InputsDigest, needed.Digest), []), StringComparer.Ordinal));
        }

        return names.Count > 0 || isEveryCommandKnown ? [.. names.Distinct(StringComparer.Ordinal)] : ["a worker"];
    }

    public static ImmutableArray<string> ListHosts(IEnumerable<PlannedStep> steps) =>
        [.. steps.SelectMany(step => step.HostNames).Distinct(StringComparer.Ordinal)];

    /// <summary>Returns the hosts of a plan if each gets all of its changes, so that some can be left out. Otherwise returns none.</summary>
    public static ImmutableArray<string> ListIndependentHosts(SessionPlan plan)
    {
        var changes = ListBoundSteps(plan).Where(step => !step.IsProvenReadOnly).ToList();
        var all = ListHosts(changes);
        return changes.GroupBy(step => step.Repeat?.First ?? step.Number).All(step => ListHosts(step).Length == all.Length) ? all : [];
    }

    public static string FormatNames(IReadOnlyCollection<string> names) =>
        string.Join(", ", names.Take(5)) + (names.Count > 5 ? $" and {names.Count - 5} more" : "");

    // A step's digest includes its preview.
    private static IEnumerable<PlannedStep> ListBoundSteps(SessionPlan plan)
    {
        var previews = plan.Steps.Select(step => step.Preview?.PreviewStepId).OfType<string>().ToHashSet(StringComparer.Ordinal);
        return GrantBinding.ListCommandSteps(plan).Where(step => !previews.Contains(step.StepId ?? ""));
    }

    private static string ComputeStepDigest(PlannedStep step)
    {
        using var digest = new DigestWriter("cavra.grant-step.v1");
        // A check that uses an earlier output needs no approval, and its placeholder names the wave.
        var isFixed = step.Template?.Command is null || StepOutputSubstitution.DependsOnlyOnTimestamp(step);
        digest.WriteStrings(isFixed ? step.Command.Argv : []).WriteBoolean(step.Hosts.IsDefaultOrEmpty);
        digest.WriteStrings(step.Rollback?.Command.Argv ?? []).WriteStrings(step.Preview?.Command.Argv ?? []);
        digest.WriteString(step.Become).WriteString(step.Rollback?.Become).WriteString(step.WorkingDirectory);
        digest.WriteStrings(step.Network).WriteStrings(step.Writable).WriteString(step.Database?.Name).WriteString(step.Cluster?.Name);
        if (step.WorkerTarget is { } target)
            digest.WriteString(target.Kind).WriteString(target.Name);
        var known = step.Inventory.IsDefault ? [] : step.Inventory.RemoveAll(host => host.IsInOtherWave);
        return digest.WriteStrings([.. known.Select(GrantBinding.ComputeDigest)]).ComputeDigest();
    }

    private static string ComputeSequenceDigest(IEnumerable<string> steps)
    {
        using var digest = new DigestWriter("cavra.grant-steps.v1");
        return digest.WriteStrings([.. steps]).ComputeDigest();
    }
}
