using Cavra.Actors.Databases;
using Cavra.Actors.Runbooks.Databases.Dumps;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Reading;
using Cavra.Actors.Runbooks.Schema;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Databases;

/// <summary>Defines and validates the step fields <c>sql</c>, <c>database</c> and <c>max_rows</c>.</summary>
internal static class DatabaseStepFields
{
    public const string SqlField = "sql";

    public const string DatabaseField = "database";

    public const string MaxRowsField = "max_rows";

    private const int MaxLength = AdHocCommand.MaxSqlLength;

    public static readonly TimeSpan DefaultTimeout = TimeSpan.FromSeconds(30);

    // Canonical JSON stores the text as the step's command.
    public static readonly StepField Sql = new(
        SqlField,
        new TextShape("The SQL to run in the step's database, instead of 'command'. Inputs become parameters.", MaxLength, Multiline: true),
        ReadSqlStep,
        (_, _) => { });

    public static readonly StepField Database = StepField.CreateStringField(
        DatabaseField,
        new TextShape("The database of the inventory that receives 'sql', or that the step's pg_dump or mysqldump reads.", 200),
        s => s.Database,
        (s, v) => s.Database = v) with
    {
        IsShared = true,
        EffectDescription = "the database",
        GetDisplayValues = s => StepFieldSchemas.ToArrayOrEmpty(s.Database?.Name),
        GetDigestValues = FormatForDigest,
        IsInDigest = true,
    };

    public static readonly StepField MaxRows = new(
        MaxRowsField,
        new IntegerShape("The number of rows that 'sql' can change. If it changes more, nothing is committed.", 0, int.MaxValue),
        (s, read) => s.MaxRows = read.GetInt32(MaxRowsField),
        (json, s) => json.WriteInteger(MaxRowsField, s.MaxRows))
    {
        GetDisplayValues = s => StepFieldSchemas.ToArrayOrEmpty(s.Database?.MaxRows?.ToString(CultureInfo.InvariantCulture)),
    };

    public static readonly SubstituteField Substitute = new(
        SqlField,
        "command",
        ExclusiveFields: [MaxRowsField],
        SharedFields:
        [
            "name", "description", "id", "when", DatabaseField, "timeout", "blast_radius", "critical", "destructive", "idempotent", "irreversible",
            "confidence_score", "auto_approve_threshold", "requires_rollback", "rollback", "preview", "retry", "expect", "outputs", "on_failure",
            "approval", "targets", "action_budget", "always", StepLoop.Field, ImportOpenPoints.Field,
        ],
        "The address and the credentials come from the inventory.");

    public static FieldShape RollbackSql =>
        new(SqlField, new TextShape("The SQL that rolls back a database step. Use instead of 'command'.", MaxLength, Multiline: true));

    public static SubstituteField RollbackSubstitute =>
        new(SqlField, "command", ExclusiveFields: [], SharedFields: ["timeout", "conditions"], "The rollback uses the step's database.");

    /// <summary>Removes the runbook's database from a step without SQL.</summary>
    public static void RemoveInapplicableDefaults(RunbookStep step, RawMapReader reader)
    {
        if (!HasSql(step))
            step.Database = reader.GetString(DatabaseField);
        if (DumpStepFields.IsDump(step))
            DumpStepFields.RemoveInapplicableDefaults(step, reader);
    }

    public static bool HasSql(RunbookStep step) => StepConnectorRegistry.FindByName(step.Connector) is { RequiresDatabase: true };

    public static bool HasSql(PlannedStep step) => StepConnectorRegistry.FindForStep(step) is { RequiresDatabase: true };

    public static IEnumerable<(string Field, string Message)> ValidateStep(RunbookStep step) =>
        DumpStepFields.IsDump(step) ? DumpStepFields.ValidateStep(step) : [];

    /// <summary>Returns what approvers must know about how the SQL runs.</summary>
    public static IEnumerable<NamedValue> ListNotices(PlannedStep step)
    {
        if (step is { Database.IsDump: true, Copy: null })
            yield return new("dump", "the file stays on the worker, unmasked, and the run's later steps can read it");
        if (step.Database is { CanCommitBatches: true })
            yield return new("batches", "the SQL can commit part of its work before it ends");
        if (step is not { Database: { OwnerRole: { } owner, CanWrite: true } database, CapturesRows: false })
            yield break;

        var statements = SqlScript.Parse(step.Command, database.GetEngine(), out _);
        var selectRole = database.GetEngine().Statements.CreateRoleSelector(database, statements);
        if (statements.Any(statement => selectRole(statement) is not null))
            yield return new("owner", $"statements that can create objects run as the role {owner}");
    }

    private static void ReadSqlStep(RunbookStep step, RawMapReader reader)
    {
        if (!reader.HasField(SqlField))
            return;
        step.Connector = PlannedDatabase.ConnectorName;
        step.Timeout = reader.GetDuration("timeout") ?? DefaultTimeout;
        // These runbook-level defaults apply only to commands.
        step.Hosts = [];
        step.Credentials = [];
        step.Network = [];
        step.Folder = null;
    }

    private static ImmutableArray<string> FormatForDigest(PlannedStep step) => step.Database is not { } database ? [] :
    [
        database.Name, database.Url, database.CertificateAuthority ?? "", database.Reader.User, database.Reader.Credential,
        database.Writer?.User ?? "", database.Writer?.Credential ?? "", database.CanWrite ? "write" : "read",
        database.AutoApproveReads ? "automatic-reads" : "", database.AllowPreviews ? "previews" : "", string.Join('\n', database.Groups),
        string.Create(CultureInfo.InvariantCulture, $"{database.MaxResultRows}/{database.MaxRows}"),
        .. database.Labels.SelectMany(label => new[] { label.Key, label.Value }),
        .. database.Secrets is { } secrets ? [string.Join(' ', ["secrets", secrets.Digest, .. secrets.Names])] : Array.Empty<string>(),
        .. database.HasRewrittenQuotes ? ["rewritten-quotes"] : Array.Empty<string>(),
        .. database.OwnerRole is { } owner ? ["owner " + owner] : Array.Empty<string>(),
        .. database.CanCommitBatches ? ["batches"] : Array.Empty<string>(),
    ];
}
