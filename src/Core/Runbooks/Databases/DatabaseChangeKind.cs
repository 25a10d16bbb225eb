using System.Collections.Frozen;
using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.CommandAnalysis.Spelling;
using Cavra.Actors.CommandAnalysis.Sql;
using Cavra.Actors.Databases;
using Cavra.Actors.Operations;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.ReversibleChanges;
using Cavra.Actors.Runbooks.StepConnectors.Sql;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Runbooks.Databases;

/// <summary>Plans changes to rows. The preview runs the step's own SQL as the write user, and rolls it back.</summary>
internal sealed class DatabaseChangeKind : ChangeKind
{
    private static readonly StepCommand CheckCommand = new() { Argv = [SqlScript.PrecheckCommand] };

    private static readonly FrozenSet<string> Verbs = WordSet.FromText("""
        ALTER ANALYSE ANALYZE BEGIN CALL CHECK CHECKPOINT CLUSTER COMMENT COPY CREATE DELETE DO DROP EXPLAIN FLUSH GRANT INSERT KILL LOCK MERGE NOTIFY
        OPTIMIZE PURGE REASSIGN REFRESH REINDEX RENAME REPAIR REPLACE RESET REVOKE SELECT SET START STOP TRUNCATE UPDATE VACUUM WITH
        CHANGE CHECKSUM PREPARE SAVEPOINT SHOW USE
        """);

    public override string ObjectsName => "rows";

    public override string PreviewCapability => "row-previews";

    public override string PreviewDescription => "auto (old and new values of each row)";

    public override string PreviewStepDescription => "this step runs the change and rolls it back; it locks rows briefly and fires triggers";

    /// <summary>Returns why a step cannot have an automatic preview or rollback in its database, or null.</summary>
    public static string? FindProblem(PlannedStep step, PlannedDatabase database)
    {
        if (!database.AllowPreviews || database.Writer is null)
            return $"The database {database.Name} does not allow automatic previews and rollbacks. They need a write credential, and an admin "
                + $"must enable them with `cavra db edit {database.Name} --allow-previews`.";
        if (step.Undo is not null || IsRowChange(step.Command, database.IsPostgres))
            return null;
        return database.IsPostgres
            ? "Automatic previews and rollbacks work only for INSERT, UPDATE, DELETE or MERGE, with a value for each parameter. "
                + "The step can also have queries that call only known functions, and settings such as lock_timeout."
            : $"For an automatic preview or rollback on MySQL and MariaDB, {MySqlRowScript.SupportedClause}.";
    }

    /// <summary>Returns whether the statements, apart from settings and queries, seem to change rows. The server confirms it later.</summary>
    public static bool IsRowChange(StepCommand command, bool isPostgres = true)
    {
        if (!isPostgres)
            return MySqlRowScript.IsRowChange(command);
        var statements = SqlScript.Parse(command, isPostgres: true, out _);
        return statements.Any(ChangesRows) && statements.All(statement => ChangesRows(statement) || SqlRowScript.IsSettingOrQuery(statement.Text));
    }

    public override bool AppliesTo(RunbookStep step) => DatabaseStepFields.HasSql(step);

    public override bool AppliesTo(PlannedStep step) => step is { Connector: PlannedDatabase.ConnectorName } or { Database: not null };

    public override string? FindPreviewProblem(RunbookStep step) =>
        step.Wave is null ? null : "A database step in a rolling update cannot have `preview: auto`.";

    public override string? FindRollbackProblem(RunbookStep step) => null;

    public override bool PreviewsWithOutputs => true;

    public override AdHocCommand ArrangeCommands(AdHocCommand request, CommandScope scope) =>
        request.ShouldShowDiff && scope.Supports(FormatFeature.JoinedRowChanges) ? RowChangeJoiner.Join(request, scope.Databases) : request;

    public override Runbook AddDefaults(PlanningContext context)
    {
        var completed = new SqlStepDefaults(context.Request, context.Inputs).Apply();
        return RowChangeDefaults.Apply(context.Request with { Runbook = completed }, context.Inputs);
    }

    public override RunbookStep AddInputTypes(RunbookStep step, PlanningContext context) =>
        new SqlInputTypePlanner(context.Request, context.Inputs).AddInputTypes(step);

    public override PlannedStep Bind(PlannedStep planned, RunbookStep step, PlanningContext context) =>
        new DatabaseStepPlanner(context.Request, context.Inputs).AddDatabase(planned, step, context.DatabaseProblems);

    /// <summary>An undo that nobody asked for never blocks a command that could also have been submitted without one.</summary>
    public override PlannedStep PlanChange(PlannedStep planned, RunbookStep step, PlanningContext context)
    {
        var request = context.Request;
        if (step.Rollback is not { IsAutomatic: true, IsOptional: true } || planned.Database is not { } database)
            return planned;
        if (!RowChangeDefaults.CanRunUnsaved(request))
            return planned;
        var isOnlyOffered = !database.IsPostgres && step.Rollback.IsDefault;
        return planned with
        {
            Database = database with { IsUndoOptional = true },
            Rollback = isOnlyOffered && planned.Rollback is { } rollback ? rollback with { IsOnlyOffered = true } : planned.Rollback,
        };
    }

    public override string? AdviseOnMissingRollback(PlannedStep step, PlanningRequest request) => step.Database switch
    {
        { AllowPreviews: false } database when IsRowChange(step.Command, database.IsPostgres) =>
            $"For automatic rollbacks, an admin can run `cavra db edit {database.Name} --allow-previews`.",
        { IsPostgres: false } when MySqlRowScript.IsRowChange(step.Command) => AutomaticRollbackAdvice,
        not null when IsMistyped(step) => "If you meant a query, check the SQL for typos and invisible characters.",
        _ => null,
    };

    public override string? ExplainMissingUndo(PlannedStep step) => step.Database switch
    {
        null or { IsPostgres: true } => null,
        _ when !MySqlRowScript.AppearsToChangeRows(step.Command) => null,
        _ when !MySqlRowScript.IsRowChange(step.Command) => MySqlRowScript.SupportedClause,
        { AllowPreviews: false, Name: var name } => $"an admin has not allowed previews (`cavra db edit {name} --allow-previews`)",
        _ => null,
    };

    public override bool? AppearsToChange(RunbookStep step) => IsRowChange(SqlParameterBinder.Bind(step.Command.Argv[0], _ => [""]));

    public override bool IsMistyped(PlannedStep step)
    {
        var sql = step.Command.Argv[0].TrimStart();
        return sql is not ['-' or '/' or '#' or '(', ..] && !Verbs.Contains(string.Concat(sql.TakeWhile(char.IsLetter)).ToUpperInvariant());
    }

    public override string? FindIrreversibleAction(AnalyzedCommand command) => null;

    public override IEnumerable<string> FindEditedObjects(AnalyzedCommand command) => [];

    /// <summary>Only <c>preview: auto</c> executes SQL before its approval, so an inspection just checks it.</summary>
    public override PlannedStep? PlanInspection(PlannedStep step, InspectionScope scope)
    {
        if (SqlScript.IsCheck(step.Command) || !scope.CanRead(CheckCommand))
            return null;
        var keepsSchema = scope.EarlierChanges.All(earlier => earlier.Database is { IsPostgres: true } && IsRowChange(earlier.Command));
        return step with { Inspection = new() { Command = CheckCommand, IsBinding = keepsSchema } };
    }

    public override RunbookStep? CreateCheckStep(ImmutableArray<RunbookStep> commands, SessionPlan plan)
    {
        // A command for another target could create what the SQL needs.
        if (commands.Select(step => step.Database).Distinct(StringComparer.Ordinal).ToList() is not [{ } database])
            return null;
        // A grant is approved only once, but the check would slow down every read that it covers.
        if (plan.GrantScope is not null)
            return null;
        // One invalid query must not stop a batch of reads.
        if (plan.Steps.Length > 1 && plan.Steps.All(step => step.IsProvenReadOnly))
            return null;
        if (plan.ListApprovedSteps().All(step => step.Preview is not null || SqlScript.IsCheck(step.Command)))
            return null;
        return new()
        {
            Name = "Check syntax and privileges",
            StepId = SqlScript.PrecheckStepId,
            Connector = PlannedDatabase.ConnectorName,
            Database = database,
            Command = CheckCommand,
            Timeout = DatabaseStepFields.DefaultTimeout,
        };
    }

    public override RunbookStep RestrictToPreview(RunbookStep step) => step with { Targets = [] };

    public override Reversal GetReversal(PlannedStep step) => Reversal.Exact;

    public override bool IsUndoOptional(PlannedStep step) => step.Database?.IsUndoOptional == true;

    /// <summary>Rows that are inserted from a query may be an archive.</summary>
    public override bool MayHoldOnlyCopy(PlannedStep step)
    {
        var words = SqlTokenizer.Tokenize(step.Command.Argv[0], SqlScript.GetDialect(step.Database?.IsPostgres != false)).Items
            .Where(token => token.Kind == SqlTokenKind.Word).Select(token => token.Text).ToHashSet(StringComparer.Ordinal);
        var inserts = words.Contains("insert") || step.Command.Argv[0].StartsWith("replace", StringComparison.OrdinalIgnoreCase);
        return inserts && words.Overlaps(["select", "table", "using"]);
    }

    public override bool IsMaintenance(PlannedStep step) =>
        SqlScript.Parse(step.Command, step.Database?.IsPostgres != false, out _) is { IsEmpty: false } statements
        && statements.All(statement => SqlStatementAnalyzer.KeepsAllRows(statement.Text));

    public override string? GetUndoScope(PlannedStep step) => step.Database?.Name;

    public override IEnumerable<string> ListPlaces(PlannedStep step) => step.Database is { } database ? [$"database {database.Name}"] : [];

    public override IEnumerable<string> ListWrittenPlaces(PlannedStep step) => ListPlaces(step);

    public override bool IsLiveOnceRestored => true;

    /// <summary>The inventory does not say on which host a database has its configuration.</summary>
    public override bool MayBeConfiguredBy(PlannedStep change) => change.HostNames.Any();

    public override bool IsTransactional => true;

    public override bool HasParameters => true;

    public override bool HasSelfInverseCommands => true;

    /// <summary>A database step cannot declare credentials of its own.</summary>
    public override IEnumerable<string?> ListLogins(PlannedStep step) => step.Credentials.Select(credential => credential.Id);

    public override RunbookStep AddUndoTarget(RunbookStep undo, UndoPart part) => undo with
    {
        Connector = PlannedDatabase.ConnectorName,
        Database = part.Steps[0].Database?.Name,
        // The connector takes its text as one argument.
        Command = new() { Argv = [string.Join(' ', undo.Command.Argv)] },
    };

    public override RunbookStep AddRollbackTarget(RunbookStep undo, PlannedStep step) => undo with { Database = step.Database?.Name, Network = [] };

    public override Refusal? CheckUndoTarget(PlannedStep original, PlannedStep undo)
    {
        if (original.Database is not { } saved || undo.Database is not { } current)
            return null;
        if (saved.Name != current.Name || FormatAddress(saved) == FormatAddress(current))
            return null;
        return Refusal.Create(ApiError.DatabaseInvalid,
            $"The address of the database {saved.Name} has changed from {FormatAddress(saved)} to {FormatAddress(current)}. "
            + "To undo the run, change it back.");
    }

    private static string FormatAddress(PlannedDatabase database)
    {
        var address = database.Endpoint + new Uri(database.Url).AbsolutePath;
        return database.Jump is { } jump ? $"{address} via {jump.Address}:{jump.Port}" : address;
    }

    private static bool ChangesRows(SqlStatement statement)
    {
        var tokens = SqlTokenizer.Tokenize(statement.Text, SqlDialect.Postgres).Items;
        var startsWrite = IsWrite(tokens[0])
            || (tokens[0].Matches("with") && tokens.Zip(tokens.Skip(1)).Any(pair => pair.First.Text is "(" or ")" && IsWrite(pair.Second)));
        return startsWrite && tokens.Count(token => token is { Kind: SqlTokenKind.Value, Text: ['$', ..] }) == statement.Values.Length;

        static bool IsWrite(SqlToken token) => token is { Kind: SqlTokenKind.Word, Text: "insert" or "update" or "delete" or "merge" };
    }
}
