using Cavra.Actors.ChangeRecords;
using Cavra.Actors.Policy.Requirements;
using Cavra.Actors.Policy.StepChecks;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>Facts that the check before a step needs only for some policies. They are loaded on demand, and never stored or reused.</summary>
/// <param name="Record">The ticket's change record or the reason that it could not be read. Null if the policy does not read it.</param>
/// <param name="RunbookOwner">The runbook's owner, which is not stored with the session.</param>
/// <param name="BreakGlass">The ticket's active break-glass request, if any.</param>
internal sealed record ChangeLookup(ChangeRecordLookupResult? Record, string? RunbookOwner, string? BreakGlass);

/// <summary>Describes a session to the <see cref="StepChecker"/>.</summary>
internal static class StepCheckRequestFactory
{
    /// <summary>Returns null if the context has no policy, in which case every step keeps its planned decision.</summary>
    public static StepCheckRequest? Create(Session session, DecisionContext context) => context.Policy is not { } policy ? null : new()
    {
        Plan = session.Plan,
        Progress = new SessionProgress(session),
        Policy = policy,
        Folders = context.Folders,
        Inventory = context.Inventory,
        BuildChange = () => BuildChange(session, context),
        PlannedAt = session.CreatedAt,
        HasLookup = context.ChangeLookup is not null,
    };

    private static ChangeRequest BuildChange(Session session, DecisionContext context)
    {
        // Without recorded facts, a condition on the unknown groups cannot be evaluated, so its requirement applies.
        var facts = session.Facts
            ?? new() { Requester = session.Origin?.Source ?? SessionSource.Person, HostCount = 0, BlastRadius = BlastRadius.Low };
        var now = context.WallClockTime ?? context.Now;
        return ChangeRequest.FromRecordedFacts(facts, session.RequestedBy, session.RequestedByOwner, session.TicketId, now) with
        {
            Origin = session.Origin,
            HasOrigin = true,
            Record = context.ChangeLookup?.Record,
            RunbookOwner = context.ChangeLookup?.RunbookOwner,
            BreakGlass = context.ChangeLookup?.BreakGlass,
        };
    }

    private sealed class SessionProgress(Session session) : IRunProgress
    {
        public bool IsAhead(int step) => session.Steps[step - 1].IsAhead;

        public bool WasDispatched(int step) => session.Steps[step - 1].Dispatched;

        public bool IsFilled(int step) => session.Steps[step - 1].IsFilled;

        public ImmutableArray<string> GetPendingHosts(int step, bool isRollback)
        {
            var planned = session.Plan.Steps[step - 1];
            // Finding the failed hosts of a rolling update reads the whole plan, so it is left out for later steps.
            return planned.Wave is not null && !isRollback && step > session.Cursor
                ? [.. planned.Hosts.Select(host => host.Name)]
                : StepHostFold.SelectHostsForCommand(session, planned, isRollback);
        }

        public IEnumerable<string> GetGrantedQuorums(int step)
        {
            var covering = ApprovalGateEvaluator.GetCoveringApprovals(session, step, session.Steps[step - 1].Attempt);
            return session.Approvals.Where(a => !a.Request.Automatic && covering.Contains(a.Id)).Select(a => a.Request.Quorum);
        }
    }
}
