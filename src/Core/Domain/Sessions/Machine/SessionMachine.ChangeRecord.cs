using Cavra.Actors.ChangeRecords;
using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Hosts;
using Cavra.Actors.Policy;
using Cavra.Actors.Policy.Requirements;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>What was looked up just now to check the ticket's change record before the first change. It is never stored or reused.</summary>
/// <param name="Record">The record, or why it cannot be read.</param>
/// <param name="RunbookOwner">The owner of the run's runbook, which is not recorded with the run.</param>
/// <param name="Inventory">Supplies the labels that were not recorded with the run.</param>
/// <param name="BreakGlass">The break-glass in force for the ticket.</param>
internal sealed record ChangeLookup(
    ChangeAnswer Record, string? RunbookOwner, IReadOnlyDictionary<string, InventoryHost> Inventory, string? BreakGlass);

internal static partial class SessionMachine
{
    /// <summary>Whether the session has its worker and only the decision to send the next command is missing.</summary>
    public static bool IsBetweenCommands(Session session, DateTimeOffset now) =>
        session is { State: SessionState.Executing, Run: null, Placement.Ready: true } && NextStep(session) is var next
        && next <= session.Steps.Length && !session.Steps[next - 1].AwaitsOpinion && !(session.Steps[next - 1].RetryAt > now);

    /// <summary>Whether the next command needs a <see cref="ChangeLookup"/>. This follows from the stored state, so it survives a restart.</summary>
    public static bool NeedsChangeLookup(Session session, DecisionContext context) =>
        context.Policy is { ReadsChangeRecords: true } policy && NextStep(session) is var next && next <= session.Steps.Length
        && !RequirementJudge.OnlyReads(policy, session.Plan, session.Plan.Steps[next - 1])
        && Redecided.DescribeUnchangedRun(session, policy, context) is { } change
        && FirstChangeCheck.NeedsRecord(policy, session.Plan, session.Plan.Steps[(next - 1)..], change);

    /// <summary>Whether the change record lets the step go. If not, the session waits for a lookup, or the step is denied.</summary>
    private static bool CheckChangeRecord(SessionTurn turn, int number)
    {
        var (session, context) = (turn.Session, turn.DecisionContext);
        if (!NeedsChangeLookup(session, context)) return true;
        if (context.ChangeLookup is not { } lookup)
        {
            WaitForChangeLookup(turn, number);
            return false;
        }

        var policy = context.Policy!;
        var change = Redecided.DescribeUnchangedRun(session, policy, context)! with
        {
            Record = lookup.Record,
            RunbookOwner = lookup.RunbookOwner,
            Inventory = lookup.Inventory,
            BreakGlass = lookup.BreakGlass,
        };
        if (FirstChangeCheck.FindRecordDenial(policy, session.Plan, session.Plan.Steps[(number - 1)..], change) is not { } hit) return true;
        var reason = $"{hit.Reason} Cavra checked this again just before the first step that makes changes. Fix the problem, then start a new run.";
        DenyStep(turn, number, new() { Verdict = Verdict.Deny, Reason = reason, Rules = [hit], Revision = policy.Revision });
        return false;
    }

    /// <summary>Stores that the worker is ready, unless an earlier event did. No command is sent yet.</summary>
    private static void WaitForChangeLookup(SessionTurn turn, int number)
    {
        if (turn.Session.State == SessionState.Executing) return;
        var step = turn.Session.Plan.Steps[number - 1];
        turn.Emit(new PolicyDecided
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
