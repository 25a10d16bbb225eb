namespace Cavra.Actors.Simulation.Model;

/// <summary>
/// Evaluates quorums such as <c>2 of approver</c> and <c>1 of sre and 1 of dba</c>, with alternatives joined by <c>or</c>. Each person
/// fills only one slot (C03).
/// </summary>
internal static class QuorumRule
{
    /// <summary>Returns whether the votes meet the quorum, using the roles that each voter held when voting.</summary>
    public static bool IsMet(string quorum, ImmutableArray<ModelVote> votes, string requestedBy) =>
        Alternatives(quorum).Any(places => Fill(places, Counting(votes, requestedBy)));

    /// <summary>Returns whether an additional approving vote fills another slot of the quorum.</summary>
    public static bool Advances(string quorum, ImmutableArray<ModelVote> votes, ModelVote vote, string requestedBy)
    {
        var before = Counting(votes, requestedBy);
        return vote.By != requestedBy && Alternatives(quorum).Any(places => Filled(places, [.. before, vote]) > Filled(places, before));
    }

    /// <summary>Returns whether the voter holds a role that the quorum names, which is required to reject.</summary>
    public static bool Names(string quorum, ModelVote vote) => Alternatives(quorum).Any(places => places.Any(role => vote.Held.Contains(role)));

    private static ImmutableArray<ModelVote> Counting(ImmutableArray<ModelVote> votes, string requestedBy) =>
        [.. votes.Where(v => v.Approved && v.By != requestedBy).DistinctBy(v => v.By)];

    private static IEnumerable<ImmutableArray<string>> Alternatives(string quorum)
    {
        foreach (var alternative in quorum.Split(" or ", StringSplitOptions.TrimEntries))
        {
            var places = ImmutableArray.CreateBuilder<string>();
            foreach (var clause in alternative.Split(" and ", StringSplitOptions.TrimEntries))
            {
                var words = clause.Split(" of ", StringSplitOptions.TrimEntries);
                for (var n = int.Parse(words[0], CultureInfo.InvariantCulture); n > 0; n--) places.Add(words[1]);
            }

            yield return places.ToImmutable();
        }
    }

    private static bool Fill(ImmutableArray<string> places, ImmutableArray<ModelVote> voters) => Filled(places, voters) == places.Length;

    /// <summary>Returns the maximum number of slots that can be filled with a different voter in each.</summary>
    private static int Filled(ImmutableArray<string> places, ImmutableArray<ModelVote> voters)
    {
        if (places.IsEmpty) return 0;
        var rest = places.RemoveAt(0);
        var best = Filled(rest, voters);
        foreach (var voter in voters)
            if (voter.Held.Contains(places[0])) best = Math.Max(best, 1 + Filled(rest, voters.Remove(voter)));
        return best;
    }
}
