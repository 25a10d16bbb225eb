using Cavra.Actors.Access;

namespace Cavra.Actors.Policy.Teams;

/// <summary>Finds inventory changes that let more people reach a restricted system, under its own name or another one.</summary>
public sealed class AccessWideningFinder(AccessMap map)
{
    private readonly ILookup<string, AccessTarget> _byIdentity = map.Targets.Values
        .SelectMany(target => target.Identities.Select(identity => (Identity: identity, Target: target)))
        .ToLookup(pair => pair.Identity, pair => pair.Target, StringComparer.Ordinal);

    /// <summary>Describes who gains access if the target is saved, or returns null if nobody does.</summary>
    /// <param name="before">The version that it replaces, or null if it is new.</param>
    public string? Describe(AccessTarget? before, AccessTarget after)
    {
        // A name inherits the runs of a deleted target with that name.
        var predecessor = before ?? map.Targets.GetValueOrDefault(after.Key);
        if (predecessor is not null && DescribeGain(predecessor, after) is { } gainers)
            return $"Opens {after.Key} and its runs to {gainers}.";
        var newIdentities = after.Identities.Except(before?.Identities ?? [], StringComparer.Ordinal);
        foreach (var twin in newIdentities.SelectMany(identity => _byIdentity[identity]))
        {
            if (DescribeGain(twin, after) is { } others) return $"Opens {twin.Key} to {others}, because {after.Name} has its address or key.";
        }

        return null;
    }

    private string? DescribeGain(AccessTarget before, AccessTarget after)
    {
        var entriesBefore = map.GetEntries(before);
        if (entriesBefore == 0) return null;
        var entriesAfter = map.GetEntries(after);
        if (entriesAfter == 0) return "everyone";
        var added = entriesAfter & ~entriesBefore;
        return added == 0 ? null : AccessDescriber.DescribeGroups(map.ListGroups(added));
    }
}
