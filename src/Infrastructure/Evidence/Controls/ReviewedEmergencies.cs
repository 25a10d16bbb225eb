using Cavra.Actors.BreakGlass;
using Cavra.Actors.Evidence.Bundles;
using Cavra.Actors.Evidence.Verification;

namespace Cavra.Actors.Evidence.Controls;

/// <summary>
/// Checks that every break-glass grant that took effect was reviewed on time by someone who neither requested nor confirmed it.
/// </summary>
internal sealed class ReviewedEmergencies : Control
{
    // The reviewer recorded when an emergency is closed because its session never started.
    private const string Withdrawn = "system";

    private readonly Dictionary<string, List<(RunStory Run, Proof Proof)>> _used = new(StringComparer.Ordinal);

    public override string Name => "emergencies";

    public override string Question => "Was every emergency reviewed on time by a second person?";

    /// <inheritdoc/>
    public override string Things => "emergencies";

    // A break-glass grant applies to a ticket in any environment, so filtering by environment is not possible.
    /// <inheritdoc/>
    public override bool IsOfRuns => false;

    /// <inheritdoc/>
    public override void End(CheckResult archive)
    {
        base.End(archive);
        foreach (var item in archive.BreakGlasses.Where(NeedsReview))
        {
            var (result, why) = Judge(item);
            var runs = _used.GetValueOrDefault(item.BreakGlassId) ?? [];
            var member = archive.Archive!.Members.First(m => m.Name == MemberNames.BreakGlasses);
            Add(new()
            {
                Result = result,
                Why = why + (runs.Count == 0 ? "; no run used it" : $"; used by run {string.Join(", ", runs.Select(r => r.Run.SessionId).Distinct())}"),
                TicketId = item.TicketId,
                RequestedBy = item.RequestedBy,
                At = item.RequestedAt,
                Proofs = [new(member.Name, null, member.Sha256, item.BreakGlassId), .. runs.Select(r => r.Proof)],
            });
        }

        foreach (var (id, runs) in _used.Where(u => archive.BreakGlasses.All(b => b.BreakGlassId != u.Key)))
            Add(runs[0].Run.Answer(ControlResult.Unknown,
                $"the evidence does not include {id}; export an archive of all runs in the period", runs.Select(r => r.Proof)));
    }

    private protected override void Judge(RunStory run)
    {
        foreach (var (id, stored) in run.BreakGlasses)
        {
            if (!_used.TryGetValue(id, out var runs)) _used[id] = runs = [];
            runs.Add((run, RunStory.Proof(stored, $"run {run.SessionId} used {id}")));
        }
    }

    private bool NeedsReview(BreakGlassItem item) =>
        _used.ContainsKey(item.BreakGlassId) || (item.ReviewDueAt is not null && item.ReviewedBy != Withdrawn);

    private static (ControlResult Result, string Why) Judge(BreakGlassItem item) => item switch
    {
        { ReviewedBy: Withdrawn } => (ControlResult.Exception, "closed without a review because it was never used"),
        { ReviewedBy: null, ReviewDueAt: null } => (ControlResult.Exception, "not reviewed yet"),
        { ReviewedBy: null } => (ControlResult.Exception, $"not reviewed; the review was due by {item.ReviewDueAt:yyyy-MM-dd HH:mm} UTC"),
        _ when item.ReviewedBy == item.RequestedBy || item.ReviewedBy == item.ConfirmedBy =>
            (ControlResult.Exception,
                $"{item.ReviewedBy} reviewed it{(item.ReviewedAt > item.ReviewDueAt ? " late" : "")}, but is also the person who opened it"),
        _ when item.ReviewedAt > item.ReviewDueAt =>
            (ControlResult.Exception, $"{item.ReviewedBy} reviewed it late, on {item.ReviewedAt:yyyy-MM-dd HH:mm} UTC"),
        _ => (ControlResult.Held, $"reviewed by {item.ReviewedBy}"),
    };
}
