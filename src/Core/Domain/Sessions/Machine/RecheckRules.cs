using Cavra.Actors.Hosts.Commands;
using Cavra.Actors.Hosts.Probes;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>Decides when an approved preview is repeated ahead of its step, so that drift is found before a service stops (ADR 47).</summary>
internal static class RecheckRules
{
    public static bool AsksPerStep(SessionPlan plan) => plan is { ValidationMode: ValidationMode.PerStep, RunbookId: not AdHocCommand.RunbookId }
        && !plan.Gates.Any(gate => gate.Rules.Any(rule => rule.Id == "gate.once"));

    /// <inheritdoc cref="HostChangeScope.NextStep"/>
    public static int FindNextChange(Session session)
    {
        if (AsksPerStep(session.Plan))
            return 0;
        return session.Plan.ListCommands().FirstOrDefault(step => session.Steps[step.Number - 1].IsAhead)?.Number ?? 0;
    }

    /// <summary>Returns a step whose preview must be repeated before <paramref name="next"/> is dispatched, or null.</summary>
    public static (int Step, RecheckKind Kind)? FindDue(Session session, int next)
    {
        for (var number = next; number <= session.Steps.Length; number++)
        {
            var step = session.Plan.Steps[number - 1];
            var isChecked = step is { AppliedChange: not null } or { IsChange: true, Inspection.BindsScripts: true };
            if (isChecked && SelectKind(session, step, session.Plan.Steps[next - 1]) is { } kind)
                return (number, kind);
        }

        return null;
    }

    /// <summary>Returns the step's recheck, unless the step has been previewed again since.</summary>
    public static RecheckProgress? FindCurrent(Session session, PlannedStep step) =>
        session.Steps[step.Number - 1].Recheck is { } recheck && recheck.PreviewAttempt == PreviewFold.FindProgress(session, step)?.Attempt
            ? recheck
            : null;

    public static RecheckProgress? FindRunning(StepProgress step) => step.Recheck is { Progress.State: StepState.Running } ? step.Recheck : null;

    /// <summary>Returns a host on which the step would not start. One that did not answer proves nothing.</summary>
    public static HostProgress? FindObjection(RecheckProgress recheck) =>
        recheck.Progress.Hosts.Values.FirstOrDefault(host => host.Reason is StepReason.DigestMismatch or StepReason.ExpectationFailed);

    private static RecheckKind? SelectKind(Session session, PlannedStep step, PlannedStep next)
    {
        if (session.Steps[step.Number - 1].State != StepState.Approved)
            return null;
        var last = FindCurrent(session, step);
        if (last is not null && last.WaitingStep == next.Number && last.WaitingAttempt == session.Steps[next.Number - 1].Attempt)
            return null;

        // Only a check just before the stop shows that the stop caused the difference.
        if (step.HostChange is { Probe: null } && last is { Progress.State: StepState.Succeeded } && HasStopped(session, last, step))
            return RecheckKind.AfterStop;
        if (step.HostChange is not null && IsStopFor(session, next, step))
            return RecheckKind.BeforeStop;
        return IsCheckedBefore(session, next, step) ? RecheckKind.BeforeChange : null;
    }

    /// <summary>The first change checks its own scripts and lists as it starts, which is early enough for its first host only.</summary>
    private static bool IsCheckedBefore(Session session, PlannedStep next, PlannedStep step) =>
        (step.Inspection is { BindsScripts: true } || ProbeScript.IsCheckedBeforeRun(step))
        && PreviewFold.FindProgress(session, step) is not null
        && (step.Number > next.Number || step.Hosts.Length > 1)
        && session.Plan.Steps.FirstOrDefault(other => other.IsChange)?.Number == next.Number
        && !session.Steps[next.Number - 1].ActedBefore;

    private static bool HasStopped(Session session, RecheckProgress last, PlannedStep step) =>
        session.Steps[last.WaitingStep - 1].State == StepState.Succeeded && IsStopFor(session, session.Plan.Steps[last.WaitingStep - 1], step);

    private static bool IsStopFor(Session session, PlannedStep stop, PlannedStep step) =>
        stop.IsChange && stop.Number < step.Number
        && HostChangeRules.FindStepsOnSameHosts(stop, [step]).Any()
        && PreviewFold.FindProgress(session, step)?.Hosts.Values.Any(host => host.FollowsStop) == true
        && ServiceStopAnalyzer.IsStopFor(stop, step);
}
