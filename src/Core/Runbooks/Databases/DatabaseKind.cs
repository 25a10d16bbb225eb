using Cavra.Actors.Databases;
using Cavra.Actors.Runbooks.Hosts;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Planning;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Runbooks.StepConnectors.Sql;
using Cavra.Actors.Runbooks.Targets;
using Cavra.Actors.Sessions;
using Cavra.Actors.Targets;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Runbooks.Databases;

/// <summary>Databases, which receive a step's SQL. Start here to see how Cavra plans a step on one.</summary>
internal sealed class DatabaseKind : ITargetKind
{
    private const string RuleId = TargetChange.RulePrefix + "database-changed";

    public string Name => TargetKindNames.Database;

    public ImmutableArray<object> Rules { get; } =
        [new SqlPlanningRules(), new RowPreviews(), new SqlPreviewPlanner(), new RowUndoRules(), new RowUndoRisks()];

    public bool AppliesTo(RunbookStep step) => DatabaseStepFields.HasSql(step);

    public bool AppliesTo(PlannedStep step) => SqlStepRules.IsSql(step);

    public PlannedStep Bind(PlannedStep planned, RunbookStep step, PlanningContext context)
    {
        var problems = context.GetProblems(ApiError.DatabaseInvalid, Name);
        return new DatabaseStepPlanner(context.Request, context.Inputs).AddDatabase(planned, step, problems);
    }

    /// <summary>A database has no locks in Cavra, because its server locks the rows.</summary>
    public TargetAccess DescribeAccess(PlannedStep step)
    {
        PlannedDatabase[] databases = step.Database is null ? [] : [step.Database];
        return new()
        {
            // A database step cannot declare credentials of its own.
            Logins = step.Credentials.Where(use => use.SealedValue is null).Select(use => use.Id),
            Users = databases.Select(database => SqlExplainScript.SelectLogin(step.Command, database).User),
            Destinations = databases.Select(ToDestination),
            SshHosts = databases.Select(database => database.ToHost()),
            // A dump has another connector, but reaches its database in the same way.
            Capabilities = step.Database is { IsDump: true }
                ? StepConnectorRegistry.FindByName(PlannedDatabase.ConnectorName)!.GetRequiredCapabilities(step)
                : [],
        };
    }

    public TargetFacts? DescribeToPolicy(PlannedStep step)
    {
        if (step.Database is not { } database)
            return null;
        return new(Name, database.ToStepTarget(), [("writes", database.CanWrite), ("preview", step.IsDryRun)]);
    }

    public TargetChange? FindChange(PlannedStep step, RecheckScope scope)
    {
        if (step.Database is not { } database)
            return null;
        var subject = FormatSubject(database);
        if (scope.DescribeChange(subject, DatabaseFieldDefinitions.Schema, database.Name, database) is { } change)
            return new(RuleId, change);
        if (database.Jump is { } jump && HostRechecker.DescribeRouteChange(new(jump), scope) is { } routeChange)
            return new(RuleId, $"{subject} has a different route, because {routeChange}");
        return null;
    }

    public RelabeledTarget? FindNewLabels(PlannedStep step, TargetInventory inventory)
    {
        if (step.Database is not { } database)
            return null;
        if (!inventory.Get<InventoryDatabase>().TryGetValue(database.Name, out var current) || current.Labels.SequenceEqual(database.Labels))
            return null;
        return new(FormatSubject(database), step with { Database = database with { Labels = current.Labels } });
    }

    public RunbookStep AddRollbackTarget(RunbookStep undo, PlannedStep step) => undo with { Database = step.Database?.Name, Network = [] };

    public IEnumerable<string> ListCredentialIds(IInventoryTarget target) =>
        DatabaseFieldDefinitions.Schema.ListCredentialIds((InventoryDatabase)target);

    private static string FormatSubject(PlannedDatabase database) => $"the database {database.Name}";

    private static Destination ToDestination(PlannedDatabase database) =>
        new(database.ToStepTarget().DisplayName, Destination.FindSegment(database.Jump) ?? database.NetworkSegment, IsIdentified(database));

    /// <summary>A CA alone can also have signed the certificate of another site's server, so the name must be verified too.</summary>
    private static bool IsIdentified(PlannedDatabase database)
    {
        if (database.Jump is not null)
            return true;
        return SqlUrlOptions.Parse(database.Url, database.GetEngine(), out _)?.Tls switch
        {
            TlsMode.VerifyFull => true,
            TlsMode.VerifyCa => false,
            _ => database.CertificateAuthority is not null,
        };
    }
}
