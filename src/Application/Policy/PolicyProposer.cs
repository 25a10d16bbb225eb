using Cavra.Actors.Application.Proposals;
using Cavra.Actors.Application.Registries;
using Cavra.Actors.Application.Teams;
using Cavra.Actors.Identity;
using Cavra.Actors.Policy;
using Cavra.Actors.Policy.Presets;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Proposals;
using Cavra.Actors.Runbooks;

namespace Cavra.Actors.Application.Policy;

/// <summary>Creates proposals to change a tenant's policy. The active policy stays in effect until an admin accepts a proposal.</summary>
public sealed class PolicyProposer(IProposalStore<PolicyProposal> proposals, PolicyDataProvider policy, AccessListReviewer access, TimeProvider time)
{
    /// <summary>Opens a proposal, or returns the same author's identical one, so that retries are idempotent.</summary>
    /// <param name="proposed">The validated policy.</param>
    /// <param name="skipIfDeclined">Whether to avoid proposing again a change that was already declined against the same active policy.</param>
    public async Task<EditResult<PolicyProposal>> ProposeAsync(
        ChangeAuthor author, PolicyData proposed, string reason, bool skipIfDeclined, CancellationToken cancellationToken)
    {
        var actor = author.Actor;
        var current = policy.GetForTenant(actor.Tenant);
        var existing = await proposals.ListAsync(
            actor.Tenant, skipIfDeclined ? null : ProposalState.Open, PolicyProposal.MaxOpenPerTenant, null, cancellationToken);
        var duplicate = existing.Items.FirstOrDefault(other => other.State != ProposalState.Accepted && other.ProposedBy == actor.Subject
            && other.Revision == proposed.Revision && other.Replaces == current.Revision);
        if (duplicate is not null) return new(duplicate) { IsNew = true };
        var proposal = BuildProposal(actor, proposed, current, reason);
        return await proposals.OpenAsync(author, await AddWarningsAsync(actor.Tenant, proposal, proposed, cancellationToken));
    }

    /// <summary>Returns the proposal with the warnings that apply to the people and inventory of today.</summary>
    internal async Task<PolicyProposal> AddWarningsAsync(
        TenantId tenant, PolicyProposal proposal, PolicyData proposed, CancellationToken cancellationToken)
    {
        var warnings = await access.FindWarningsAsync(tenant, policy.GetForTenant(tenant), proposed, cancellationToken);
        return proposal with { Warnings = warnings.IsEmpty ? null : warnings };
    }

    /// <summary>Builds an open proposal without saving it.</summary>
    internal PolicyProposal BuildProposal(Actor actor, PolicyData proposed, PolicyData current, string reason)
    {
        var effects = PresetDescriber.DescribeChange(current, proposed);
        // The built-in policy equals the strict preset, so additions to that preset switch nothing and delete no line.
        var strictText = PresetSwitcher.FormatPolicy(PolicyPresetCatalog.Strict);
        var extendsDefault = current.Revision == PolicyData.Default.Revision && proposed.Text.StartsWith(strictText, StringComparison.Ordinal);
        return new()
        {
            ProposalId = ProposalOpener.CreateId("pol"),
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
