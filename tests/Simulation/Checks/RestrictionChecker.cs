using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Policy;

namespace Cavra.Actors.Simulation;

/// <summary>Invariant I9: no command is sent against the policy or inventory of that moment, and none is denied without such a reason.</summary>
internal static class RestrictionChecker
{
    /// <summary>A decision is made shortly before it is committed, so it may be based on a restriction that has just been lifted.</summary>
    private static readonly TimeSpan Margin = TimeSpan.FromMilliseconds(5);

    public static void CheckEvent(SimulationContext run, SimulatedSessionRecord session, SessionEvent sessionEvent)
    {
        if (run.Configuration is not { History: var history }) return;
        if (sessionEvent is ApprovalRequested { Rules: [{ Id: "requirement.pair" }, ..] }) run.RecordSituation(CoverageSituation.AskedUnderNewPolicy);
        if (sessionEvent is not PolicyDecided decided) return;
        var decidedAfter = decided.OccurredAt - run.GroundTruth.GetClockTolerance(run.Time.GetUtcNow()) - Margin;
        if (decided.AssignmentId is not null && history is [.., { Until: null } active] && active.Since < decidedAfter)
            CheckDispatch(run, session, decided, active.Kind);
        if (decided is { Verdict: Verdict.Deny, Rules: [{ Id: var rule }] } && !rule.StartsWith("scope.", StringComparison.Ordinal))
            CheckDenial(run, session, decided, rule, history.Any(r => r.Until is null || r.Until >= decidedAfter));
    }

    private static void CheckDispatch(SimulationContext run, SimulatedSessionRecord session, PolicyDecided decided, RestrictionKind kind)
    {
        if (decided.IsRollback)
        {
            if (kind is RestrictionKind.Freeze or RestrictionKind.TimeFreeze) run.RecordSituation(CoverageSituation.RollbackInFreeze);
            return;
        }

        var step = session.Plan.Steps[decided.Step!.Value - 1];
        var hasEditedHost = !step.Hosts.IsDefault && step.Hosts.Any(host => host.Name == SimulatedConfiguration.EditedHost);
        var isForbidden = kind switch
        {
            RestrictionKind.Freeze => true,
            RestrictionKind.TimeFreeze => !HasChangedAnything(session, decided),
            RestrictionKind.TwoApprovers => !session.DecodedEvents.OfType<ApprovalVoted>()
                .Where(vote => decided.Approvals?.Contains(vote.ApprovalId) == true)
                .GroupBy(vote => vote.ApprovalId).Any(votes => votes.Count() >= 2),
            RestrictionKind.HostLabelledFrozen => hasEditedHost,
            // A later attempt, or a later step of a group, may leave the host out.
            _ => hasEditedHost && decided.Attempt == 1 && step.Wave is null,
        };
        if (isForbidden) run.ReportViolation("I9", $"session {session.Id}: step {step.Number} was sent despite {kind}");
    }

    private static void CheckDenial(SimulationContext run, SimulatedSessionRecord session, PolicyDecided decided, string rule, bool wasRestricted)
    {
        run.RecordSituation(rule.StartsWith("inventory.", StringComparison.Ordinal)
            ? CoverageSituation.StoppedByInventory
            : CoverageSituation.StoppedByPolicy);
        if (!wasRestricted)
            run.ReportViolation("I9", $"session {session.Id}: {rule} denied step {decided.Step} although nothing was restricted");
        if (rule == "requirement.window" && HasChangedAnything(session, decided))
            run.ReportViolation("I9", $"session {session.Id}: a time condition denied step {decided.Step} after the first change");
    }

    private static bool HasChangedAnything(SimulatedSessionRecord session, PolicyDecided before) =>
        session.DecodedEvents.TakeWhile(e => !ReferenceEquals(e, before)).OfType<PolicyDecided>()
            .Any(e => e is { AssignmentId: not null, IsRollback: false } && session.Plan.Steps[e.Step!.Value - 1].StepId is null);
}
