using Cavra.Actors.Runbooks.Hosts;
using Cavra.Actors.Runbooks.Inputs;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Planning;
using Cavra.Actors.Sessions;
using Cavra.Actors.Targets;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Runbooks.Targets;

/// <summary>
/// The base of a kind that steps name with <c>target: KIND/NAME</c>. Their commands run on the worker, with the target's endpoints and
/// credentials. By default, a change locks the whole target. Any edit apart from its labels stops a planned step.
/// </summary>
internal abstract class WorkerTargetKind<T> : ITargetKind
    where T : class, IInventoryTarget
{
    public abstract string Name { get; }

    public virtual ImmutableArray<object> Rules => [];

    public bool AppliesTo(RunbookStep step) => TargetReference.Parse(step.Target)?.Kind == Name;

    public bool AppliesTo(PlannedStep step) => step.Target?.Kind == Name;

    public PlannedStep Bind(PlannedStep planned, RunbookStep step, PlanningContext context)
    {
        if (planned.Omitted is not null || Resolve(planned.Number, step, context) is not { } target)
            return planned;
        var pinned = Pin(target);
        planned = planned with
        {
            Target = pinned,
            Network = [.. planned.Network.Union(pinned.Endpoints, StringComparer.Ordinal)],
            Credentials = planned.Credentials.AddRange(ListLogins(target)),
        };
        return CompleteBinding(planned, context);
    }

    public virtual TargetAccess DescribeAccess(PlannedStep step)
    {
        var target = step.WorkerTarget!;
        return new()
        {
            Locks = [TargetLockNames.ForTarget(target)],
            Logins = target.Logins,
            Destinations = [new(target.ToStepTarget().DisplayName, target.NetworkSegment, IsIdentified: false)],
        };
    }

    public TargetFacts DescribeToPolicy(PlannedStep step)
    {
        var settings = step.WorkerTarget!.Settings.Select(setting => (setting.Key, (object)setting.Value));
        return new(TargetReference.Field, step.WorkerTarget.ToStepTarget(), [("kind", Name), .. settings]);
    }

    public TargetChange? FindChange(PlannedStep step, RecheckScope scope)
    {
        var planned = step.WorkerTarget!;
        var current = scope.Inventory.Get<T>().GetValueOrDefault(planned.Name);
        if (DescribeChange(planned, current, scope.Environment) is not { } change)
            return null;
        return new(TargetStepField.ChangeRuleId, $"the {Name} {planned.Name} {change}");
    }

    public RelabeledTarget? FindNewLabels(PlannedStep step, TargetInventory inventory)
    {
        var planned = step.WorkerTarget!;
        if (!inventory.Get<T>().TryGetValue(planned.Name, out var current) || current.Labels.SequenceEqual(planned.Labels))
            return null;
        return new($"the {Name} {planned.Name}", step with { Target = planned with { Labels = current.Labels } });
    }

    /// <summary>The new plan looks the target's endpoints and logins up again.</summary>
    public RunbookStep AddRollbackTarget(RunbookStep undo, PlannedStep step)
    {
        var target = step.WorkerTarget!;
        return undo with
        {
            Target = target.ToReference().ToString(),
            Network = undo.Network.RemoveRange(target.Endpoints),
            Credentials = undo.Credentials.RemoveAll(credential => target.Logins.Contains(credential.Id)),
        };
    }

    public IEnumerable<string> ListCredentialIds(IInventoryTarget target) => ListLogins((T)target).Select(login => login.Id);

    /// <summary>Lists the <c>host:port</c> destinations that a step on the target can reach.</summary>
    protected abstract IEnumerable<string> ListEndpoints(T target);

    /// <summary>Lists the credentials that a step on the target receives. No other step can declare them.</summary>
    protected abstract IEnumerable<CredentialUse> ListLogins(T target);

    /// <summary>Returns the settings that approvals cover and that policy can read.</summary>
    protected virtual ImmutableSortedDictionary<string, string> GetSettings(T target) => ImmutableSortedDictionary<string, string>.Empty;

    /// <summary>Adjusts a step that has its target, before policy looks at it.</summary>
    protected virtual PlannedStep CompleteBinding(PlannedStep planned, PlanningContext context) => planned;

    private T? Resolve(int number, RunbookStep step, PlanningContext context)
    {
        var targets = context.Request.Inventory.Get<T>();
        var environment = context.Request.Environment;
        foreach (var credential in step.Credentials)
        {
            var owner = targets.Values.FirstOrDefault(other => other.Environment == environment && ListCredentialIds(other).Contains(credential.Id));
            if (owner is not null)
                return Fail($"The credential {credential.Id} belongs to the {Name} {owner.Name}. Remove it from `credentials` and set `target: {Name}/{owner.Name}`.");
        }

        if (!AppliesTo(step))
            return null;
        var name = InputSubstitution.SubstituteInputs(TargetReference.Parse(step.Target)!.Name, context.Inputs);
        if (!targets.TryGetValue(name, out var target))
        {
            var shown = HostSelector.SanitizeForMessage(name);
            return Fail($"The {Name} '{shown}' is not in the inventory.", new(CauseKinds.UnknownTarget) { Names = [shown] });
        }

        if (target.Environment == environment)
            return target;
        return Fail(
            $"The {Name} {name} belongs to {target.Environment.ToWireName()}, but this run is in {environment.ToWireName()}.",
            RefusalCause.ForWrongEnvironment(name, target.Environment));

        T? Fail(string message, RefusalCause? cause = null)
        {
            context.GetProblems(ApiError.TargetInvalid, TargetReference.Field).Set(number, message, cause);
            return null;
        }
    }

    private PlannedWorkerTarget Pin(T target) => new()
    {
        Kind = Name,
        Name = target.Name,
        Labels = target.Labels,
        Endpoints = [.. ListEndpoints(target)],
        Logins = [.. ListCredentialIds(target)],
        Settings = GetSettings(target),
        NetworkSegment = target.NetworkSegment,
    };

    private string? DescribeChange(PlannedWorkerTarget planned, T? current, TargetEnvironment environment)
    {
        if (current is null)
            return "was removed";
        if (current.Environment != environment)
            return $"now belongs to {current.Environment.ToWireName()}";

        // Requirements decide whether new labels matter.
        var repinned = Pin(current) with { Labels = planned.Labels };
        return repinned.ToStepTarget().Digest == planned.ToStepTarget().Digest ? null : "has other settings";
    }
}
