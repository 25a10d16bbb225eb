using Cavra.Actors.Credentials;
using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Identity;
using Cavra.Actors.OnCall;
using Cavra.Actors.Policy;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Queries;
using Cavra.Actors.Registries;
using Cavra.Actors.Sessions;
using Cavra.Actors.Subjects;
using Cavra.Actors.Targets;

namespace Cavra.Actors.Grains.Sessions;

/// <summary>The cached registries that the check before each step reads.</summary>
/// <param name="isShared">Whether other servers also change the registries. The caches here can then be a few seconds behind.</param>
internal sealed class StepCheckRegistries(
    PolicyDataProvider policy,
    IRegistryDirectory<AcceptedPolicy> acceptedPolicies,
    InventoryDirectory inventory,
    bool isShared,
    IOnCallDirectory? onCall = null,
    IRemovedSubjects? removals = null,
    IRegistryDirectory<ImmutableArray<Credential>>? credentials = null) : IStepCheckSource
{
    public DecisionContext AddToContext(DecisionContext context, TenantId tenant) => context with
    {
        Policy = policy.GetForTenant(tenant),
        Inventory = inventory.GetSnapshot(tenant),
        Credentials = credentials?.GetItems(tenant),
        OnCall = onCall,
        Removals = removals,
    };

    public async ValueTask<bool> TryCatchUpAsync(SessionCommand command)
    {
        var needsCredentials = isShared && command switch
        {
            CreateSession create => SeemsToLackCredential(create.Plan, command.Actor.Tenant),
            GiveDirective or CancelSession { IsWithdrawal: true } => true,
            _ => false,
        };
        var isNeeded = isShared && command switch
        {
            CreateSession create => CanBeNewerThanCaches(create.Plan, command.Actor.Tenant) || SeemsRemoved(command.Actor),
            DecideStep { Approved: true } or AnswerStep or GiveDirective or RollBackSession or CancelSession { Backout: false } => true,
            _ => false,
        };
        if (!isNeeded && !needsCredentials) return true;
        try
        {
            await Task.WhenAll(
                acceptedPolicies.RefreshAsync(CancellationToken.None),
                inventory.RefreshAsync(CancellationToken.None),
                removals?.RefreshAsync(CancellationToken.None) ?? Task.CompletedTask);
            if (needsCredentials && credentials is not null) await credentials.RefreshAsync(CancellationToken.None);
            return true;
        }
        catch (StoreUnavailableException)
        {
            return false;
        }
    }

    // Another server may just have added or enabled the account.
    private bool SeemsRemoved(Actor actor) => removals?.DescribeRemoval(actor.Tenant, actor.Subject, actor.Owner) is not null;

    private bool SeemsToLackCredential(SessionPlan plan, TenantId tenant) => credentials?.GetItems(tenant) is { } known
        && plan.Steps.SelectMany(step => step.Credentials)
            .Any(use => use.SealedValue is null && !StepCheckRules.HasValue(known, use.Id, plan.Environment));

    private bool CanBeNewerThanCaches(SessionPlan plan, TenantId tenant) =>
        !plan.PolicyRevision.StartsWith(policy.GetForTenant(tenant).DecisionRevision, StringComparison.Ordinal)
        || !plan.Rounds.IsDefaultOrEmpty || plan.Steps.Any(step => step.HasTargets);
}
