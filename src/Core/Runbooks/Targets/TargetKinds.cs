using Cavra.Actors.Runbooks.Clouds;
using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.Runbooks.Hosts;
using Cavra.Actors.Runbooks.Kubernetes;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Planning;
using Cavra.Actors.Sessions;
using Cavra.Actors.Targets;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Runbooks.Targets;

/// <summary>The kinds of target that this server knows. Shared code reaches a kind only through this class.</summary>
public static class TargetKinds
{
    private static ImmutableArray<ITargetKind> _all = [new HostKind(), new ClusterKind(), new DatabaseKind(), new CloudKind()];

    internal static ImmutableArray<ITargetKind> All => _all;

    /// <summary>Lists the hosts that the step's SSH connections lead to.</summary>
    public static IEnumerable<PlannedHost> ListSshHosts(PlannedStep step) => DescribeAccess(step).SshHosts;

    /// <summary>Lists the IDs of the credentials that an inventory entry refers to.</summary>
    public static IEnumerable<string> ListCredentialIds(IInventoryTarget target) => FindByName(target.Kind)?.ListCredentialIds(target) ?? [];

    /// <summary>Adds a kind that another assembly defines. Call it before the first plan.</summary>
    internal static void Register(ITargetKind kind)
    {
        if (FindByName(kind.Name) is not null)
            throw new ArgumentException($"The kind {kind.Name} is already registered.", nameof(kind));
        ImmutableInterlocked.Update(ref _all, kinds => kinds.Add(kind));
    }

    internal static ITargetKind? FindByName(string name) => _all.FirstOrDefault(kind => kind.Name == name);

    /// <summary>Returns the kind of the step's target. Returns null if it has none, or if its kind is unknown.</summary>
    internal static ITargetKind? FindForStep(RunbookStep step) => _all.FirstOrDefault(kind => kind.AppliesTo(step));

    /// <inheritdoc cref="FindForStep(RunbookStep)"/>
    internal static ITargetKind? FindForStep(PlannedStep step) => _all.FirstOrDefault(kind => kind.AppliesTo(step));

    /// <summary>Returns the optional rules of the step's kind, or null if it has none of that type.</summary>
    internal static T? Find<T>(RunbookStep step) where T : class => FindRules<T>(FindForStep(step));

    /// <inheritdoc cref="Find{T}(RunbookStep)"/>
    internal static T? Find<T>(PlannedStep step) where T : class => FindRules<T>(FindForStep(step));

    /// <summary>Returns the rules of a validated step that has an automatic preview or rollback.</summary>
    internal static T Get<T>(RunbookStep step) where T : class =>
        Find<T>(step) ?? throw new InvalidOperationException($"the step '{step.Name}' has no {typeof(T).Name}");

    /// <summary>
    /// Returns the rules of a planned step that has an automatic preview or rollback. An omitted step has no target to tell its kind by, and
    /// the digests of stored plans describe it as a Kubernetes change.
    /// </summary>
    internal static T Get<T>(PlannedStep step) where T : class => Find<T>(step) ?? FindRules<T>(FindByName(TargetKindNames.Cluster))!;

    /// <summary>Lists the rules of one type that any kind has.</summary>
    internal static IEnumerable<T> ListAll<T>() where T : class => _all.SelectMany(kind => kind.Rules.OfType<T>());

    internal static TargetAccess DescribeAccess(PlannedStep step) => FindForStep(step)?.DescribeAccess(step) ?? TargetAccess.None;

    /// <summary>Pins the step's target in the plan, and reports one of an unknown kind.</summary>
    internal static PlannedStep Bind(PlannedStep planned, RunbookStep step, PlanningContext context)
    {
        foreach (var kind in _all)
            planned = kind.Bind(planned, step, context);
        if (TargetReference.Parse(step.Target) is { } target && FindByName(target.Kind) is null)
            context.GetProblems(ApiError.TargetInvalid, TargetReference.Field).Set(planned.Number, DescribeUnknownKind(target.Kind));
        return planned;
    }

    /// <summary>Returns the first change to the inventory that stops the step, or null. A target of an unknown kind always does.</summary>
    internal static TargetChange? FindChange(PlannedStep step, RecheckScope scope)
    {
        if (FindForStep(step) is { } kind)
            return kind.FindChange(step, scope);
        return step.WorkerTarget is { } unknown ? new(TargetStepField.ChangeRuleId, $"this server does not know the kind {unknown.Kind}") : null;
    }

    private static string DescribeUnknownKind(string name) =>
        $"Cavra has no kind of target named '{name}'. Use `hosts`, `cluster`, `database` or `target: cloud/NAME`.";

    private static T? FindRules<T>(ITargetKind? kind) where T : class
    {
        foreach (var rules in kind?.Rules ?? [])
        {
            if (rules is T found)
                return found;
        }

        return null;
    }
}
