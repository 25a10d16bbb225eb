using Cavra.Actors.Hosts.Operations;
using Cavra.Actors.Policy;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>Rules for a step that may run although a host cannot save its files (<see cref="PlannedHostChange.IsUndoOptional"/>).</summary>
internal static class RefusedUndoRules
{
    private const string ImpossibleRuleId = "undo.impossible";
    private const string UncheckedRuleId = "inspection.failed";

    /// <summary>Returns whether the step ran unsaved on any host. It then counts as a step without a rollback.</summary>
    public static bool HasRunUnsaved(Session session, PlannedStep step) =>
        step.AppliedChange is { IsUndoOptional: true } && HasRefusal(session.Steps[step.Number - 1]);

    /// <summary>Returns whether the step ran unsaved, or has yet to run and its preview found that it would.</summary>
    public static bool IsUnsaved(Session session, PlannedStep step) => HasRunUnsaved(session, step)
        || (step.HostChange is { IsUndoOptional: true } && IsUnstarted(session.Steps[step.Number - 1]) && IsRefusalKnown(session, step));

    /// <summary>Returns whether the approvers were told that the step may not be undoable.</summary>
    public static bool CanRunUnsaved(Session session, PlannedStep step) =>
        step.HostChange is { IsUndoOptional: true } && (HostChangeItems.IsUndoUnchecked(step) || IsRefusalKnown(session, step));

    /// <summary>Returns the latest reason that a host has given.</summary>
    public static string? FindObstacle(Session session, PlannedStep step)
    {
        var progress = session.Steps[step.Number - 1];
        return DescribeObstacle(progress) ?? progress.UndoObstacle ?? DescribeObstacle(InspectionFold.FindProgress(session, step));
    }

    public static string? DescribeObstacle(StepProgress? progress) =>
        progress?.Hosts.Values.Where(host => host.UndoObstacle is not null).Select(host => $"{host.Host}: {host.UndoObstacle}").FirstOrDefault();

    /// <summary>Tells approvers which steps cannot be undone, and which were not inspected.</summary>
    public static ImmutableArray<RuleHit> AddToApprovalRules(Session session, ImmutableArray<int> numbers, ImmutableArray<RuleHit> rules)
    {
        var reported = new HashSet<(int Line, string Rule)>();
        foreach (var step in numbers.Select(number => session.Plan.Steps[number - 1]))
        {
            if (FindApprovalRule(session, step) is { } hit && reported.Add((step.LineNumber, hit.Id)) && !rules.Contains(hit))
                rules = rules.Add(hit);
        }

        return rules;
    }

    /// <summary>Removes the list of restored files from the fields of a step that restores none.</summary>
    public static ImmutableArray<NamedValue> Apply(ImmutableArray<NamedValue> fields, Session session, PlannedStep step) =>
        !fields.IsDefault && IsUnsaved(session, step) ? fields.RemoveAll(field => field.Name == HostChangeItems.RestoredField) : fields;

    /// <summary>Corrects the planned effect with what the hosts have reported.</summary>
    public static StepEffect Apply(StepEffect effect, Session session, PlannedStep step)
    {
        if (step.AppliedChange is not { IsUndoOptional: true } change)
            return effect;
        if (HasRunUnsaved(session, step))
            return effect with { Reversal = Reversal.None };
        if (session.Steps[step.Number - 1].State is StepState.Succeeded or StepState.RolledBack)
            return effect with { Reversal = change.HasServices ? Reversal.State : Reversal.Exact };
        return IsRefusalKnown(session, step) ? effect with { Reversal = Reversal.None } : effect;
    }

    private static RuleHit? FindApprovalRule(Session session, PlannedStep step)
    {
        var progress = session.Steps[step.Number - 1];
        if (step.Inspection is null)
            return EstimateRules.ExplainGap(session, progress) is { } gap ? new(UncheckedRuleId, $"`{step.Name}` was not checked: {gap}") : null;
        if (IsUnsaved(session, step) && FindObstacle(session, step) is { } obstacle)
            return new(ImpossibleRuleId, $"`{step.Name}` cannot be undone on {obstacle}.");
        if (progress.Inspection is not { State: StepState.Failed } failed)
            return null;
        return step.Inspection.Searches.IsDefault
            ? new(UncheckedRuleId, $"`{step.Name}` was not checked on its hosts: {failed.Detail}")
            : GrantRules.ExplainFailedSearch(failed);
    }

    private static bool IsUnstarted(StepProgress progress) => !progress.Dispatched || progress is { IsAhead: true, ActedBefore: false }
        || progress is { IsAhead: true, UndoObstacle: not null };

    private static bool IsRefusalKnown(Session session, PlannedStep step) => session.Steps[step.Number - 1].UndoObstacle is not null
        || (InspectionFold.FindProgress(session, step) is { } inspection && HasRefusal(inspection));

    private static bool HasRefusal(StepProgress progress) => progress.WasUnsavedBefore || progress.Hosts.Values.Any(host => host.IsUndoRefused);
}
