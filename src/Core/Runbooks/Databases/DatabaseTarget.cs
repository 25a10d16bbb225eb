using Cavra.Actors.Databases;
using Cavra.Actors.Runbooks.Hosts;
using Cavra.Actors.Runbooks.StepConnectors.Sql;
using Cavra.Actors.Runbooks.Targets;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Databases;

/// <summary>The database that receives a step's SQL. It has no locks in Cavra, because its server locks the rows.</summary>
internal sealed class DatabaseTarget(PlannedStep step, PlannedDatabase database) : StepTarget
{
    private const string RuleId = TargetChange.RulePrefix + "database-changed";

    public override ImmutableArray<PlannedHost> SshDestinations => [database.ToHost()];

    public override IEnumerable<Destination> Destinations =>
        [new($"database {database.Name}", Destination.FindSegment(database.Jump) ?? database.NetworkSegment, IsIdentified)];

    internal override IEnumerable<string> Logins => [SqlExplainScript.SelectLogin(step.Command, database).User];

    /// <summary>A CA alone can also have signed the certificate of another site's server, so the name must be verified too.</summary>
    private bool IsIdentified => database.Jump is not null || SqlUrlOptions.Parse(database.Url, database.IsPostgres, out _)?.Tls switch
    {
        TlsMode.VerifyFull => true,
        TlsMode.VerifyCa => false,
        _ => database.CertificateAuthority is not null,
    };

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
