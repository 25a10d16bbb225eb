using Cavra.Actors.Evidence.Bundles;
using Cavra.Actors.Evidence.Verification;
using Cavra.Actors.Policy;

namespace Cavra.Actors.Evidence.Controls;

/// <summary>Every change of policy was accepted by somebody else than the person who proposed it.</summary>
internal sealed class PolicyChanges : Control
{
    public override string Name => "policy-changes";

    public override string Question => "Did a second person accept every change of policy?";

    /// <inheritdoc/>
    public override string Things => "changes of policy";

    /// <inheritdoc/>
    public override bool IsOfRuns => false;

    /// <inheritdoc/>
    public override IReadOnlyCollection<string> Limits =>
        ["a policy that is kept in a file on the hosts is changed there, and so is not among these"];

    /// <inheritdoc/>
    public override void End(CheckResult archive)
    {
        if (archive.Archive is not { } manifest)
        {
            AddUnread("this file has no signed list of policy changes. Use an archive from `cavra evidence archive`.");
            return;
        }

        if (manifest.Members.FirstOrDefault(m => m.Name == MemberNames.Policies) is not { } member)
        {
            Add(new()
            {
                Result = ControlResult.Unknown,
                Why = "the archive does not have them; one that is made by this release does",
                TicketId = "",
                RequestedBy = "",
                At = manifest.CreatedAt,
            });
            return;
        }

        foreach (var change in archive.PolicyChanges.Where(c => c.DecidedAt >= manifest.Since))
        {
            var (result, why) = Evaluate(change);
            Add(new()
            {
                Result = result,
                Why = why,
                TicketId = change.ProposalId,
                RequestedBy = change.ProposedBy,
                At = change.DecidedAt ?? change.ProposedAt,
                Proofs = [new(member.Name, null, member.Sha256, $"{change.Replaces[..12]} -> {change.Revision[..12]}")],
            });
        }
    }

    private static (ControlResult Result, string Why) Evaluate(PolicyProposal change)
    {
        var by = change.DecidedBy ?? "";
        if (by == change.ProposedFor) return (ControlResult.Exception, $"{by} accepted it, and had proposed it");
        if (change.GetSourceName() is { } source)
        {
            if (change.SourceEditors is not [_, ..] editors)
                return (ControlResult.Unknown, $"accepted by {by}, but the archive does not say who set up the source {source}; export it again");
            if (editors.Contains(by)) return (ControlResult.Exception, $"{by} accepted it, and had created or changed its source {source}");
        }

        return (ControlResult.Held, $"accepted by {by}: {change.Reason}");
    }

    private protected override void Judge(RunStory run)
    {
        // It is about no run.
    }
}
