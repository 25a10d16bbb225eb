using static Cavra.Actors.Simulation.Model.Objection;

namespace Cavra.Actors.Simulation.Model;

/// <summary>A stored version of an approval task.</summary>
internal sealed record ModelApprovalTask
{
    public required string Id { get; init; }

    public required long Session { get; init; }

    public required string RequestedBy { get; init; }

    public required ImmutableArray<int> Steps { get; init; }

    public required string Digest { get; init; }

    public required string Quorum { get; init; }

    public DateTimeOffset RequestedAt { get; init; }

    public required DateTimeOffset ExpiresAt { get; init; }

    public required string State { get; init; }

    public string? Reason { get; init; }

    public DateTimeOffset? ResolvedAt { get; init; }

    public ImmutableArray<ModelVote> Votes { get; init; } = [];

    public bool IsOpen => State is "pending" or "notified";
}

/// <summary>The reference model of an approval (A08, C03, C04).</summary>
internal static class ApprovalTaskModel
{
    /// <summary>
    /// Throws unless <paramref name="after"/> is a valid successor of <paramref name="before"/>, which is null for a new task.
    /// </summary>
    public static void CheckTransition(ModelApprovalTask? before, ModelApprovalTask after)
    {
        if (before is null)
        {
            Require(after.IsOpen, $"a task begins as {after.State}");
            return;
        }

        Require(before.IsOpen, $"a task that is {before.State} becomes {after.State}");
        RequireEqual(after.Digest, before.Digest, "what the task is bound to");
        RequireEqual(after.Quorum, before.Quorum, "its quorum");
        RequireEqual(after.ExpiresAt, before.ExpiresAt, "its end");
        RequireEqual(after.RequestedBy, before.RequestedBy, "who asked");
        RequireSequenceEqual(after.Steps, before.Steps, "its steps");
        Require(
            after.Votes.Length - before.Votes.Length is 0 or 1 && before.Votes.SequenceEqual(after.Votes.Take(before.Votes.Length), VoteComparer),
            "votes change that were cast"
        );
        if (after.Votes.Length > before.Votes.Length)
            SessionReferenceModel.CheckVoteAllowed(before.Quorum, before.Votes, after.Votes[^1], before.RequestedBy);
        switch (after.State)
        {
            case "pending" or "notified":
                Require(after.Votes.All(v => v.Approved), "open after a vote against");
                Require(!ModelQuorumEvaluator.IsMet(after.Quorum, after.Votes, after.RequestedBy), "open though the quorum is met");
                break;
            case "approved":
                Require(
                    after.Votes.All(v => v.Approved) && ModelQuorumEvaluator.IsMet(after.Quorum, after.Votes, after.RequestedBy),
                    $"approved without {after.Quorum}"
                );
                Require(after.ResolvedAt < after.ExpiresAt, "approved after it expired");
                break;
            case "rejected":
                Require(!after.Votes.IsEmpty && !after.Votes[^1].Approved, "rejected without a vote against");
                Require(after.ResolvedAt < after.ExpiresAt, "rejected after it expired");
                break;
            case "expired":
                RequireEqual(after.Votes.Length, before.Votes.Length, "votes at the expiry");
                Require(after.Reason is "sla" or "voided", $"expired as {after.Reason}");
                Require(after.Reason != "sla" || after.ResolvedAt >= after.ExpiresAt, "expired too early");
                break;
            default:
                throw new Objection($"a task is never {after.State}");
        }
    }

    /// <summary>Throws unless a new task has exactly the last half hour's votes on the task that timed out before it.</summary>
    public static void CheckKeptVotes(ModelApprovalTask? expired, ModelApprovalTask task)
    {
        var votes = expired is { Reason: "sla" } && expired.Digest == task.Digest ? expired.Votes : [];
        var recent = votes.Where(vote => vote.At.AddMinutes(30) >= task.RequestedAt);
        RequireSequenceEqual(task.Votes.Select(v => (v.By, v.At)), recent.Select(v => (v.By, v.At)), "the votes that a task begins with");
    }

    private static EqualityComparer<ModelVote> VoteComparer { get; } =
        EqualityComparer<ModelVote>.Create((a, b) => a!.By == b!.By && a.Approved == b.Approved);
}
