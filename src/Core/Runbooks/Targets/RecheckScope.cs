using Cavra.Actors.Registries;
using Cavra.Actors.Sessions;
using Cavra.Actors.Targets;

namespace Cavra.Actors.Runbooks.Targets;

/// <summary>The current state against which a step's target is checked before the step or its rollback runs.</summary>
/// <param name="GetPendingHosts">Returns the step's hosts on which the command has yet to run.</param>
internal sealed record RecheckScope(TargetInventory Inventory, TargetEnvironment Environment, Func<ImmutableArray<string>> GetPendingHosts)
{
    /// <summary>Describes why a step can no longer use its copy of a target, or returns null.</summary>
    /// <param name="subject">The target's name in messages.</param>
    public string? DescribeChange<T>(string subject, TargetSchema<T> schema, string name, object planned)
        where T : class, IInventoryTarget, IRegistryItem<T>
    {
        var current = Inventory.Get<T>().GetValueOrDefault(name);
        if (schema.DescribeUnavailability(current, Environment) is { } reason)
            return $"{subject} {reason}";
        return schema.DescribeEdit(planned, current!) is { } edit ? $"{subject}'s {edit}" : null;
    }
}

/// <summary>A change to the inventory that stops a step.</summary>
internal sealed record TargetChange(string RuleId, string Description)
{
    public const string RulePrefix = "inventory.";
}

/// <param name="Subject">The target's name in messages.</param>
/// <param name="Step">The step with the target's current labels.</param>
internal sealed record RelabeledTarget(string Subject, PlannedStep Step);
