using Cavra.Actors.Access;
using Cavra.Actors.Application.Policy;
using Cavra.Actors.Application.Registries;
using Cavra.Actors.Identity;
using Cavra.Actors.Policy;
using Cavra.Actors.Policy.Teams;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Application.Teams;

/// <summary>The active access list.</summary>
/// <param name="Items">The entries, in the policy's order.</param>
public sealed record AccessList(ImmutableArray<AccessListItem> Items);

/// <summary>An access entry and its current effect.</summary>
/// <param name="Entry">The entry.</param>
/// <param name="TargetCount">The number of hosts, clusters and databases that it names.</param>
/// <param name="IsMember">Whether the caller is in its group.</param>
public sealed record AccessListItem(AccessEntry Entry, int TargetCount, bool IsMember);

/// <summary>Lists the policy's access entries, and proposes changes to them.</summary>
public sealed class AccessListService(AccessMapProvider maps, PolicyPresetService policies, PolicyProposalService proposals)
{
    public async Task<AccessList> ListAsync(Actor actor)
    {
        var rules = (await maps.GetMapAsync(actor.Tenant)).Rules;
        if (rules.IsEmpty) return new([]);
        var targets = maps.ListTargets(actor.Tenant).ToList();
        return new([.. rules.Select(rule => new AccessListItem(rule.Entry, targets.Count(rule.NamesTarget), rule.HasMember(actor)))]);
    }

    /// <summary>Proposes a policy with one more entry. An entry without an ID or permissions gets the defaults.</summary>
    public async Task<EditResult<PolicyProposal>> ProposeEntryAsync(
        ChangeAuthor author, AccessEntry entry, string? reason, CancellationToken cancellationToken)
    {
        var active = await policies.GetActivePolicyAsync(author.Actor.Tenant, cancellationToken);
        if (entry.Id.Length == 0) entry = entry with { Id = AccessListEditor.CreateId(active, entry.Group) };
        if (entry.Can.IsEmpty) entry = entry with { Can = [.. Enum.GetValues<AccessPermission>().Where(action => IsDefault(action, entry))] };
        var (edited, problem) = AccessListEditor.Add(active, entry);
        if (edited is null) return EditResult<PolicyProposal>.FromRefusal(ApiError.ValidationFailed, problem!);
        if (string.IsNullOrEmpty(reason)) reason = $"Add the access entry {entry.Id}";
        return await proposals.ProposePolicyAsync(author, edited, reason, cancellationToken);
    }

    public async Task<EditResult<PolicyProposal>> ProposeRemovalAsync(
        ChangeAuthor author, string id, string? reason, CancellationToken cancellationToken)
    {
        var active = await policies.GetActivePolicyAsync(author.Actor.Tenant, cancellationToken);
        if (active.AccessRules.All(rule => rule.Entry.Id != id))
            return EditResult<PolicyProposal>.FromRefusal(ApiError.NotFound, "The access entry was not found.");
        var (edited, problem) = AccessListEditor.Remove(active, id);
        if (edited is null) return EditResult<PolicyProposal>.FromRefusal(ApiError.PolicyCustomized, problem!);
        if (string.IsNullOrEmpty(reason)) reason = $"Remove the access entry {id}";
        return await proposals.ProposePolicyAsync(author, edited, reason, cancellationToken);
    }

    private static bool IsDefault(AccessPermission action, AccessEntry entry) => action switch
    {
        AccessPermission.EditRunbooks => false,
        AccessPermission.RunCommands => entry.Targets is not null,
        _ => true,
    };
}
