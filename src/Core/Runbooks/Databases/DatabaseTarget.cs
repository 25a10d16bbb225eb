using Cavra.Actors.Databases;
using Cavra.Actors.Runbooks.Hosts;
using Cavra.Actors.Runbooks.Targets;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Databases;

/// <summary>The database that receives a step's SQL. It has no locks in Cavra, because its server locks the rows.</summary>
internal sealed class DatabaseTarget(PlannedStep step, PlannedDatabase database) : StepTarget
{
    private const string RuleId = TargetChange.RulePrefix + "database-changed";

    public override ImmutableArray<PlannedHost> SshDestinations => [database.ToHost()];

    internal override IEnumerable<string> Logins => [SqlExplainScript.SelectLogin(step.Command, database).User];

    private string Subject => $"the database {database.Name}";

    internal override TargetChange? FindChange(RecheckScope scope)
    {
        var current = scope.Inventory.Databases.GetValueOrDefault(database.Name);
        if (DescribeChange(Subject, DatabaseFieldDefinitions.Kind, database, current, scope) is { } change)
            return new(RuleId, change);
        if (database.Jump is { } jump && HostTarget.DescribeRouteChange(new(jump), scope) is { } routeChange)
            return new(RuleId, $"{Subject} has a different route, because {routeChange}");
        return base.FindChange(scope);
    }

    internal override RelabeledTarget? FindNewLabels(CurrentInventory inventory)
    {
        if (!inventory.Databases.TryGetValue(database.Name, out var current) || current.Labels.SequenceEqual(database.Labels))
            return null;
        return new(Subject, step with { Database = database with { Labels = current.Labels } });
    }
}
