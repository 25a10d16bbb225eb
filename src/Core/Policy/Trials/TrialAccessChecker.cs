using Cavra.Actors.Access;
using Cavra.Actors.Identity;
using Cavra.Actors.Policy.Teams;
using Cavra.Actors.Queries;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Policy.Trials;

/// <summary>Applies an access list to a past run, with the groups that its requester had at that time.</summary>
internal static class TrialAccessChecker
{
    /// <summary>Returns a denial if the list refuses the requester, or null if the run is restricted and their groups were not recorded.</summary>
    public static TrialVerdict? Apply(TrialVerdict? verdict, AccessMap map, PastSession run, SessionPlan plan)
    {
        if (verdict is null || map.Rules.IsEmpty) return verdict;
        var scope = AccessScope.ForPlan(plan);
        if (map.GetGrant(scope.RunPermission, scope).IsOpen) return verdict;
        if (run.Facts is null || JsonSerializer.Deserialize<RunFacts>(run.Facts, WireJson.Options) is not { } facts) return null;

        // A schedule or webhook has its owner's access, which the proposal's warnings cover.
        if (facts.Requester is SessionSource.Schedule or SessionSource.Hook) return verdict;
        if (facts.Groups.IsDefault) return null;
        var requester = new Actor { Subject = run.RequestedBy, Tenant = default, Roles = facts.Groups, Owner = run.Owner };
        if (map.Allows(requester, scope.RunPermission, scope)) return verdict;
        var entries = map.ListEntries(map.GetGrant(scope.RunPermission, scope).Entries);
        return verdict with { ApproverCount = TrialVerdict.Denied, Rules = [$"access.{entries.FirstOrDefault()?.Id ?? "none"}"] };
    }
}
