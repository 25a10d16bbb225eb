namespace Cavra.Actors.Simulation.Model;

/// <summary>
/// Evaluates quorums such as <c>2 of approver</c> and <c>1 of sre and 1 of dba</c>, with alternatives joined by <c>or</c>. Each person
/// fills only one slot (C03).
/// </summary>
internal static class ModelQuorumEvaluator
{
    /// <summary>Returns whether the votes meet the quorum, using the roles that each voter held when voting.</summary>
    public static bool IsMet(string quorum, ImmutableArray<ModelVote> votes, string requestedBy) =>
        ParseAlternatives(quorum).Any(places => CanFillAllSlots(places, GetCountedVotes(votes, requestedBy)));

    /// <summary>Returns whether an additional approving vote fills another slot of the quorum.</summary>
    public static bool WouldAdvanceQuorum(string quorum, ImmutableArray<ModelVote> votes, ModelVote vote, string requestedBy)
    {
        var before = GetCountedVotes(votes, requestedBy);
        return vote.By != requestedBy
            && ParseAlternatives(quorum).Any(places => CountFillableSlots(places, [.. before, vote]) > CountFillableSlots(places, before));
    }

    /// <summary>Returns whether the voter holds a role that the quorum names, which is required to reject.</summary>
    public static bool HasQuorumRole(string quorum, ModelVote vote) =>
        ParseAlternatives(quorum).Any(places => places.Any(role => vote.Roles.Contains(role)));

    private static ImmutableArray<ModelVote> GetCountedVotes(ImmutableArray<ModelVote> votes, string requestedBy) =>
        [.. votes.Where(v => v.Approved && v.By != requestedBy).DistinctBy(v => v.By)];

    private static IEnumerable<ImmutableArray<string>> ParseAlternatives(string quorum)
    {
        foreach (var alternative in quorum.Split(" or ", StringSplitOptions.TrimEntries))
        {
            var slots = ImmutableArray.CreateBuilder<string>();
            foreach (var clause in alternative.Split(" and ", StringSplitOptions.TrimEntries))
            {
                var parts = clause.Split(" of ", StringSplitOptions.TrimEntries);
                for (var n = int.Parse(parts[0], CultureInfo.InvariantCulture); n > 0; n--) slots.Add(parts[1]);
            }

            yield return slots.ToImmutable();
        }
    }

    private static bool CanFillAllSlots(ImmutableArray<string> slots, ImmutableArray<ModelVote> voters) =>
        CountFillableSlots(slots, voters) == slots.Length;

    /// <summary>Returns the maximum number of slots that can be filled with a different voter in each.</summary>
    private static int CountFillableSlots(ImmutableArray<string> slots, ImmutableArray<ModelVote> voters)
    {
        if (slots.IsEmpty) return 0;
        var rest = slots.RemoveAt(0);
        var best = CountFillableSlots(rest, voters);
        foreach (var voter in voters)
            if (voter.Roles.Contains(slots[0])) best = Math.Max(best, 1 + CountFillableSlots(rest, voters.Remove(voter)));
        return best;
    }
}
