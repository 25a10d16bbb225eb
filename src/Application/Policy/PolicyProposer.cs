using System.Security.Cryptography;
using Cavra.Actors.Application.Teams;
using Cavra.Actors.Identity;
using Cavra.Actors.Policy;
using Cavra.Actors.Policy.Presets;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Proposals;
using Cavra.Actors.Queries;
using Cavra.Actors.Runbooks;

namespace Cavra.Actors.Application.Policy;

/// <summary>Creates proposals to change a tenant's policy. The active policy stays in effect until an admin accepts a proposal.</summary>
public sealed class PolicyProposer(IProposalStore<PolicyProposal> proposals, PolicyDataProvider policy, AccessListReviewer access, TimeProvider time)
{
    /// <summary>
    /// Creates a proposal, or returns an identical existing one. Returns null if the limit of open proposals has been reached.
    /// </summary>
    /// <param name="actor">The proposer. The person that this actor represents cannot accept the proposal.</param>
    /// <param name="proposed">The validated policy.</param>
    /// <param name="reason">The justification that is shown to admins.</param>
    /// <param name="skipIfDeclined">Whether to avoid proposing again a change that was already declined against the same active policy.</param>
    public async Task<PolicyProposal?> CreateProposalAsync(
        Actor actor, PolicyData proposed, string reason, string? traceId, bool skipIfDeclined, CancellationToken cancellationToken)
    {
        var current = policy.GetForTenant(actor.Tenant);
        // Makes retries idempotent: the same text from the same proposer is the same proposal.
        var existing = await proposals.ListAsync(
            actor.Tenant, skipIfDeclined ? null : ProposalState.Open, PolicyProposal.MaxOpenPerTenant, null, cancellationToken);
        if (existing.Items.FirstOrDefault(p => p.State != ProposalState.Accepted
            && (p.ProposedBy, p.Revision, p.Replaces) == (actor.Subject, proposed.Revision, current.Revision)) is { } duplicate)
            return duplicate;
        var warnings = await access.FindWarningsAsync(actor.Tenant, current, proposed, cancellationToken);
        var proposal = BuildProposal(actor, proposed, current, reason) with { Warnings = warnings.IsEmpty ? null : warnings };
        var entry = new AuditEntry(
            proposal.ProposedAt, actor.Subject, actor.Tenant, "policy.propose", proposal.ProposalId, "ok", actor.Ip, traceId,
            DescribeChange(proposal));
        return await proposals.TryAddAsync(proposal, entry) ? proposal : null;
    }

    /// <summary>Returns an open proposal with the warnings that apply to the people and inventory of today.</summary>
    public async Task<PolicyProposal> RenewWarningsAsync(TenantId tenant, PolicyProposal proposal, CancellationToken cancellationToken)
    {
        var current = policy.GetForTenant(tenant);
        if (proposal.State != ProposalState.Open || proposal.Replaces != current.Revision) return proposal;
        // Lists omit the text.
        var text = proposal.Data ?? (await proposals.FindAsync(tenant, proposal.ProposalId, cancellationToken))?.Data;
        if (text is null || PolicyData.LoadAllowingWarnings(text, out _) is not { } proposed) return proposal;
        var warnings = await access.FindWarningsAsync(tenant, current, proposed, cancellationToken);
        return proposal with { Warnings = warnings.IsEmpty ? null : warnings };
    }

    /// <summary>Describes a proposal for the audit log.</summary>
    internal static string DescribeChange(PolicyProposal proposal) =>
        $"{proposal.Reason} ({proposal.Replaces[..12]} -> {proposal.Revision[..12]}{(proposal.Preset is { } preset ? ", preset " + preset : "")})";

    /// <summary>Builds an open proposal without saving it.</summary>
    internal PolicyProposal BuildProposal(Actor actor, PolicyData proposed, PolicyData current, string reason)
    {
        var effects = PresetDescriber.DescribeChange(current, proposed);
        // The built-in policy equals the strict preset, so additions to that preset switch nothing and delete no line.
        var strictText = PresetSwitcher.FormatPolicy(PolicyPresetCatalog.Strict);
        var extendsDefault = current.Revision == PolicyData.Default.Revision && proposed.Text.StartsWith(strictText, StringComparison.Ordinal);
        return new()
        {
            ProposalId = "pol-" + RandomNumberGenerator.GetHexString(12, lowercase: true),
            Reason = reason,
            ProposedBy = actor.Subject,
            ProposedFor = actor.Person,
            ProposedAt = time.GetUtcNow(),
            Revision = proposed.Revision,
            Replaces = current.Revision,
            Preset = proposed.Preset == current.Preset || extendsDefault ? null : proposed.Preset,
            Effects = effects.IsEmpty ? null : effects,
            Data = proposed.Text,
            Former = extendsDefault ? strictText : current.Text,
        };
    }
}
