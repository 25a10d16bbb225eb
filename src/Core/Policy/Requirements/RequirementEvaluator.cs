using Cavra.Actors.ChangeRecords;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks.Expressions;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.Requirements;

/// <summary>Evaluates requirements for the steps of one plan and builds the reason for each approval or denial.</summary>
/// <param name="explainsEnd">Whether a denial should state when the change is allowed again.</param>
internal sealed class RequirementEvaluator(PolicyData data, SessionPlan plan, ChangeRequest change, EvaluationBudget budget, bool explainsEnd)
{
    // Search slightly more than a week ahead, so that a weekly restriction such as "never on Fridays" has an end time.
    private static readonly TimeSpan MaxLookahead = TimeSpan.FromDays(8);
    private static readonly TimeSpan SearchInterval = TimeSpan.FromHours(1);

    private readonly ChangeFacts _facts = new(plan, change, data.Requirements.SelectMany(r => r.When.Labels).ToHashSet(StringComparer.Ordinal));
    private readonly Dictionary<string, Demand?> _runDemands = new(StringComparer.Ordinal);
    private readonly Dictionary<string, DateTimeOffset?> _ends = new(StringComparer.Ordinal);

    /// <summary>
    /// Lists the approval or denial that each requirement imposes on a step. Stops after the requirement that exceeds the budget.
    /// </summary>
    public IEnumerable<(Requirement Requirement, Demand Demand)> ListDemands(IEnumerable<Requirement> requirements, PlannedStep step, bool reads)
    {
        List<Dictionary<string, object?>>? views = null;
        foreach (var requirement in requirements.TakeWhile(_ => !budget.IsExceeded))
        {
            // Most conditions read only run-level facts, so they are evaluated once and cached.
            if (requirement.When.ReadsSteps || !_runDemands.TryGetValue(requirement.Id, out var demand))
            {
                views ??= _facts.ListViews(step, reads);
                _runDemands[requirement.Id] = demand = views.Select(facts => Evaluate(requirement, facts)).FirstOrDefault(d => d is not null);
            }

            if (demand is not null)
                yield return (requirement, demand);
        }
    }

    /// <summary>Formats a requirement's ID, file and line for use in messages.</summary>
    public string DescribePlace(Requirement requirement) => $"requirement {requirement.Id} in {data.Source}, line {requirement.Line}";

    /// <summary>
    /// Explains why a change record blocks changes, as a sentence with a leading space. Returns an empty string if the record allows
    /// changes or is unknown.
    /// </summary>
    public static string DescribeRecord(ChangeRequest change) => change.Record?.Record switch
    {
        null => "",
        { Obstacle: { } obstacle } => $" Change record {change.TicketId} {obstacle}.",
        { Found: false } => $" Change record {change.TicketId} was not found.",
        { Approved: false } => $" Change record {change.TicketId} is not approved.",
        var record when record.Holds(change.At) => "",
        var record => $" The window of change record {change.TicketId} {DescribeWindow(record, change.At)}.",
    };

    private static string DescribeWindow(ChangeRecord record, DateTimeOffset at) => record switch
    {
        { Begins: { } begins, Ends: not null } when at < begins => $"opens at {ZoneTime.Show(begins, TimeZoneInfo.Utc)}",
        { Begins: not null, Ends: { } ends } => $"closed at {ZoneTime.Show(ends, TimeZoneInfo.Utc)}",
        _ => "is not set",
    };

    private Demand? Evaluate(Requirement requirement, Dictionary<string, object?> facts)
    {
        if (!Holds(requirement, facts, change.At, out var problem))
            return null;
        var place = DescribePlace(requirement);
        var lookup = requirement.When.ReadsChange && !budget.IsExceeded ? change.Record?.Problem : null;
        var note = problem is not null ? $" The condition cannot be evaluated, so the requirement applies: {lookup ?? problem}."
            : requirement.When.ReadsChange ? DescribeRecord(change)
            : "";
        if (requirement.Approval is { } quorum)
        {
            var why = requirement.Reason is { } reason ? $"{reason.TrimEnd('.')}: {quorum.Text} must approve" : $"{quorum.Text} must approve";
            var hit = new RuleHit(requirement.RuleId, $"{why} ({place}).{OnCallWords.Of(quorum, change.OnCall)}{note}");
            return new(hit, quorum, IsDenial: false) { IsUndecided = problem is not null };
        }

        var denied = requirement.Reason!.TrimEnd('.');
        if (requirement.ExceptBreakGlass && change.BreakGlass is { } glass)
            return new(new(requirement.RuleId, $"{denied}, but break-glass {glass} is active ({place})."), null, IsDenial: false);
        var ways = new[]
        {
            GetEnd(requirement, facts) is { } end ? $"allowed again from {ZoneTime.Show(end, requirement.Zone)}" : null,
            requirement.ExceptBreakGlass ? "break-glass access for the ticket overrides this restriction" : null,
        }.OfType<string>().ToList();
        var until = ways.Count == 0 ? "" : $" {char.ToUpperInvariant(ways[0][0])}{string.Join("; ", ways)[1..]}.";
        return new(new(requirement.RuleId, $"{denied} ({place}).{until}{note}"), null, IsDenial: true) { IsUndecided = problem is not null };
    }

    /// <summary>
    /// Returns the first minute at which the condition becomes false. The search runs once per plan, and its result is verified for each
    /// step.
    /// </summary>
    private DateTimeOffset? GetEnd(Requirement requirement, Dictionary<string, object?> facts)
    {
        if (!explainsEnd || !requirement.When.ReadsTime)
            return null;
        if (!_ends.TryGetValue(requirement.Id, out var known))
            return _ends[requirement.Id] = SearchEnd(requirement, facts);
        return known is { } end && !Holds(requirement, facts, end, out _) ? end : null;
    }

    private DateTimeOffset? SearchEnd(Requirement requirement, Dictionary<string, object?> facts)
    {
        var start = change.At.AddTicks(-(change.At.Ticks % TimeSpan.TicksPerMinute));
        for (var at = start + SearchInterval; at <= start + MaxLookahead; at += SearchInterval)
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

    private bool Holds(Requirement requirement, Dictionary<string, object?> facts, DateTimeOffset at, out string? problem)
    {
        if (requirement.When.ReadsTime)
            facts["now"] = ChangeFacts.Time(at, requirement.Zone);
        return requirement.When.Holds(facts, budget, out problem);
    }
}
