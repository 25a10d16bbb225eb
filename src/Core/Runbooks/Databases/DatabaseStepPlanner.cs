using Cavra.Actors.CommandAnalysis.Sql;
using Cavra.Actors.Databases;
using Cavra.Actors.Hosts;
using Cavra.Actors.Runbooks.Databases.Dumps;
using Cavra.Actors.Runbooks.Databases.Engines;
using Cavra.Actors.Runbooks.Databases.Imports;
using Cavra.Actors.Runbooks.Hosts;
using Cavra.Actors.Runbooks.Inputs;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Planning;
using Cavra.Actors.Runbooks.Targets;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Runbooks.Databases;

/// <summary>Pins a step's database in the plan, and gives the step either the read or the write credential.</summary>
internal sealed class DatabaseStepPlanner(PlanningRequest request, IReadOnlyDictionary<string, string> inputs)
{
    private const int MaxListedDatabases = 10;

    private readonly TargetEnvironment _environment = request.Environment;
    private readonly IReadOnlyDictionary<string, InventoryDatabase> _databases = request.Inventory.Get<InventoryDatabase>();
    private readonly IReadOnlyDictionary<string, InventoryHost> _hosts = request.Inventory.Get<InventoryHost>();

    public PlannedStep AddDatabase(PlannedStep planned, RunbookStep step, TargetProblems problems)
    {
        if (planned.Omitted is not null)
            return planned;
        var problem = step.Credentials.Select(ValidateCredential).FirstOrDefault(found => found is not null);
        RefusalCause? cause = null;
        if (step.Database is { } name && Resolve(InputSubstitution.SubstituteInputs(name, inputs), ref problem, out cause) is { } database)
        {
            database = DumpStepFields.IsDump(step) ? database with { IsDump = true } : DescribeSql(planned, step, database);
            problem ??= database.IsDump ? ValidateDump(planned, database) : ValidateSql(planned, database);
            planned = planned with { Database = database, Credentials = ListCredentials(planned, database) };
        }

        if (problem is not null)
            problems.Set(planned.Number, problem, cause);
        return planned;
    }

    private static PlannedDatabase DescribeSql(PlannedStep planned, RunbookStep step, PlannedDatabase database)
    {
        database = database with { CanWrite = NeedsWriter(planned, step, database.GetEngine()), MaxRows = step.MaxRows };
        database = database with { Secrets = step.SqlSecrets, HasRewrittenQuotes = step.HasRewrittenQuotes };
        return database with { CanCommitBatches = CanCommitBatches(planned with { Database = database }) };
    }

    private static string? ValidateDump(PlannedStep planned, PlannedDatabase database) =>
        DumpCommand.Parse(planned.Command.Argv, out var problem)?.FindProblem(database, isDownload: planned.Copy is not null) ?? problem;

    private static string? ValidateSql(PlannedStep planned, PlannedDatabase database) => ValidateExport(planned, database)
        ?? SqlSecretReferences.FindProblem(planned, database)
        ?? ValidateStep(planned, database)
        ?? ValidateQuotes(planned, database)
        ?? SqlImportValidator.FindProblem(planned, database);

    /// <summary>A query that calls an unknown function stays a read, unless its author treats it as a change.</summary>
    private static bool NeedsWriter(PlannedStep planned, RunbookStep step, SqlEngine engine)
    {
        if (planned is not { Undo: null, RollbackOf: null })
            return true;
        var statements = SqlScript.Parse(planned.Command, engine, out _);
        if (step is { Rollback: null, Irreversible: false, Destructive: false })
        {
            return !SqlExplainScript.ExplainsChanges(planned.Command, engine)
                && !statements.All(statement => SqlScript.LooksLikeQuery(statement, engine));
        }

        var rollback = planned.Rollback is { Automatic: false } written ? SqlScript.Parse(written.Command, engine, out _) : [];
        return !statements.Concat(rollback).All(statement => ReadOnlySqlParser.IsReadOnly(statement.Text, engine.Dialect));
    }

    private static bool CanCommitBatches(PlannedStep step) =>
        step is { Database: { CanWrite: true, MaxRows: null } database, CapturesRows: false }
        && database.GetEngine().Statements.MayCommit(SqlScript.SplitText(step.Command.Argv[0], database.GetEngine()));

    private static string? ValidateExport(PlannedStep planned, PlannedDatabase database)
    {
        if (planned.Copy?.Export is not { } statement)
            return null;
        if (database.CanWrite && !SqlScript.Parse(planned.Command, database.GetEngine(), out _).IsEmpty)
            return "An export must be a query that changes nothing, after at most some settings such as search_path.";
        return database.GetEngine().Scripts.ValidateExport(SqlExport.Parse(statement)!);
    }

    private static string? ValidateStep(PlannedStep planned, PlannedDatabase database)
    {
        if (SqlScript.IsCheck(planned.Command))
            return planned is { Rollback: null, Preview: null } ? null : "A connection check cannot have a rollback or a preview.";
        if ((planned with { Database = database }).CapturesRows)
            return RowChangeDetector.FindProblem(planned, database) ?? ValidateRollback(planned, database);
        var statements = SqlScript.Parse(planned.Command, database.GetEngine(), out var problem);
        problem ??= ValidateRollback(planned, database);
        if (database is { CanWrite: true, Writer: null })
            problem ??= $"The SQL is not a query, and the database {database.Name} has no write credential. "
                + $"An admin can add one with `cavra db edit {database.Name} --write-password-file FILE`.";
        if (database is { CanWrite: true, MaxRows: not null } && !statements.All(s => SqlScript.HasRowCount(s, database.GetEngine())))
            problem ??= "max_rows works only with statements that start with INSERT, UPDATE, DELETE, MERGE or REPLACE, and on MariaDB without RETURNING.";
        return problem;
    }

    /// <summary>Refuses escaped quotes that planning has not replaced.</summary>
    private static string? ValidateQuotes(PlannedStep planned, PlannedDatabase database)
    {
        if (planned.Undo is not null)
            return null;

        StepCommand[] commands = planned.Rollback is { Automatic: false } rollback ? [planned.Command, rollback.Command] : [planned.Command];
        return commands.Select(command => SqlScript.FindUnclearEnd(command.Argv[0], database.GetEngine()))
            .FirstOrDefault(found => found is not null);
    }

    private static string? ValidateRollback(PlannedStep planned, PlannedDatabase database) =>
        planned.Rollback is { Automatic: false } rollback && SqlScript.Parse(rollback.Command, database.GetEngine(), out var problem).IsEmpty
            ? problem
            : null;

    private static ImmutableArray<CredentialUse> ListCredentials(PlannedStep planned, PlannedDatabase database)
    {
        DatabaseLogin?[] logins = SqlScript.IsCheck(planned.Command) ? [database.Reader, database.Writer]
            : [SqlExplainScript.SelectLogin(planned.Command, database)];
        var ids = logins.OfType<DatabaseLogin>().Select(login => login.Credential)
            .Union((database.Jump?.ConnectionChain ?? []).Where(host => !host.Certificate).Select(host => host.KeyCredential));
        var secretInputs = planned.Credentials.Where(use => use.SealedValue is not null);
        return [.. ids.Select(id => new CredentialUse(id, null, (int)StepCredential.MaxTtl.TotalSeconds)), .. secretInputs];
    }

    /// <summary>A step that received the credential itself could print rows where everyone sees them.</summary>
    private string? ValidateCredential(StepCredential credential) => _databases.Values
        .Where(d => d.Environment == _environment && (d.ReadCredential == credential.Id || d.WriteCredential == credential.Id))
        .Select(d => $"The credential {credential.Id} belongs to the database {d.Name} and is never passed to commands. "
            + $"Use `database: {d.Name}` with `sql` or a dump, or give the step a credential of its own.")
        .FirstOrDefault();

    private PlannedDatabase? Resolve(string name, ref string? problem, out RefusalCause? cause)
    {
        cause = null;
        var database = _databases.GetValueOrDefault(name);
        if (database is null || database.Environment != _environment)
        {
            cause = database is null
                ? new(CauseKinds.UnknownTarget) { Names = [HostSelector.SanitizeForMessage(name)] }
                : RefusalCause.ForWrongEnvironment(name, database.Environment);
            problem = database is null
                ? $"The database '{HostSelector.SanitizeForMessage(name)}' is not in the inventory. {ListDatabases()}"
                : $"The database {name} belongs to {database.Environment.ToWireName()}, but this run is in {_environment.ToWireName()}.";
            return null;
        }

        problem ??= JumpHostValidator.ValidateChain(database, _hosts);
        return new PlannedDatabase
        {
            Name = name,
            Url = database.Url,
            CertificateAuthority = database.CertificateAuthority,
            Jump = problem is null && database.JumpHost is { } jump
                ? new StepHostResolver(_hosts, _environment).ToPlannedHost(_hosts[jump], ref problem)
                : null,
            Reader = new(database.ReadUser, database.ReadCredential!),
            Writer = database.WriteCredential is { } id ? new(database.WriteUser, id) : null,
            OwnerRole = database.OwnerRole,
            Groups = database.Groups,
            Labels = database.Labels,
            NetworkSegment = database.NetworkSegment,
            AutoApproveReads = database.AutoApproveReads,
            AllowPreviews = database.AllowPreviews,
            MaxResultRows = database.MaxResultRows,
        };
    }

    private string ListDatabases()
    {
        var names = _databases.Values.Where(d => d.Environment == _environment).Select(d => d.Name).Order(StringComparer.Ordinal).ToList();
        return names.Count == 0
            ? "An admin can add it with `cavra db add`."
            : $"Databases in {_environment.ToWireName()}: {string.Join(", ", names.Take(MaxListedDatabases))}.";
    }
}
