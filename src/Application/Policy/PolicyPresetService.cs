using Cavra.Actors.Application.Registries;
using Cavra.Actors.Domain.Proposals;
using Cavra.Actors.Identity;
using Cavra.Actors.Policy;
using Cavra.Actors.Policy.Presets;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Registries;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Application.Policy;

/// <summary>Switches a tenant's preset. This takes a proposal, except for the first choice in a new tenant.</summary>
public sealed class PolicyPresetService(
    IInitialPresetStore store,
    PolicyProposalService proposals,
    PolicyProposer proposer,
    PolicyDataProvider policy,
    IRegistryDirectory<AcceptedPolicy> acceptedPolicies)
{
    /// <summary>Returns the active policy, including one that another server has just activated.</summary>
    public async Task<PolicyData> GetActivePolicyAsync(TenantId tenant, CancellationToken cancellationToken)
    {
        await acceptedPolicies.RefreshAsync(cancellationToken);
        return policy.GetForTenant(tenant);
    }

    /// <summary>Returns whether the actor's choice would take effect without a second admin.</summary>
    public async Task<bool> CanChooseAloneAsync(Actor actor, CancellationToken cancellationToken) =>
        actor is { IsProgram: false, Owner: null, Agent: null } && actor.HasRole(Accounts.Roles.Admin) && policy.FilePath is null
        && await store.IsTenantNewAsync(actor.Tenant, cancellationToken);

    /// <summary>Activates or proposes a preset.</summary>
    public async Task<EditResult<PresetChoice>> ChoosePresetAsync(
        ChangeAuthor author, string preset, string? reason, CancellationToken cancellationToken)
    {
        var canChooseAlone = await CanChooseAloneAsync(author.Actor, cancellationToken);
        var active = await GetActivePolicyAsync(author.Actor.Tenant, cancellationToken);
        var change = PresetSwitcher.Switch(active, preset);
        var isActive = active.Preset is null
            ? PresetDescriber.GetPreset(active) == preset
            : change.Policy?.DecisionRevision == active.DecisionRevision;
        // In a new tenant, choosing strict is recorded too, so that no admin can choose team alone afterward.
        if (!canChooseAlone && isActive) return new(new(preset, PresetChoiceState.Unchanged, null));
        if (policy.FilePath is not null && active.Preset == preset) return new(new(preset, PresetChoiceState.Unchanged, null));
        if (policy.FilePath is { } file)
            return EditResult<PresetChoice>.FromRefusal(
                ApiError.PolicyInFile, $"This instance reads its policy from {file}. Set `preset: {preset}` in that file.");
        if (change.Policy is not { } switched) return EditResult<PresetChoice>.FromRefusal(ApiError.PolicyCustomized, change.Problem!);
        reason = string.IsNullOrWhiteSpace(reason) ? $"Use the {preset} preset" : reason;
        if (canChooseAlone)
        {
            return await TryActivateAsync(author, switched, reason) is { } accepted
                ? new(new(preset, PresetChoiceState.Active, accepted))
                : EditResult<PresetChoice>.FromRefusal(
                    ApiError.PolicyChanged, "Someone has just changed the policy or started a prod run. Choose the preset again to propose it.");
        }

        var outcome = await proposals.ProposePolicyAsync(author, switched, reason, cancellationToken);
        return outcome.Item is { } proposal
            ? new(new(preset, PresetChoiceState.Proposed, proposals.ToReceipt(proposal)))
            : new(null, outcome.Refusal);
    }

    private async Task<PolicyProposal?> TryActivateAsync(ChangeAuthor author, PolicyData chosen, string reason)
    {
        var open = proposer.BuildProposal(author.Actor, chosen, PolicyData.Default, reason);
        var accepted = open with { State = ProposalState.Accepted, DecidedBy = open.ProposedBy, DecidedAt = open.ProposedAt, IsInitialChoice = true };
        var entry = author.CreateAuditEntry(
            open.ProposedAt, "policy.preset", open.ProposalId, $"{ProposalTraits.For(open).AuditDetail}, chosen by one admin in a new tenant");
        if (!await store.TryActivateAsync(accepted, entry)) return null;
        await acceptedPolicies.PublishChangeAsync(author.Actor.Tenant);
        return proposals.ToReceipt(accepted);
    }
}
