using Cavra.Actors.Approvals;
using Cavra.Actors.Grants;
using Cavra.Actors.Identity;
using Cavra.Actors.Policy.Standing;
using Cavra.Actors.Runbooks.Approvals;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>Lets the approvers of one run resume its standing approval, or add the run's targets to it. The expiry never moves.</summary>
internal static class GrantExtensionRules
{
    private const int MaxListedRuns = 100;

    /// <summary>Returns the offer for a request that has the grant's quorum, and shows every command that the grant would gain.</summary>
    public static GrantScope? FindOffer(Session session, ImmutableArray<int> steps, string quorum, DecisionContext context)
    {
        if (session.Plan.GrantMatch is not { DefinitionDigest: not null } match || StandingGrantRules.FindGrant(session, context) is not { } grant)
            return null;
        if (!grant.CanApply(context.Now) || !QuorumExpression.Parse(quorum).Implies(QuorumExpression.Parse(grant.Scope.Runs!.Quorum))) return null;
        var isSuspended = grant.Stop is not null || GrantedHosts.ListHosts(session.Plan.Steps).Any(host => grant.FindSuspension(host) is not null);
        var showsAll = session.Plan.Gates.Where(gate => !gate.Automatic).SelectMany(gate => gate.StepNumbers).All(steps.Contains);
        var canExtend = match.Problem is null ? isSuspended : !match.Additions.IsDefault && showsAll;
        if (!canExtend) return null;

        var targets = !match.Targets.IsDefault ? match.Targets : GrantBinding.ListAllTargets(session.Plan);
        return grant.Scope with
        {
            Extends = grant.GrantId,
            Targets = grant.Stop is null ? targets : [.. targets.Union(grant.Scope.Targets)],
            Runs = grant.Scope.Runs with { Variants = [], Bounds = null },
        };
    }

    /// <summary>Returns the run's latest approval whose voters all agreed to extend the grant, or null.</summary>
    public static Approval? FindAgreed(Session session) => session.Approvals.LastOrDefault(approval =>
        approval is { State: ApprovalState.Approved, Request.GrantExtension.Extends: not null, Votes: [_, ..] }
        && approval.Votes.All(vote => vote is { ExtendsGrant: true, GrantSeconds: not null }));

    /// <summary>Returns the extended grant, or null if it has ended. A suspension that came after the request stays.</summary>
    public static Grant? Apply(Grant grant, Approval approval, GrantMatch match, DateTimeOffset now)
    {
        if (!grant.CanApply(now) || grant.Scope.Runs is not { Bounds: { } bounds } runs) return null;
        var request = approval.Request;
        var targets = request.GrantExtension!.Targets;
        var suspended = (grant.SuspendedHosts.IsDefault ? [] : grant.SuspendedHosts)
            .RemoveAll(entry => entry.At <= request.RequestedAt && targets.Any(target => target.Name == entry.Host));
        bounds = bounds with { Commands = GrantedHosts.Merge([.. bounds.Commands, .. match.Additions.AsSpan()]) };
        SessionId[] extendedIn = [.. grant.ExtendedIn.AsSpan(), request.Session];
        return grant with
        {
            Scope = grant.Scope with { Targets = [.. grant.Scope.Targets.Union(targets)], Runs = runs with { Bounds = bounds } },
            Votes = [.. grant.Votes.UnionBy(approval.Votes.Select(vote => vote with { Mark = null, GrantSeconds = null }), vote => vote.By)],
            Stop = grant.Stop?.At > request.RequestedAt ? grant.Stop : null,
            SuspendedHosts = suspended.IsEmpty ? default : suspended,
            ExtendedIn = [.. extendedIn.Distinct().TakeLast(MaxListedRuns)],
        };
    }
}
