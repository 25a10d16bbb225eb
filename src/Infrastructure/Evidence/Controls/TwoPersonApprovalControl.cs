using Cavra.Actors.Approvals;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Evidence.Controls;

/// <summary>Checks that every mutating command was approved by someone other than the requester.</summary>
internal sealed class TwoPersonApprovalControl : AuditControl
{
    public override string Name => "two-people";

    public override string Question => "Did a second person approve every change?";

    public override string Description => "Check that a second person approved every change";

    private protected override void EvaluateSession(SessionAuditTrail session)
    {
        List<FindingProof> proofs = [];
        List<string> unapprovedSteps = [];
        var isChange = false;
        foreach (var command in session.Commands)
        {
            var approvalIds = session.GetCoveringApprovals(command).ToHashSet(StringComparer.Ordinal);
            var approvingVotes = session.Votes.Where(v => approvalIds.Contains(v.ApprovalId) && session.IsIndependentApproval(v)).ToList();
            if (approvingVotes.Count == 0 && (command.IsReadOnly || command.IsRowPreview)) continue;
            if (IsRead(session, command, isApproved: approvingVotes.Count > 0 && session.EmergencyRequest is null)) continue;
            isChange = true;
            proofs.AddRange(approvingVotes.Select(SessionAuditTrail.CreateVoteProof));
            if (approvingVotes.Count > 0) continue;
            unapprovedSteps.Add(
                $"{command.Step}{(command.IsRollback ? " (rollback)" : command.IsSignedPreview ? " (preview of a signed commit)" : "")}");
            proofs.Add(SessionAuditTrail.CreateEventProof(command.Event, $"step {command.Step} started without a second person's approval"));
        }

        // A session that ran no commands, or only read-only commands, is not a change.
        if (!isChange) return;
        // Root can issue a login for anyone, so the requester and the approver may be one person.
        if (unapprovedSteps.Count == 0 && session.EmergencyRequest is { } request)
        {
            proofs.Add(SessionAuditTrail.CreateEventProof(request, "used an emergency login"));
            AddFinding(session.CreateFinding(ControlResult.Exception, "requested or continued with an emergency login", proofs));
            return;
        }

        var steps = unapprovedSteps.Distinct(StringComparer.Ordinal).ToList();
        AddFinding(steps.Count == 0
            ? session.CreateFinding(ControlResult.Held, "approved by " + string.Join(", ", GetOtherApprovers(session)), proofs)
            : session.CreateFinding(
                ControlResult.Exception, $"no second person approved step {string.Join(", ", steps)}{FormatDiscountedVotes(session)}{FormatEmergencySuffix(session)}", proofs));
    }

    /// <summary>A command that only appears to read could change something, so it remains an exception unless it was approved.</summary>
    private static bool IsRead(SessionAuditTrail session, SentCommand command, bool isApproved) =>
        command is { IsRollback: false, IsSignedPreview: false }
        && session.SessionEvidence.ReadingSteps.TryGetValue(command.Step, out var effect)
        && (isApproved || effect == EffectAction.Read);

    private static IEnumerable<string> GetOtherApprovers(SessionAuditTrail session) =>
        session.Votes.Where(v => session.IsIndependentApproval(v) || v.Basis == VoteBasis.TeamOfTwo.ToWireName())
            .Select(v => v.FormatVoter() + v.AuthoritySuffix).Distinct();

    private static string FormatDiscountedVotes(SessionAuditTrail session) =>
        string.Concat(session.Votes.Where(v => v is { Approved: true, Basis: not "" }).Select(v => "; approved by " + v.FormatVoter()).Distinct());

    private static string FormatEmergencySuffix(SessionAuditTrail session) =>
        session.BreakGlasses.Select(b => ApprovalAuthorityFormatter.FormatBypassNotice(b.Id)).OfType<string>().FirstOrDefault() is { } reason
            ? $"; {reason}"
            : "";
}
