using Cavra.Actors.Schedules;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.Requirements;

/// <summary>Holds a plan against the requirements of the policy data: who asks, where it acts, and when.</summary>
public static class RequirementJudge
{
    // A window is looked for as far ahead as a week has days, so that "never on Fridays" has an end.
    private static readonly TimeSpan Ahead = TimeSpan.FromDays(8);
    private static readonly TimeSpan Stride = TimeSpan.FromHours(1);

    /// <summary>What is demanded of a plan that was made without them; null when nothing is.</summary>
    public static RequirementFindings? Judge(PolicyData data, SessionPlan plan, ChangeRequest change) =>
        // The end of a time without changes is looked for once: a run may have a thousand steps, and each step a thousand hosts.
        Judge(data, plan, change, step => ReadingProof.Holds(step, plan.EnvironmentProfile, data), new(StringComparer.Ordinal));

    /// <summary>The same for a change of the past, for which nobody has to know when it becomes possible again.</summary>
    /// <param name="reads">Which steps are proven to only read.</param>
    internal static RequirementFindings? OfThePast(PolicyData data, SessionPlan plan, ChangeRequest change, ImmutableArray<bool> reads) =>
        Judge(data, plan, change, step => reads[step.Number - 1], null);

    private static RequirementFindings? Judge(
        PolicyData data, SessionPlan plan, ChangeRequest change, Func<PlannedStep, bool> onlyReads, Dictionary<string, DateTimeOffset?>? ends)
    {
        var requirements = data.Requirements;
        if (requirements.IsEmpty)
            return null;
        var facts = new ChangeFacts(plan, change, Labels(requirements));
        var found = ImmutableDictionary.CreateBuilder<int, ImmutableArray<Demand>>();
        // Most conditions speak of the run alone and are asked once.
        var ofRun = new Dictionary<string, Demand?>(StringComparer.Ordinal);
        foreach (var step in plan.Steps.Where(s => s is { Omitted: null, Ask: null }))
        {
            var reads = onlyReads(step);
            var accounts = StepAccounts.SplitByAccount(step, plan.EnvironmentProfile).ToList();
            var demands = requirements.Where(r => !reads || r.Reads)
                .Select(r => accounts.Select(s => Of(r, s, reads)).FirstOrDefault(d => d is not null)).OfType<Demand>().ToImmutableArray();
            if (!demands.IsEmpty)
                found[step.Number] = demands;
        }

        return found.Count == 0 ? null : new RequirementFindings(found.ToImmutable());

        Demand? Of(Requirement requirement, PlannedStep step, bool reads)
        {
            if (requirement.When.ReadsSteps)
                return Demanded(requirement, facts.Of(step, reads), data, change, ends);
            if (!ofRun.TryGetValue(requirement.Id, out var known))
                ofRun[requirement.Id] = known = Demanded(requirement, facts.Of(step, reads), data, change, ends);
            return known;
        }
    }

    /// <summary>
    /// The denial of a run's first change by a window that closed while the run waited for people or workers; null when there is none. What was
    /// judged at the start is not judged again.
    /// </summary>
    public static RuleHit? Closed(PolicyData data, SessionPlan plan, PlannedStep step, ChangeRequest change)
    {
        var windows = data.Requirements
            .Where(r => r is { Approval: null, When.ReadsTime: true } && step.Decision.Rules.All(h => h.Id != r.RuleId)).ToList();
        if (windows.Count == 0 || ReadingProof.Holds(step, plan.EnvironmentProfile, data))
            return null;
        var known = new ChangeFacts(plan, change, Labels(windows));
        return StepAccounts.SplitByAccount(step, plan.EnvironmentProfile).Select(s => known.Of(s, reads: false))
            .SelectMany(facts => windows.Where(r => Holds(r, facts, change.At, out var problem) && problem is null)
                .Select(r => Demanded(r, facts, data, change, [])?.Hit))
            .FirstOrDefault(h => h is not null);
    }

    /// <summary>Whether a step is proven to only read, and so changes nothing that a window protects.</summary>
    public static bool OnlyReads(PolicyData data, SessionPlan plan, PlannedStep step) => ReadingProof.Holds(step, plan.EnvironmentProfile, data);

    private static HashSet<string> Labels(IEnumerable<Requirement> requirements) =>
        requirements.SelectMany(r => r.When.Labels).ToHashSet(StringComparer.Ordinal);

    private static Demand? Demanded(
        Requirement requirement, Dictionary<string, object?> facts, PolicyData data, ChangeRequest change, Dictionary<string, DateTimeOffset?>? ends)
    {
        if (!Holds(requirement, facts, change.At, out var problem))
            return null;
        var place = $"requirement {requirement.Id} in {data.Source}, line {requirement.Line}";
        var unknown = requirement.When.ReadsChange && change.Record?.Problem is { } unread ? unread : problem;
        var undecided = problem is null ? "" : $" Its condition cannot be decided, so it counts as met: {unknown}.";
        if (requirement.Approval is { } quorum)
        {
            var why = requirement.Reason is { } reason ? $"{reason.TrimEnd('.')}: {quorum.Text} must agree" : $"{quorum.Text} must agree";
            return new(
                new(requirement.RuleId, $"{why} ({place}).{OnCallWords.Of(quorum, change.OnCall)}{undecided}"), quorum, IsDenial: false, ExceptBreakGlass: false)
            {
                IsUndecided = problem is not null,
            };
        }

        var denied = requirement.Reason!.TrimEnd('.');
        if (requirement.ExceptBreakGlass && change.BreakGlass is { } glass)
            return new(new(requirement.RuleId, $"{denied}, but the break-glass {glass} is in force ({place})."), null, IsDenial: false, ExceptBreakGlass: true);
        var ways = new[]
        {
            ends is not null && End(requirement, facts, change.At, ends) is { } end ? $"possible again from {ZoneTime.Show(end, requirement.Zone)}" : null,
            requirement.ExceptBreakGlass ? "a break-glass for the ticket lifts it" : null,
        }.OfType<string>().ToList();
        var until = ways.Count == 0 ? "" : $" {char.ToUpperInvariant(ways[0][0])}{string.Join("; ", ways)[1..]}.";
        return new(new(requirement.RuleId, $"{denied} ({place}).{until}{undecided}"), null, IsDenial: true, requirement.ExceptBreakGlass)
        {
            IsUndecided = problem is not null,
        };
    }

    /// <summary>The first minute at which the condition no longer holds; null when that is further away than is looked.</summary>
    private static DateTimeOffset? End(
        Requirement requirement, Dictionary<string, object?> facts, DateTimeOffset from, Dictionary<string, DateTimeOffset?> ends)
    {
        if (!requirement.When.ReadsTime)
            return null;
        if (!ends.TryGetValue(requirement.Id, out var known))
            return ends[requirement.Id] = End(requirement, facts, from);
        return known is { } end && !Holds(requirement, facts, end, out _) ? end : null;
    }

    private static DateTimeOffset? End(Requirement requirement, Dictionary<string, object?> facts, DateTimeOffset from)
    {
        var start = from.AddTicks(-(from.Ticks % TimeSpan.TicksPerMinute));
        for (var at = start + Stride; at <= start + Ahead; at += Stride)
        {
            if (Holds(requirement, facts, at, out _))
                continue;
            var end = at;
            while (end > start && !Holds(requirement, facts, end.AddMinutes(-1), out _))
                end = end.AddMinutes(-1);
            return end;
        }

        return null;
    }

    private static bool Holds(Requirement requirement, Dictionary<string, object?> facts, DateTimeOffset at, out string? problem)
    {
        facts["now"] = ChangeFacts.Time(at, requirement.Zone);
        return requirement.When.Holds(facts, out problem);
    }
}
