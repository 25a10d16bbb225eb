using Cavra.Actors.Registries;
using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.Runbooks.Hosts;
using Cavra.Actors.Runbooks.Kubernetes;
using Cavra.Actors.Sessions;
using Cavra.Actors.Targets;

namespace Cavra.Actors.Runbooks.Targets;

/// <summary>
/// A planned step's target: hosts, a Kubernetes cluster, a database, or nothing in the inventory. Plans store each kind in a field of its
/// own, and this view lets locks and rechecks treat them alike.
/// </summary>
public abstract class StepTarget
{
    /// <summary>Whether the plan has a copy of inventory entries, which can become outdated.</summary>
    public virtual bool IsInInventory => true;

    /// <summary>The hosts that the step's SSH connections lead to.</summary>
    public virtual ImmutableArray<PlannedHost> SshDestinations => [];

    /// <summary>The hosts, cluster or database that the step's worker must connect to.</summary>
    public virtual IEnumerable<Destination> Destinations => [];

    /// <summary>The users that the step logs in as.</summary>
    internal virtual IEnumerable<string> Logins => [];

    /// <summary>The locks that cover everything that the step can change on the target.</summary>
    internal virtual IEnumerable<string> LockNames => [];

    public static StepTarget ForStep(PlannedStep step) => step switch
    {
        { Cluster: { } cluster } => new ClusterTarget(step, cluster),
        { Database: { } database } => new DatabaseTarget(step, database),
        { Hosts.IsDefaultOrEmpty: false } => new HostTarget(step),
        _ => NoTarget.Instance,
    };

    /// <summary>Returns the first change to the inventory that stops the step, or null.</summary>
    internal virtual TargetChange? FindChange(RecheckScope scope) => HostTarget.FindUnavailableHost(scope.RoundHosts, scope);

    /// <summary>Returns null if the labels in the plan are current. Hosts' labels are recorded with the run instead.</summary>
    internal virtual RelabeledTarget? FindNewLabels(CurrentInventory inventory) => null;

    /// <param name="subject">The target's name in messages.</param>
    private protected static string? DescribeChange<T>(string subject, TargetKind<T> kind, object planned, T? current, RecheckScope scope)
        where T : class, IInventoryTarget, IRegistryItem<T>
    {
        if (kind.DescribeUnavailability(current, scope.Environment) is { } reason)
            return $"{subject} {reason}";
        return kind.DescribeEdit(planned, current!) is { } edit ? $"{subject}'s {edit}" : null;
    }

    private sealed class NoTarget : StepTarget
    {
        public static readonly NoTarget Instance = new();

        public override bool IsInInventory => false;
    }
}

/// <summary>The current state against which a step's target is checked before the step or its rollback runs.</summary>
/// <param name="RoundHosts">The hosts of a rolling update that the step can act for from elsewhere, such as on their load balancer.</param>
/// <param name="GetPendingHosts">Returns the step's hosts on which the command has yet to run.</param>
internal sealed record RecheckScope(
    CurrentInventory Inventory, TargetEnvironment Environment, ImmutableArray<string> RoundHosts, Func<ImmutableArray<string>> GetPendingHosts);

/// <summary>A change to the inventory that stops a step.</summary>
internal sealed record TargetChange(string RuleId, string Description)
{
    public const string RulePrefix = "inventory.";
}

/// <param name="Subject">The target's name in messages.</param>
/// <param name="Step">The step with the target's current labels.</param>
internal sealed record RelabeledTarget(string Subject, PlannedStep Step);
