using Cavra.Actors.BreakGlass;
using Cavra.Actors.Evidence.Bundles;
using Cavra.Actors.Evidence.Verification;

namespace Cavra.Actors.Evidence.Controls;

/// <summary>
/// Checks that every break-glass grant that took effect was reviewed on time by someone who neither requested nor confirmed it.
/// </summary>
internal sealed class EmergencyReviewControl : AuditControl
{
    // The reviewer recorded when an emergency is closed because its session never started.
    private const string SystemReviewer = "system";

    private readonly Dictionary<string, List<(SessionAuditTrail Run, FindingProof Proof)>> _sessionsByBreakGlass = new(StringComparer.Ordinal);

    public override string Name => "emergencies";

    public override string Question => "Was every emergency change reviewed on time by a second person?";

    public override string Description => "Check that a second person reviewed every emergency change on time";

    /// <inheritdoc/>
    public override string SubjectDescription => "emergencies";

    // A break-glass grant applies to a ticket in any environment, so filtering by environment is not possible.
    /// <inheritdoc/>
    public override bool SupportsEnvironmentFilter => false;

    /// <inheritdoc/>
    public override void CompleteEvaluation(EvidenceVerificationResult archive)
    {
        base.CompleteEvaluation(archive);
        foreach (var item in archive.BreakGlasses.Where(NeedsReview))
        {
            var (result, reason) = EvaluateReview(item);
            var sessions = _sessionsByBreakGlass.GetValueOrDefault(item.BreakGlassId) ?? [];
            var member = archive.Archive!.Members.First(m => m.Name == EvidenceMemberNames.BreakGlasses);
            AddFinding(new()
            {
                Result = result,
                Reason = reason + (sessions.Count == 0
                    ? "; no run used it"
                    : $"; used by run {string.Join(", ", sessions.Select(r => r.Run.SessionId).Distinct())}"),
                TicketId = item.TicketId,
                RequestedBy = item.RequestedBy,
                OccurredAt = item.RequestedAt,
                Proofs = [new(member.Name, null, member.Sha256, item.BreakGlassId), .. sessions.Select(r => r.Proof)],
            });
        }

        foreach (var (id, sessions) in _sessionsByBreakGlass.Where(u => archive.BreakGlasses.All(b => b.BreakGlassId != u.Key)))
            AddFinding(sessions[0].Run.CreateFinding(ControlResult.Unknown,
                $"the evidence does not include {id}; export an archive of all runs in the period", sessions.Select(r => r.Proof)));
    }

    private protected override void EvaluateSession(SessionAuditTrail session)
    {
        foreach (var (id, storedEvent) in session.BreakGlasses)
        {
            if (!_sessionsByBreakGlass.TryGetValue(id, out var sessions)) _sessionsByBreakGlass[id] = sessions = [];
            sessions.Add((session, SessionAuditTrail.CreateEventProof(storedEvent, $"run {session.SessionId} used {id}")));
        }
    }

    private bool NeedsReview(BreakGlassItem item) =>
        _sessionsByBreakGlass.ContainsKey(item.BreakGlassId) || (item.ReviewDueAt is not null && item.ReviewedBy != SystemReviewer);

    private static (ControlResult Result, string Why) EvaluateReview(BreakGlassItem item) => item switch
    {
        { ReviewedBy: SystemReviewer } => (ControlResult.Exception, "closed without a review because it was never used"),
        { ReviewedBy: null, ReviewDueAt: null } => (ControlResult.Exception, "not reviewed yet"),
        { ReviewedBy: null } => (ControlResult.Exception, $"not reviewed; the review was due by {item.ReviewDueAt:yyyy-MM-dd HH:mm} UTC"),
        _ when item.ReviewedBy == item.RequestedBy || item.ReviewedBy == item.ConfirmedBy =>
            (ControlResult.Exception,
                $"{item.ReviewedBy} reviewed it{(item.ReviewedAt > item.ReviewDueAt ? " late" : "")}, but also requested or confirmed the emergency change, so the review is not independent"),
        _ when item.ReviewedAt > item.ReviewDueAt =>
            (ControlResult.Exception, $"{item.ReviewedBy} reviewed it late, on {item.ReviewedAt:yyyy-MM-dd HH:mm} UTC"),
        _ => (ControlResult.Held, $"reviewed by {item.ReviewedBy}"),
    };
}
