using Cavra.Actors.ChangeRecords;
using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Hosts;
using Cavra.Actors.Policy;
using Cavra.Actors.Policy.Requirements;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>Freshly loaded data for checking the ticket's change record before the first change. It is never stored or reused.</summary>
/// <param name="Record">The change record, or the reason that it could not be read.</param>
/// <param name="RunbookOwner">The runbook's owner, which is not stored with the session.</param>
/// <param name="Inventory">Supplies the host labels that are not stored with the session.</param>
/// <param name="BreakGlass">The ticket's active break-glass request, if any.</param>
internal sealed record ChangeLookup(
    ChangeRecordLookupResult Record, string? RunbookOwner, IReadOnlyDictionary<string, InventoryHost> Inventory, string? BreakGlass);

internal static partial class SessionMachine
{
    /// <summary>Returns whether the session has a ready worker, is running no command, and has a next step that is due.</summary>
    public static bool IsBetweenCommands(Session session, DateTimeOffset now) =>
        session is { State: SessionState.Executing, Run: null, Placement.Ready: true } && GetNextStepNumber(session) is var next
        && next <= session.Steps.Length && !session.Steps[next - 1].AwaitsOpinion && !(session.Steps[next - 1].RetryAt > now);

    /// <summary>
    /// Returns whether the next command requires a <see cref="ChangeLookup"/>. The result depends only on stored state, so it survives a
    /// restart.
    /// </summary>
    public static bool NeedsChangeLookup(Session session, DecisionContext context) =>
        context.Policy is { ReadsChangeRecords: true } policy && GetNextStepNumber(session) is var next && next <= session.Steps.Length
        && !PlanRequirementChecker.IsReadOnlyStep(policy, session.Plan, session.Plan.Steps[next - 1])
        && PolicyReevaluator.BuildRequestIfUnchanged(session, policy, context) is { } change
        && FirstChangeValidator.NeedsChangeRecord(policy, session.Plan, session.Plan.Steps[(next - 1)..], change);

    /// <summary>Returns true if the change record allows the step. Otherwise the session waits for a lookup or the step is denied.</summary>
    private static bool TryPassChangeRecordCheck(SessionTurn turn, int number)
    {
        var (session, context) = (turn.Session, turn.DecisionContext);
        if (!NeedsChangeLookup(session, context)) return true;
        if (context.ChangeLookup is not { } lookup)
        {
            WaitForChangeLookup(turn, number);
            return false;
        }

        var policy = context.Policy!;
        var change = PolicyReevaluator.BuildRequestIfUnchanged(session, policy, context)! with
        {
            Record = lookup.Record,
            RunbookOwner = lookup.RunbookOwner,
            Inventory = lookup.Inventory,
            BreakGlass = lookup.BreakGlass,
        };
        var hit = FirstChangeValidator.FindChangeRecordDenial(policy, session.Plan, session.Plan.Steps[(number - 1)..], change);
        if (hit is null) return true;
        var reason = $"{hit.Reason} Cavra rechecked the change record just before the first step that makes changes. Fix the problem, then start a new run.";
        DenyStep(turn, number, new() { Verdict = Verdict.Deny, Reason = reason, Rules = [hit], Revision = policy.Revision });
        return false;
    }

    /// <summary>Records that the worker is ready, unless an earlier event already did. Does not send a command.</summary>
    private static void WaitForChangeLookup(SessionTurn turn, int number)
    {
        if (turn.Session.State == SessionState.Executing) return;
        var step = turn.Session.Plan.Steps[number - 1];
        turn.EmitEvent(new PolicyDecided
        {
            Step = number,
            To = SessionState.Executing,
            Verdict = step.Decision.Verdict,
            Rules = [new("change.recheck", $"Checking change record {turn.Session.TicketId} again before the first step that makes changes.")],
            Revision = step.Decision.Revision,
            Digest = step.Digest,
            Attempt = turn.Session.Steps[number - 1].Attempt,
        });
    }
}
