using Cavra.Actors.Hosts.Commands;
using Cavra.Actors.Hosts.Operations;
using Cavra.Actors.Policy;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Kubernetes;
using Cavra.Actors.Runbooks.Targets;
using Cavra.Actors.Runbooks.Undo;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>
/// Rules for a step that may run although its target cannot save it (<see cref="IMissingUndoRules.IsUndoOptional"/>). A host can also save it only for
/// a requested undo. Such an undo is <em>offered</em>, and rollbacks treat the step like an unsaved one.
/// </summary>
internal static class RefusedUndoRules
{
    private const string ImpossibleRuleId = "undo.impossible";
    private const string QuotesRuleId = "undo.quotes";
    private const string UncheckedRuleId = "inspection.failed";
    private const string KeptDataRuleId = "undo.keeps-data";
    private const string UntriedRuleId = "undo.if-possible";
    private const string RemoteRuleId = "undo.remote-unknown";

    /// <summary>Returns whether the step ran unsaved anywhere. Rollbacks then treat it as a step without one.</summary>
    public static bool HasRunUnsaved(Session session, PlannedStep step)
    {
        if (!IsOptional(step))
            return false;
        var progress = session.Steps[step.Number - 1];
        return HasRefusal(progress) || (!IsUnstarted(progress) && (IsOnlyOffered(step) || FindUnsaved(session, step) is not null));
    }

    /// <summary>Returns whether the step ran unsaved, or has yet to run and its preview found that it would.</summary>
    public static bool IsUnsaved(Session session, PlannedStep step) =>
        IsOnlyOffered(step) || HasRunUnsaved(session, step)
        || (IsOptional(step) && IsUnstarted(session.Steps[step.Number - 1]) && IsRefusalKnown(session, step));

    /// <summary>Returns whether the step is unsaved, and not even a requested undo can reverse it.</summary>
    public static bool LacksUndo(Session session, PlannedStep step) => IsUnsaved(session, step) && !IsOffered(session, step);

    public static bool IsOffered(Session session, PlannedStep step)
    {
        var own = session.Steps[step.Number - 1];
        var progress = HasRefusal(own) ? own : PreviewFold.FindProgress(session, step);
        var refusing = progress?.Hosts.Values.Where(host => host.IsUndoRefused).ToList() ?? [];
        if (own.UndoObstacle is not null || !refusing.TrueForAll(host => host.IsUndoOffered))
            return false;
        return IsOnlyOffered(step) ? FindUnsaved(session, step) is null : !own.WasUnsavedBefore && refusing.Count > 0;
    }

    /// <summary>Returns whether the approvers were told that the step may not be rolled back.</summary>
    public static bool CanRunUnsaved(Session session, PlannedStep step) =>
        IsOptional(step) && (HostChangeItems.IsUndoUnchecked(step) || IsRefusalKnown(session, step));

    /// <summary>Returns whether the step did not start only because its approvers expected an undo.</summary>
    public static bool WasHeldBack(Session session, PlannedStep step)
    {
        var progress = session.Steps[step.Number - 1];
        if (!IsOptional(step) || progress.UndoObstacle is not null)
            return false;
        if (progress.Unsaved is not null)
            return progress is { IsUnchanged: true, WasUnsavedBefore: false };
        var failed = progress.Hosts.Values.Where(host => host.State == StepState.Failed).ToList();
        return step.Inspection is not null && failed.Count > 0
            && failed.TrueForAll(host => host is { Outcome: StepOutcome.NotRun, UndoObstacle: not null });
    }

    /// <summary>Returns the latest reason that a host has given.</summary>
    public static string? FindObstacle(Session session, PlannedStep step)
    {
        var progress = session.Steps[step.Number - 1];
        return DescribeObstacle(progress) ?? progress.UndoObstacle ?? DescribeObstacle(PreviewFold.FindProgress(session, step));
    }

    public static string? DescribeObstacle(StepProgress? progress) =>
        progress?.Hosts.Values.Where(host => host.UndoObstacle is not null).Select(host => $"{host.Host}: {host.UndoObstacle}").FirstOrDefault();

    /// <summary>Tells approvers which steps have no undo or more effects than it covers, and which were not inspected.</summary>
    public static ImmutableArray<RuleHit> AddToApprovalRules(Session session, ImmutableArray<int> numbers, ImmutableArray<RuleHit> rules)
    {
        var reported = new HashSet<(int Line, string Rule)>();
        foreach (var step in numbers.Select(number => session.Plan.Steps[number - 1]))
        {
            RuleHit?[] hits =
            [
                FindApprovalRule(session, step) ?? FindMissingUndoRule(session, step), FindDownloadRule(session, step), FindKeptDataRule(step),
                FindUntriedRowsRule(session, step), RequiredUndoRules.FindApprovalRule(session, step),
            ];
            foreach (var hit in hits.OfType<RuleHit>())
            {
                if (reported.Add((step.LineNumber, hit.Id)) && !rules.Contains(hit))
                    rules = rules.Add(hit);
            }
        }

        return rules;
    }

    /// <summary>Removes the list of restored files from the fields of a step that restores none.</summary>
    public static ImmutableArray<NamedValue> Apply(ImmutableArray<NamedValue> fields, Session session, PlannedStep step) =>
        !fields.IsDefault && LacksUndo(session, step) ? fields.RemoveAll(field => field.Name == HostChangeItems.RestoredField) : fields;

    /// <summary>Corrects the planned effect with what the target has reported.</summary>
    public static StepEffect Apply(StepEffect effect, Session session, PlannedStep step)
    {
        effect = ApplyRefusals(effect, session, step);
        return effect.Reversal == Reversal.Exact && MayChangeUnsavedRows(session, step) ? effect with { Reversal = Reversal.Unknown } : effect;
    }

    /// <summary>Returns whether the step's preview could not rule out changes to other rows than those that are saved.</summary>
    private static bool MayChangeUnsavedRows(Session session, PlannedStep step) =>
        step.CapturesRows && PreviewFold.FindProgress(session, step) is { Findings.Loss: not null };

    private static StepEffect ApplyRefusals(StepEffect effect, Session session, PlannedStep step)
    {
        if (OfferedUndoRules.IsWithdrawn(session, step))
            effect = effect with { DestroysData = DestroysData(session, step) };
        if (step is { OfferedUndo: not null, HostChange: null })
            return effect with { Reversal = OfferedUndoRules.GetReversal(session, step) };
        if (!IsOptional(step))
            return effect;
        var hasFinished = session.Steps[step.Number - 1].State is StepState.Succeeded or StepState.RolledBack;
        var isUnsaved = HasRunUnsaved(session, step) || (!hasFinished && IsRefusalKnown(session, step));
        if (isUnsaved && !IsOffered(session, step))
            return effect with { Reversal = Reversal.None, DestroysData = DestroysData(session, step) };
        if (!hasFinished)
            return effect;
        return effect with { Reversal = step.HostChange is { HasServices: true } ? Reversal.State : Reversal.Exact };
    }

    /// <summary>Returns whether the step is known to destroy data, unless it is restored.</summary>
    public static bool DestroysData(Session session, PlannedStep step) =>
        FindUnsaved(session, step) is { DestroysData: true } || StepEffectAnalyzer.DestroysData(step);

    private static bool IsOptional(PlannedStep step) => TargetKinds.Find<IMissingUndoRules>(step)?.IsUndoOptional(step) == true;

    private static bool IsOnlyOffered(PlannedStep step) => step.Rollback is { IsOnlyOffered: true };

    private static string? ExplainMissingUndo(Session session, PlannedStep step) =>
        session.Plan.RunbookId == AdHocCommand.RunbookId && step is { Rollback: null, OfferedUndo: null, Undo: null, IsChange: true }
            ? TargetKinds.Find<IMissingUndoRules>(step)?.Explain(step)
            : null;

    private static UnsavedChange? FindUnsaved(Session session, PlannedStep step) =>
        session.Steps[step.Number - 1].Unsaved ?? PreviewFold.FindProgress(session, step)?.Unsaved;

    private static RuleHit? FindApprovalRule(Session session, PlannedStep step)
    {
        var progress = session.Steps[step.Number - 1];
        if (FindUnsaved(session, step) is { } unsaved)
            return new(ImpossibleRuleId, $"`{step.Name}` has no automatic undo: {unsaved.Reason}.");
        if (step.OfferedUndo is not null && OfferedUndoRules.FindFindings(session, step)?.Loss is { } loss)
            return new(ImpossibleRuleId, $"Cavra cannot undo all of `{step.Name}`: {loss}.");
        if (step.Inspection is null)
            return PreviewFold.ExplainEstimateGap(session, progress) is { } gap
                ? new(UncheckedRuleId, $"`{step.Name}` was not checked: {gap}")
                : null;
        if (LacksUndo(session, step) && FindObstacle(session, step) is { } obstacle)
            return new(ImpossibleRuleId, $"`{step.Name}` has no automatic undo on {obstacle}.");
        if (progress.Inspection is not { State: StepState.Failed } failed)
            return null;
        if (PreviewFold.BindsSingleTarget(step))
            return new(UncheckedRuleId, $"`{step.Name}` was not checked: {failed.Detail ?? "its target did not answer"}");
        return step.Inspection.Searches.IsDefault
            ? new(UncheckedRuleId, $"`{step.Name}` was not checked on its hosts: {failed.Detail}")
            : GrantRules.ExplainFailedSearch(failed);
    }

    private static RuleHit? FindMissingUndoRule(Session session, PlannedStep step) =>
        ExplainMissingUndo(session, step) is { } reason
            ? new(reason == HostCommandAnalyzer.QuotingAdvice ? QuotesRuleId : ImpossibleRuleId, $"`{step.Name}` has no automatic undo: {reason}.")
            : null;

    private static RuleHit? FindDownloadRule(Session session, PlannedStep step) =>
        step is { HostChange: not null, SavesChanges: true } && !LacksUndo(session, step) && DownloadFinder.HasDownload(step.Command)
            ? new(RemoteRuleId, "A download's effect on the remote side is unknown. An undo restores only the local files.")
            : null;

    /// <summary>Only a binding preview shows that the rows can be saved when the step runs.</summary>
    private static RuleHit? FindUntriedRowsRule(Session session, PlannedStep step)
    {
        if (step is not { Database: not null, OfferedUndo: not null, Preview: null } || OfferedUndoRules.IsWithdrawn(session, step))
            return null;
        return PreviewFold.BindsSingleTarget(step) && !PreviewFold.HasBecomeEstimate(session, step)
            ? null
            : new(UntriedRuleId, $"`{step.Name}` runs without an undo if Cavra cannot save its rows then.");
    }

    private static RuleHit? FindKeptDataRule(PlannedStep step) =>
        step is { Rollback.Automatic: true, Cluster: not null } && KubeEditFinder.MayCreateStorage(step.Command)
            ? new(KeptDataRuleId, "A rollback or undo keeps any new namespace, volume claim or CRD, because it can hold data.")
            : null;

    private static bool IsUnstarted(StepProgress progress) => !progress.Dispatched || progress is { IsAhead: true, ActedBefore: false }
        || progress is { IsAhead: true, UndoObstacle: not null };

    private static bool IsRefusalKnown(Session session, PlannedStep step) => session.Steps[step.Number - 1].UndoObstacle is not null
        || FindUnsaved(session, step) is not null
        || (PreviewFold.FindProgress(session, step) is { } inspection && HasRefusal(inspection));

    private static bool HasRefusal(StepProgress progress) =>
        progress is { WasUnsavedBefore: true } or { Unsaved: not null } || progress.Hosts.Values.Any(host => host.IsUndoRefused);
}
