using Cavra.Actors.OnCall;
using Cavra.Actors.Policy.Requirements;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Policy.Emergencies;

/// <summary>Whether somebody may make a change alone. What policy denies stays denied, whoever asks.</summary>
public static class EmergencyJudge
{
    /// <summary>The rule under which a gate opens without the people whom it names.</summary>
    public const string RuleId = "emergency.alone";

    /// <summary>The rule that stands in for the approvals; or why there is none.</summary>
    /// <param name="data">The policy data in force.</param>
    /// <param name="plan">The plan as it would be without an emergency.</param>
    /// <param name="change">Who asks, and when.</param>
    /// <param name="reason">Why, in that person's words.</param>
    public static (RuleHit? Rule, Refusal? Refused) Judge(PolicyData data, SessionPlan plan, ChangeRequest change, string reason)
    {
        if (data.Emergencies.IsEmpty)
            return Refuse($"Nobody may change anything alone here: {data.Source} has no `emergencies`.");
        if (change.Kind != SessionSource.Person || change.Person != change.Requester)
            return Refuse("Only a person who is on call may, and no program or agent for them.");
        var groups = change.Groups.IsDefault ? [] : change.Groups;
        var own = data.Emergencies.Where(e => groups.Contains(OnCallRole.Of(e.OnCall))).ToList();
        if (own.Count == 0)
            return Refuse($"You are not on call for {string.Join(" or ", data.Emergencies.Select(e => e.OnCall).Distinct(StringComparer.Ordinal))}.");
        var steps = plan.Steps.Where(s => s is { Omitted: null, Ask: null } && !ReadingProof.ChangesNothing(s, plan.EnvironmentProfile, data))
            .ToList();
        var problems = own.Select(e => Problem(e, data, plan, steps, change)).ToList();
        var at = problems.IndexOf(null);
        if (at < 0)
            return Refuse(problems[0]!);
        var rule = own[at];
        return (
            new(RuleId, $"{change.Requester} is on call for {rule.OnCall} and makes this change alone: {reason} "
                + $"(emergency {rule.Id} in {data.Source}, line {rule.Line}). It is reviewed afterwards."),
            null);
    }

    private static (RuleHit?, Refusal?) Refuse(string why) =>
        (null, Refusal.Of("emergency_refused", why + " Start it without an emergency, and others are asked."));

    private static string? Problem(Emergency rule, PolicyData data, SessionPlan plan, List<PlannedStep> steps, ChangeRequest change)
    {
        var hosts = steps.Where(s => !s.Hosts.IsDefault).SelectMany(s => s.Hosts).Select(h => h.Name).Distinct(StringComparer.Ordinal).Count();
        if (hosts > rule.Hosts)
            return $"It changes {hosts} hosts, and alone you may change {rule.Hosts} (emergency {rule.Id}).";
        if (steps.Find(s => s.Irreversible || s.Rollback is null) is { } final)
            return $"Step {final.Number} ({final.Name}) has no rollback, and alone you may only do what can be undone.";
        var facts = new ChangeFacts(plan, change, rule.When.Labels.ToHashSet(StringComparer.Ordinal));
        foreach (var step in steps.SelectMany(s => StepAccounts.SplitByAccount(s, plan.EnvironmentProfile)))
        {
            var known = facts.Of(step, reads: false);
            known["now"] = ChangeFacts.Time(change.At, TimeZoneInfo.Utc);
            // What cannot be decided is no permission.
            if (!rule.When.Holds(known, out var problem) || problem is not null)
            {
                return $"Step {step.Number} ({step.Name}) is none that you may do alone: {rule.When.Text} "
                    + $"(emergency {rule.Id}, line {rule.Line} of {data.Source}).";
            }
        }

        return null;
    }
}
