using Cavra.Actors.Databases;
using Cavra.Actors.Hosts.Calls;
using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.Runbooks.Databases.Engines;
using Cavra.Actors.Runbooks.Inputs;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.StepConnectors.Ssh;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.StepConnectors.Database;

/// <summary>Sends a step's <c>sql</c> to a database in the inventory. The worker itself is the client.</summary>
public sealed class DatabaseConnector : StepConnector
{
    /// <inheritdoc/>
    public override string Name => PlannedDatabase.ConnectorName;

    /// <inheritdoc/>
    internal override bool RequiresDatabase => true;

    /// <inheritdoc/>
    internal override bool SupportsArtifacts => false;

    /// <inheritdoc/>
    internal override bool HasFileAccess => false;

    /// <inheritdoc/>
    internal override bool AllowsListsInArgument(string argument, Func<string, bool> isList) => true;

    /// <inheritdoc/>
    public override ImmutableArray<string> GetRequiredCapabilities(PlannedStep step) => step.Database?.Jump is null ? [] : [SshConnector.Capability];

    /// <inheritdoc/>
    public override StepCommand SubstituteInputs(StepCommand command, IReadOnlyDictionary<string, string> inputs) =>
        SqlParameterBinder.Bind(command.Argv[0], name => InputSubstitution.SubstituteInputs([InputTemplateParser.FormatTemplate(name)], inputs));

    /// <inheritdoc/>
    public override string? ValidateInputValues(StepCommand template, IReadOnlyDictionary<string, string> inputs) => null;

    /// <inheritdoc/>
    public override StepCommand ToPolicyCommand(StepCommand command) => ToClientCommand(command, SqlEngines.Default, canWrite: false);

    /// <inheritdoc/>
    public override StepCommand ToPolicyCommand(PlannedStep step, StepCommand command) =>
        ToClientCommand(command, step.Database?.GetEngine() ?? SqlEngines.Default, step.Database?.CanWrite ?? false);

    /// <inheritdoc/>
    internal override StepCommand ToDisplayCommand(StepCommand command)
    {
        var values = command.Argv.Skip(1).Select((value, i) => $"\n-- ${i + 1} = '{value.ReplaceLineEndings("\n--   ")}'");
        return new() { Argv = [SqlSecretReferences.HideMarkers(command.Argv[0]) + string.Concat(values)], Shell = true };
    }

    /// <inheritdoc/>
    public override NamedValue? GetDisplayNotice(PlannedStep step) =>
        step.Database?.Secrets is { } secrets ? new("secrets", $"{string.Join(", ", secrets.Names)} (HMAC-SHA256 {secrets.Digest})") : null;

    /// <summary>Leaves the command unchanged, because the plan selects the read user.</summary>
    internal override StepCommand RestrictToReadOnly(StepCommand command) => command;

    /// <inheritdoc/>
    internal override string DescribeFinishedWork(string location) => "the database has finished the statement";

    /// <inheritdoc/>
    public override ConnectorLaunch CreateLaunch(ConnectorCall call) => throw new NotSupportedException("a database step starts no program");

    /// <inheritdoc/>
    internal override IEnumerable<(string Field, string Message)> ValidateStep(RunbookStep step)
    {
        if (step.Database is null)
            yield return ("sql", "A step with `sql` needs a database. Set `database` on the step or on the runbook.");
        if (!step.Credentials.IsEmpty || !step.Network.IsEmpty || !step.Writable.IsEmpty)
            yield return ("sql", "A database step takes its address and credentials from the inventory.");
        if (step.Preview is { IsAuto: false })
            yield return ("preview", "A database step supports only `preview: auto`. To show rows to approvers, add a query before it.");
        if (step.Outputs.Any(output => output is not ({ Column: not null, File: null } or { Pattern: not null, File: null, Json: null })))
            yield return ("outputs", "To get a value that everyone who can view the run may see, name its `column`. For the row count, use pattern: '^(\\d+) row'.");
        if (ValidateSql(step.Command) is { } problem)
            yield return ("sql", problem);
        if (step.Rollback is { IsAutomatic: false, Ask: null } rollback && ValidateSql(rollback.Command) is { } rollbackProblem)
            yield return ("rollback", rollbackProblem);
    }

    // The dialect is known only when a run is planned, which checks the SQL again.
    private static string? ValidateSql(StepCommand command)
    {
        if (command is not { Argv: [var sql], Shell: false })
            return "A database step and its rollback take `sql` instead of `command`.";
        if (sql.Trim() == PlannedDatabase.CheckCommand)
            return null;
        List<(string Title, string Problem)> problems = [];
        foreach (var engine in SqlEngines.All)
        {
            SqlScript.Parse(SqlParameterBinder.Bind(SqlClientCommands.Translate(sql, engine) ?? sql, _ => [""]), engine, out var problem);
            if (problem is null)
                return null;
            // A dialect that finds a backslash outside the strings may not be the one in which the SQL is written.
            if (problem != SqlClientCommands.UnknownMessage)
                problems.Add((engine.Title, problem));
        }

        return problems.Select(found => found.Problem).Distinct(StringComparer.Ordinal).ToList() switch
        {
            [] => SqlClientCommands.UnknownMessage,
            [var only] => only,
            _ => string.Join(' ', problems.Select(found => $"On {found.Title}: {found.Problem}")),
        };
    }

    private static StepCommand ToClientCommand(StepCommand command, SqlEngine engine, bool canWrite)
    {
        if (SqlScript.IsCheck(command))
            return new() { Argv = ["pg_isready"] };
        var statements = SqlScript.Parse(command, engine, out _);
        var texts = statements.Select(statement => canWrite ? statement.Text : SqlReadSettings.ToQuery(statement.Text, engine));
        // The line break ends a trailing comment.
        var sql = statements.IsEmpty ? command.Argv[0] : string.Join("\n;", texts);
        if (!canWrite && SqlExplainScript.ExplainsChanges(command, engine))
            sql = SqlExplainScript.ToQuery(sql);
        return new() { Argv = [engine.Client.Program, engine.Client.Option, sql] };
    }
}
