using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.Runbooks.Previews;
using Cavra.Actors.Runbooks.Targets;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>
/// Keeps the state of previews, and finds a step's preview wherever it is recorded. Whatever happens to an estimate, the approval is
/// requested (ADR 47).
/// </summary>
internal static class PreviewFold
{
    public static Session ApplyStarted(Session session, InspectionStarted e)
    {
        var number = e.Step!.Value;
        var inspection = new StepProgress
        {
            Number = number,
            State = StepState.Running,
            Attempt = e.Attempt,
            StartedAt = e.OccurredAt,
            WorkerRelease = session.Placement.Release,
        };
        var run = new Run { Key = new(e.AssignmentId, number, e.Attempt, IsRollback: false), Since = e.OccurredAt, ResultBy = e.ResultBy };
        session = session with { Run = run, IsReconciling = false };
        if (e is not { Recheck: { } kind, WaitingStep: { } waiting })
            return session.WithStep(number, step => step with { Inspection = inspection });
        var planned = session.Plan.Steps[number - 1];
        var recheck = new RecheckProgress(kind, waiting, session.Steps[waiting - 1].Attempt, FindProgress(session, planned)!.Attempt, inspection)
        {
            Accepted = RecheckRules.FindCurrent(session, planned)?.Accepted,
        };
        return session.WithStep(number, step => step with { Recheck = recheck });
    }

    public static Session ApplyOutput(Session session, InspectionOutput e)
    {
        session = session with { Run = session.Run! with { LastStreamSeq = e.StreamSeq } };
        if (e.Hosts.IsDefault)
            return session;
        var reported = e.Hosts.Select(host => KeyValuePair.Create(host.Host, host));
        return session.WithStep(e.Step!.Value, step => RecheckRules.FindRunning(step) is { } recheck
            ? step with { Recheck = recheck with { Progress = AddHosts(recheck.Progress) } }
            : step with { Inspection = AddHosts(step.Inspection!) });

        StepProgress AddHosts(StepProgress progress) => progress with { Hosts = progress.Hosts.SetItems(reported) };
    }

    public static Session ApplyEnded(Session session, InspectionEnded e) =>
        (session with { Run = null }).WithStep(e.Step!.Value, step => EndInspection(step, e));

    /// <summary>Returns the estimates for a run's first event. A run under a standing approval has no approver to read them.</summary>
    public static string? SerializeEstimates(CreateSession create)
    {
        if (create.Estimates.IsDefaultOrEmpty || create.Plan is not { GrantMatch: null, RequestedGrant: null })
            return null;
        return JsonSerializer.Serialize(create.Estimates, WireJson.Options);
    }

    public static ImmutableArray<PreviewEstimate> DeserializeEstimates(SessionCreated created) =>
        created.Estimates is { } json ? JsonSerializer.Deserialize<ImmutableArray<PreviewEstimate>>(json, WireJson.Options) : [];

    /// <summary>Returns the step of the gate to estimate now, or null. No estimate waits for a worker or outlives its policy.</summary>
    public static StepProgress? FindDueEstimate(Session session, PlannedGate gate, DecisionContext context)
    {
        if (session.Placement is not { Ready: true, CanEstimate: true } || HasPolicyChanged(session, context))
            return null;
        var steps = gate.StepNumbers.Select(number => session.Steps[number - 1])
            .Where(step => step is { Estimate: not null, IsAhead: true })
            .ToList();
        var firstStart = steps.Where(step => step.InspectedAttempt == step.Attempt).Min(step => step.Inspection?.StartedAt);
        if (context.Now - firstStart >= PreviewEstimate.Timeout)
            return null;
        return steps.Find(step => step.InspectedAttempt != step.Attempt);
    }

    public static PreviewEstimate? FindRunningEstimate(Session session) =>
        session.Run is { IsInspection: true } run ? session.Steps[run.Key.Step - 1].Estimate : null;

    /// <summary>Returns why a step's estimate has no result, or null.</summary>
    public static string? ExplainEstimateGap(Session session, StepProgress step)
    {
        if (step.Estimate is null)
            return null;
        if (step.Inspection is { } inspection)
            return inspection.State == StepState.Failed ? inspection.Detail ?? "its target did not answer" : null;
        return session.Placement.CanEstimate ? "its estimate did not start in time, or under the policy that allowed it" : null;
    }

    /// <summary>Returns the step with its estimate, once that has started. Only the inspection and what shows it may use the result.</summary>
    public static PlannedStep WithEstimate(Session session, PlannedStep step) =>
        session.Steps[step.Number - 1] is { Estimate: { } estimate, Inspection: not null } ? estimate.ApplyTo(step) : step;

    /// <summary>Points clients to an estimate's list if only approvers may see it. Any other list is part of the output.</summary>
    public static ImmutableArray<NamedValue> AddPrivateList(ImmutableArray<NamedValue> fields, Session session, PlannedStep step)
    {
        if (step.HostChange?.Probe is not null || WithEstimate(session, step).HostChange?.Probe is not { IsPrivileged: true } probe)
            return fields;
        return [.. fields.AsSpan(), new(PlannedProbe.Field, FormattableString.Invariant($"{probe.PreviewStep}"))];
    }

    /// <summary>Returns whether the step does not run on hosts, and is held to a preview without a step number if that succeeds.</summary>
    public static bool BindsSingleTarget(PlannedStep step) =>
        step is { InspectsItself: true, Inspection: { IsBinding: true, IsEstimate: false }, AllHosts.IsEmpty: true };

    /// <summary>Returns whether such a preview has ended without a result that the step could be held to.</summary>
    public static bool HasBecomeEstimate(Session session, PlannedStep step) => BindsSingleTarget(step)
        && session.Steps[step.Number - 1].Inspection is { State: not StepState.Running, Outputs.IsEmpty: true };

    /// <summary>Returns whether the run pauses for a new preview if the step's target no longer matches the approved one.</summary>
    public static bool PausesAtMismatch(Session session, PlannedStep step)
    {
        var isHeld = step.Preview is { IsAuto: true } || (BindsSingleTarget(step) && !HasBecomeEstimate(session, step));
        return isHeld && TargetKinds.Get<IPreviewRules>(step).PausesAtMismatch(step);
    }

    /// <summary>Returns the progress of the step's preview step, or else of its own inspection.</summary>
    public static StepProgress? FindProgress(Session session, PlannedStep step)
    {
        if (step.Preview?.PreviewStepId is not { } id)
            return step.Inspection is null ? null : session.Steps[step.Number - 1].Inspection;
        return session.Plan.Steps.FirstOrDefault(other => other.StepId == id) is { } preview ? session.Steps[preview.Number - 1] : null;
    }

    public static InspectionView? BuildView(Session session, PlannedStep step)
    {
        step = WithEstimate(session, step);
        if (step is not { Inspection: { Searches.IsDefault: true } planned, IsDryRun: false })
            return null;
        var progress = FindProgress(session, step) ?? new() { Number = step.Number };
        if (RecheckRules.FindRunning(session.Steps[step.Number - 1]) is { } recheck)
            progress = progress with { State = StepState.Running, Attempt = recheck.Progress.Attempt };
        var isEstimate = planned.IsEstimate || HasBecomeEstimate(session, step);
        return new()
        {
            State = planned.IsForbidden ? StepState.Skipped : progress.State,
            StepNumber = progress.Number,
            IsCompleteEstimate = isEstimate && progress is { State: StepState.Succeeded, IsPreviewComplete: true },
            UndoObstacle = RefusedUndoRules.IsUnsaved(session, step) ? RefusedUndoRules.FindObstacle(session, step) : null,
            HasPrivateDiff = progress.Hosts.Values.Any(host => host.HasPrivateDiff),
            IsEstimate = isEstimate,
            IsUnbound = planned is { IsEstimate: false, IsBinding: false } && HasDiff(step, planned),
            Attempt = progress.Attempt,
            StartedAt = progress.StartedAt,
        };
    }

    private static bool HasDiff(PlannedStep step, UnnumberedPreview planned) =>
        step.AllHosts.IsEmpty ? !SqlScript.IsCheck(planned.Command) : planned.ShowsDiff;

    /// <summary>Presents an undo's preview as an inspection if it has a diff that only approvers see.</summary>
    public static InspectionView? BuildUndoView(Session session, PlannedStep step) =>
        step.Undo is not null && FindProgress(session, step) is { } preview && preview.Hosts.Values.Any(host => host.HasPrivateDiff)
            ? new() { State = preview.State, StepNumber = preview.Number, HasPrivateDiff = true }
            : null;

    /// <summary>Adds what the worker needs to hold the command to its approved inspection.</summary>
    public static HostChangeScope AddApproved(HostChangeScope scope, Session session, PlannedStep step)
    {
        var accepted = RecheckRules.FindCurrent(session, step)?.Accepted;
        if (accepted is not null)
            scope = scope with { ApprovedEffects = ListDigests(accepted) };
        if (step.Inspection is { BindsScripts: true } && FindProgress(session, step) is { } shown)
            scope = scope with { ScriptHosts = [.. shown.Hosts.Values.Where(host => host.State == StepState.Succeeded).Select(host => host.Host)] };
        if (step.Inspection is not { IsBinding: true } || FindProgress(session, step) is not { } progress)
            return scope;
        scope = scope with { PrivateDiffHosts = [.. progress.Hosts.Values.Where(host => host.HasPrivateDiff).Select(host => host.Host)] };
        return step.InspectsItself ? scope with { ApprovedEffects = ListDigests(accepted ?? progress) } : scope;
    }

    /// <summary>Returns the database sessions that the step's estimate or its run's check has described, or a default array.</summary>
    public static ImmutableArray<string> FindShownSessions(Session session, PlannedStep step)
    {
        var check = session.Plan.Steps[0].StepId == SqlScript.PrecheckStepId ? session.Steps[0] : session.Steps[step.Number - 1].Inspection;
        return check?.Findings?.Sessions ?? default;
    }

    private static bool HasPolicyChanged(Session session, DecisionContext context) =>
        context.Policy is { } policy && !session.Plan.PolicyRevision.StartsWith(policy.DecisionRevision, StringComparison.Ordinal);

    private static ImmutableArray<NamedValue> ListDigests(StepProgress progress)
    {
        if (progress.Hosts.IsEmpty)
            return progress.Outputs;
        var reported = progress.Hosts.Values.Where(host => !host.Outputs.IsDefaultOrEmpty);
        return [.. reported.Select(host => new NamedValue(host.Host, host.Outputs[0].Value))];
    }

    private static StepProgress EndInspection(StepProgress step, InspectionEnded e)
    {
        var state = e.Outcome == StepOutcome.Succeeded ? StepState.Succeeded : StepState.Failed;
        var isInterrupted = e.Outcome == StepOutcome.Unknown;
        if (RecheckRules.FindRunning(step) is not { } recheck)
        {
            var inspection = step.Inspection! with { State = state, IsPreviewComplete = e.IsComplete, Detail = e.Detail, Findings = e.Findings };
            inspection = inspection with { Reason = e.IsUnreachable ? StepReason.Unreachable : null, Unsaved = e.Unsaved };
            if (e.Effect is { } effect)
                inspection = inspection with { Outputs = [new(HostChangeScope.SingleTarget, effect)] };
            return step with { InspectedAttempt = isInterrupted ? 0 : step.Attempt, Inspection = inspection };
        }

        recheck = recheck with { Progress = recheck.Progress with { State = state }, WaitingAttempt = isInterrupted ? 0 : recheck.WaitingAttempt };
        if (recheck.Kind == RecheckKind.AfterStop && state == StepState.Succeeded)
            recheck = recheck with { Accepted = recheck.Progress };
        return step with { Recheck = recheck };
    }
}
