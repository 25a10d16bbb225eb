using Cavra.Actors.ChangeRecords;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks.Expressions;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Policy.Requirements;

/// <summary>Evaluates requirements for the steps of one plan and builds the reason for each approval or denial.</summary>
/// <param name="includeEndTime">Whether a denial should state when the change is allowed again.</param>
internal sealed class RequirementEvaluator(PolicyData data, SessionPlan plan, ChangeRequest change, EvaluationBudget budget, bool includeEndTime)
{
    // Search slightly more than a week ahead, so that a weekly restriction such as "never on Fridays" has an end time.
    private static readonly TimeSpan MaxLookahead = TimeSpan.FromDays(8);
    private static readonly TimeSpan SearchInterval = TimeSpan.FromHours(1);

    private readonly ChangeFactsBuilder _facts = new(
        plan, change, data.Requirements.SelectMany(r => r.When.Labels).ToHashSet(StringComparer.Ordinal));
    private readonly Dictionary<string, RequirementDemand?> _sessionDemands = new(StringComparer.Ordinal);
    private readonly Dictionary<(string, SourceRunbook), RequirementDemand?> _inheritedDemands = [];
    private readonly Dictionary<string, DateTimeOffset?> _restrictionEnds = new(StringComparer.Ordinal);

    /// <summary>
    /// Lists the approval or denial that each requirement imposes on a step. Stops after the requirement that exceeds the budget.
    /// </summary>
    public IEnumerable<(PolicyRequirement Requirement, RequirementDemand Demand)> ListDemands(
        IEnumerable<PolicyRequirement> requirements, PlannedStep step, bool isReadOnly)
    {
        List<Dictionary<string, object?>>? views = null;
        foreach (var requirement in requirements.TakeWhile(_ => !budget.IsExceeded))
        {
            // Most conditions read only run-level facts, so they are evaluated once and cached.
            if (requirement.When.DependsOnStep || !_sessionDemands.TryGetValue(requirement.Id, out var demand))
            {
                views ??= _facts.BuildStepViews(KnownStepFacts.Apply(step, plan.EnvironmentProfile, data, isReadOnly), isReadOnly);
                _sessionDemands[requirement.Id] = demand = views.Select(facts => EvaluateRequirement(requirement, facts))
                    .FirstOrDefault(d => d is not null);
            }

            if (demand is null && !step.SourceRunbooks.IsDefaultOrEmpty && InheritedRequirementRules.ReadsRunbook(requirement.When))
            {
                views ??= _facts.BuildStepViews(KnownStepFacts.Apply(step, plan.EnvironmentProfile, data, isReadOnly), isReadOnly);
                demand = step.SourceRunbooks.Select(source => FindInheritedDemand(requirement, source, views)).FirstOrDefault(d => d is not null);
            }

            if (demand is not null && !(requirement.IsFreeze && PassesFreeze(step)))
                yield return (requirement, demand);
        }
    }

    /// <summary>Formats a requirement's ID, file and line for use in messages.</summary>
    public string DescribeLocation(PolicyRequirement requirement) => $"requirement {requirement.Id} in {data.Source}, line {requirement.Line}";

    /// <summary>
    /// Explains why a change record blocks changes, as a sentence with a leading space. Returns an empty string if the record allows
    /// changes or is unknown.
    /// </summary>
    public static string DescribeChangeRecord(ChangeRequest change) => change.Record?.Record switch
    {
        null => "",
        { BlockingReason: { } obstacle } => $" Change record {change.TicketId} {obstacle}.",
        { Found: false } => $" Change record {change.TicketId} was not found.",
        { Approved: false } => $" Change record {change.TicketId} is not approved.",
        var record when record.IsWithinWindow(change.At) => "",
        var record => $" The change window for {change.TicketId} {DescribeWindow(record, change.At)}.",
    };

    private static string DescribeWindow(ChangeRecord record, DateTimeOffset now) => record switch
    {
        { WindowStart: { } begins, WindowEnd: not null } when now < begins =>
            $"opens at {IanaTimeZoneResolver.FormatLocalTime(begins, TimeZoneInfo.Utc)}",
        { WindowStart: not null, WindowEnd: { } ends } => $"closed at {IanaTimeZoneResolver.FormatLocalTime(ends, TimeZoneInfo.Utc)}",
        _ => "is not set",
    };

    /// <summary>The proof is repeated, because the policy's read-only tools may have changed since the step was planned.</summary>
    private bool PassesFreeze(PlannedStep step) =>
        step.IsProvenReadOnly && ReadOnlyStepAnalyzer.IsPrivilegedRead(step, plan.EnvironmentProfile, data);

    private RequirementDemand? FindInheritedDemand(PolicyRequirement requirement, SourceRunbook source, List<Dictionary<string, object?>> views)
    {
        if (!requirement.When.DependsOnStep && _inheritedDemands.TryGetValue((requirement.Id, source), out var cached))
            return cached;
        var demand = views.Select(view => InheritedRequirementRules.WithRunbook(view, source))
            .Where(facts => IsConditionMetAt(requirement, facts, change.At, out _))
            .Where(facts => !InheritedRequirementRules.IsGeneral(requirement.When, facts, plan.RunbookVersion, budget))
            .Select(facts => EvaluateRequirement(requirement, facts))
            .FirstOrDefault();
        return _inheritedDemands[(requirement.Id, source)] = demand;
    }

    private RequirementDemand? EvaluateRequirement(PolicyRequirement requirement, Dictionary<string, object?> facts)
    {
        if (!IsConditionMetAt(requirement, facts, change.At, out var problem))
            return null;
        var location = DescribeLocation(requirement);
        var lookupProblem = requirement.When.DependsOnChangeRecord && !budget.IsExceeded ? change.Record?.Problem : null;
        var note = problem is not null ? $" The condition cannot be evaluated, {PhraseFallback.UndecidedCondition}: {lookupProblem ?? problem}."
            : requirement.When.DependsOnChangeRecord ? DescribeChangeRecord(change)
            : "";
        if (requirement.Approval is { } quorum)
        {
            var message = requirement.Reason is { } reason ? $"{reason.TrimEnd('.')}: {quorum.Text} must approve" : $"{quorum.Text} must approve";
            var hit = new RuleHit(
                requirement.RuleId, $"{message} ({location}).{OnCallQuorumFormatter.DescribeSchedules(quorum, change.OnCall)}{note}");
            return new(hit, quorum, IsDenial: false) { IsUndecided = problem is not null };
        }

        var denialReason = requirement.Reason!.TrimEnd('.');
        if (requirement.AllowsBreakGlass && change.BreakGlass is { } breakGlassGrant)
            return new(new(requirement.RuleId, $"{denialReason}, but break-glass {breakGlassGrant} is active ({location})."), null, IsDenial: false);
        var remedies = new[]
        {
            GetRestrictionEnd(requirement, facts) is { } end
                ? $"allowed again from {IanaTimeZoneResolver.FormatLocalTime(end, requirement.Zone)}"
                : null,
            requirement.AllowsBreakGlass ? "break-glass access for the ticket overrides this restriction" : null,
        }.OfType<string>().ToList();
        var remedyText = remedies.Count == 0 ? "" : $" {char.ToUpperInvariant(remedies[0][0])}{string.Join("; ", remedies)[1..]}.";
        return new(
            new(requirement.RuleId, $"{denialReason} ({location}).{remedyText}{note}"), null, IsDenial: true)
        { IsUndecided = problem is not null };
    }

    /// <summary>
    /// Returns the first minute at which the condition becomes false. The search runs once per plan, and its result is verified for each
    /// step.
    /// </summary>
    private DateTimeOffset? GetRestrictionEnd(PolicyRequirement requirement, Dictionary<string, object?> facts)
    {
        if (!includeEndTime || !requirement.When.DependsOnTime)
            return null;
        if (!_restrictionEnds.TryGetValue(requirement.Id, out var cached))
            return _restrictionEnds[requirement.Id] = SearchRestrictionEnd(requirement, facts);
        return cached is { } end && !IsConditionMetAt(requirement, facts, end, out _) ? end : null;
    }

    private DateTimeOffset? SearchRestrictionEnd(PolicyRequirement requirement, Dictionary<string, object?> facts)
    {
        var start = change.At.AddTicks(-(change.At.Ticks % TimeSpan.TicksPerMinute));
        for (var time = start + SearchInterval; time <= start + MaxLookahead; time += SearchInterval)
        {
            if (IsConditionMetAt(requirement, facts, time, out _))
                continue;
            var end = time;
            while (end > start && !IsConditionMetAt(requirement, facts, end.AddMinutes(-1), out _))
                end = end.AddMinutes(-1);
            return end;
        }

        return null;
    }

    private bool IsConditionMetAt(PolicyRequirement requirement, Dictionary<string, object?> facts, DateTimeOffset time, out string? problem)
    {
        if (requirement.When.DependsOnTime)
            facts["now"] = ChangeFactsBuilder.BuildTimeFacts(time, requirement.Zone);
        return requirement.When.IsMet(ScheduleTicketFacts.Apply(facts, requirement.When, change), budget, out problem);
    }
}
