using System.Security.Cryptography;
using Cavra.Actors.Access;
using Cavra.Actors.Application.Proposals;
using Cavra.Actors.Application.Registries;
using Cavra.Actors.Application.SinglePerson;
using Cavra.Actors.Application.Targets;
using Cavra.Actors.Identity;
using Cavra.Actors.Policy;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Policy.Teams;
using Cavra.Actors.Proposals;
using Cavra.Actors.Registries;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Targets;
using Cavra.Actors.Targets;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Application.Teams;

/// <summary>Turns the inventory changes that widen access into proposals for a second admin.</summary>
public sealed class TargetProposer(
    AccessMapProvider maps, PolicyDataProvider policy, IRegistryDirectory<AcceptedPolicy> acceptedPolicies, IProposalStore<TargetProposal> store,
    SinglePersonMode singlePerson, TimeProvider time)
{
    /// <summary>Returns those of the targets that cannot be saved without a second admin.</summary>
    public async Task<ImmutableArray<ProposedTarget>> FindWideningAsync<T>(TargetSchema<T> kind, Registry<T> inventory, ImmutableArray<T> saved)
        where T : class, IInventoryTarget, IRegistryItem<T>
    {
        await acceptedPolicies.RefreshAsync(CancellationToken.None);
        if (!maps.HasEntries(inventory.Tenant)) return [];
        await maps.RefreshInventoryAsync();
        var finder = new AccessWideningFinder(await maps.GetMapAsync(inventory.Tenant));
        var widening = ImmutableArray.CreateBuilder<ProposedTarget>();
        foreach (var target in saved)
        {
            var before = inventory.Items.GetValueOrDefault(target.Name);
            var effect = finder.Describe(before is null ? null : AccessTarget.FromInventory(before), AccessTarget.FromInventory(target));
            if (effect is null) continue;
            var summary = before is null ? "added" : string.Join(", ", kind.ListChangedFields(before, target));
            var changes = TargetAuditFormatter.FormatChange(kind, summary, before, target);
            var definition = JsonSerializer.Serialize(target.WithUpdateMetadata(inventory.Tenant, 0, DateTimeOffset.UnixEpoch, ""), WireJson.Options);
            widening.Add(new(target.Name, before?.Version ?? 0, effect, changes, definition));
        }

        return widening.ToImmutable();
    }

    /// <summary>Stores a proposal, and returns the refusal that tells its author about it.</summary>
    public async Task<Refusal> ProposeAsync(ChangeAuthor author, string kind, ImmutableArray<ProposedTarget> targets)
    {
        var proposal = CreateProposal(author.Actor, kind, targets);
        var stored = await store.FindAsync(author.Actor.Tenant, proposal.ProposalId, CancellationToken.None);
        // A person may ask again, but a periodic import must not reopen a declined proposal.
        if (stored is { State: not ProposalState.Open } && author.Actor.Ip is not null)
        {
            proposal = proposal with { ProposalId = ProposalOpener.CreateId("acc") };
            stored = null;
        }

        var cause = new RefusalCause(CauseKinds.WidensAccess) { Names = [.. targets.Select(target => target.Name)] };
        var problem = $"Not saved: {AccessDescriber.Summarize(cause.Names)}. {targets[0].Effect}";
        if (stored is null && await store.OpenAsync(author, proposal) is { Refusal: not null })
            return Refusal.Create(ApiError.TooManyProposals, $"{problem} Too many proposals are waiting for a decision.").WithCause(cause);
        var acceptor = await singlePerson.IsActiveAsync(author.Actor.Tenant) ? "You have no second admin, so you" : "A second admin";
        return Refusal.Create(ApiError.SecondAdminRequired, $"{problem} {acceptor} must accept the proposal {proposal.ProposalId}.")
            .WithCause(cause).WithExtra("proposal_id", proposal.ProposalId);
    }

    // The ID follows from the content, so that repeating a change does not repeat its proposal.
    private TargetProposal CreateProposal(Actor actor, string kind, ImmutableArray<ProposedTarget> targets)
    {
        var revision = policy.GetForTenant(actor.Tenant).Revision;
        var content = $"{actor.Person} {revision} {string.Join(' ', targets.Select(target => $"{target.Replaces} {target.Definition}"))}";
        return new()
        {
            ProposalId = "acc-" + Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(content)))[..12],
            Reason = $"Widen access to {kind} {AccessDescriber.Summarize([.. targets.Select(target => target.Name)])}",
            ProposedBy = actor.Subject,
            ProposedFor = actor.Person,
            ProposedAt = time.GetUtcNow(),
            Kind = kind,
            PolicyRevision = revision,
            Targets = targets,
        };
    }
}
