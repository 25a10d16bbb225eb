using Cavra.Actors.Access;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Policy.Teams;

/// <summary>Words access entries and refusals.</summary>
public static class AccessDescriber
{
    public static Refusal CreateRefusal(ImmutableArray<string> groups, string action)
    {
        var detail = groups.IsEmpty
            ? $"No group may {action}, because no single access entry allows all of it."
            : $"Only {DescribeGroups(groups)} may {action}.";
        return Refusal.Create(ApiError.AccessDenied, detail).WithCause(new(CauseKinds.RestrictedToGroups) { Names = groups });
    }

    public static string DescribeGroups(ImmutableArray<string> groups) =>
        groups is [var only] ? $"the group {only}" : $"the groups {string.Join(", ", groups)}";

    /// <summary>Names the first item and counts the others.</summary>
    public static string Summarize(IReadOnlyList<string> items) => items.Count == 1 ? items[0] : $"{items[0]} and {items.Count - 1} more";

    internal static string DescribeAction(AccessPermission permission, AccessScope scope)
    {
        var subject = scope.Runbooks.FirstOrDefault() ?? "commands";
        var place = scope.Targets.IsEmpty ? "" : " on " + Summarize(scope.Targets);
        var verb = permission switch
        {
            AccessPermission.View => "view",
            AccessPermission.Approve => "approve",
            AccessPermission.EditRunbooks => "edit",
            _ => "run",
        };
        return $"{verb} {subject}{place}";
    }
}
