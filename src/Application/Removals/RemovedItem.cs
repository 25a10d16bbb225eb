using Cavra.Actors.Access;
using Cavra.Actors.Databases;
using Cavra.Actors.Hosts;
using Cavra.Actors.Runbooks.Targets;
using Cavra.Actors.Sessions;
using Cavra.Actors.Targets;

namespace Cavra.Actors.Application.Removals;

/// <summary>A target or credential that is being removed.</summary>
/// <param name="Kind">The kind of target, or <see cref="CredentialKind"/>.</param>
/// <param name="Environment">The environment whose value of a credential is removed, or null for all.</param>
public sealed record RemovedItem(string Kind, string Name, TargetEnvironment? Environment = null)
{
    public const string CredentialKind = "credential";

    public bool IsCredential => Kind == CredentialKind;

    /// <summary>A target's name in access scopes.</summary>
    public string Key => AccessTarget.CreateKey(Kind, Name);

    public static RemovedItem ForTarget(IInventoryTarget target) => new(target.Kind, target.Name);

    public bool AppliesTo(TargetEnvironment environment) => Environment is null || Environment == environment;

    public bool IsUsedBy(SessionPlan plan) => AppliesTo(plan.Environment) && plan.Steps.Any(IsUsedBy);

    /// <summary>A target uses its logins and its jump host.</summary>
    public bool IsUsedBy(IInventoryTarget target)
    {
        if (IsCredential) return AppliesTo(target.Environment) && TargetKinds.ListCredentialIds(target).Contains(Name, StringComparer.Ordinal);
        var jumpHost = (target as InventoryHost)?.JumpHost ?? (target as InventoryDatabase)?.JumpHost;
        return Kind == TargetKindNames.Host && jumpHost == Name;
    }

    /// <summary>A planned step also lists the logins of its targets.</summary>
    public bool IsUsedBy(PlannedStep step) => IsCredential
        ? step.Credentials.Any(use => use.SealedValue is null && use.Id == Name)
        : step.ListTargets().Any(target => target.Kind == Kind && target.Name == Name);

    /// <summary>
    /// Returns whether the run cannot succeed without the item. A missing target stops a run before its first change, whereas a missing
    /// credential fails only its own step, which can be optional.
    /// </summary>
    public bool IsRequiredBy(PlannedStep step) =>
        IsUsedBy(step) && (!IsCredential || step is { Condition: null, OnFailure: not OnFailure.Continue });
}
