using Cavra.Actors.Evidence.Bundles;
using Cavra.Actors.Evidence.Verification;
using Cavra.Actors.Policy;

namespace Cavra.Actors.Evidence.Controls;

/// <summary>Checks that every policy change was accepted by someone other than its proposer.</summary>
internal sealed class PolicyChanges : Control
{
    public override string Name => "policy-changes";

    public override string Question => "Did a second person accept every policy change?";

    /// <inheritdoc/>
    public override string Things => "policy changes";

    /// <inheritdoc/>
    public override bool IsOfRuns => false;

    /// <inheritdoc/>
    public override IReadOnlyCollection<string> Limits =>
        ["changes to a policy that is loaded from a file on the servers"];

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
                Why = "the archive does not include policy changes; export it again with this release",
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
        if (by == change.ProposedFor) return (ControlResult.Exception, $"{by} both proposed and accepted the change");
        if (change.GetSourceName() is { } source)
        {
            if (change.SourceEditors is not [_, ..] editors)
                return (ControlResult.Unknown,
                    $"accepted by {by}, but the archive does not record who set up the repository {source}; export it again");
            if (editors.Contains(by)) return (ControlResult.Exception,
                $"{by} accepted the change and also created or edited its repository {source}");
        }

        return (ControlResult.Held, $"accepted by {by}: {change.Reason}");
    }

    private protected override void Judge(RunStory run)
    {
        // This control does not examine individual sessions.
    }
}
