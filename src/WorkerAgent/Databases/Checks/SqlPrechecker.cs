using System.Data.Common;
using Cavra.Actors.Databases;
using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.Runbooks.StepConnectors.Sql;
using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Execution;

namespace Cavra.Actors.WorkerAgent.Databases.Checks;

/// <summary>Checks SQL without running it. It reports a problem only for SQL that would fail too.</summary>
internal sealed class SqlPrechecker(DatabaseStepContext context)
{
    private bool _isPartial;
    private int _checkedStatements;

    /// <summary>Checks the later steps of the run, and fails if one of them would.</summary>
    internal async Task<StepExecutionResult> CheckAsync(CancellationToken cancellationToken)
    {
        var steps = context.Invocation.Step.LaterSteps.Where(step => !step.IsDryRun && step.Database?.Name == context.Database.Name);
        if (await FindFailureAsync([.. steps], cancellationToken) is { } failure)
            return failure;
        var summary = _isPartial ? "no problems found, but some SQL could not be fully checked\n" : "no problems found\n";
        return await context.CompleteAsync(summary + DescribeOwner(steps));
    }

    /// <summary>Returns null unless one of the steps would fail.</summary>
    internal async Task<StepExecutionResult?> FindFailureAsync(List<PlannedStep> steps, CancellationToken cancellationToken) =>
        await FindProblemAsync(steps, CheckScope.Everything, cancellationToken) is { } problem
            ? new() { Outcome = StepOutcome.Failed, Reason = StepReason.ExitCode, ExitCode = 1, Detail = $"nobody was asked, because {problem}" }
            : null;

    /// <summary>Checks the inspected step. A problem is only a warning.</summary>
    internal async Task<StepExecutionResult> InspectAsync(CancellationToken cancellationToken)
    {
        var change = context.Invocation.Step.PreviewedStep!;
        var scope = change.Inspection!.IsBinding ? CheckScope.Everything : CheckScope.Syntax;
        string text;
        if (await FindProblemAsync([change], scope, cancellationToken) is { } problem)
            text = $"Warning: {problem}";
        else if (scope == CheckScope.Syntax)
            text = "The syntax is valid. Whether the SQL can run is not known yet, because an earlier step may change the database.";
        else if (_isPartial)
            text = "The SQL was not run, and only part of it could be checked. No problems were found.";
        else
            text = "The SQL was checked, but not run. No problems were found.";
        return await context.CompleteAsync($"{text}\n{DescribeOwner([change])}") with { HasPreviewGap = true };
    }

    /// <summary>In PostgreSQL, a new table belongs to whoever creates it, even if all others belong to the application.</summary>
    private string DescribeOwner(IEnumerable<PlannedStep> steps)
    {
        if (context.Database is not { IsPostgres: true, Writer: { } writer })
            return "";

        var statements = steps.SelectMany(step => SqlScript.Parse(step.Command, isPostgres: true, out _))
            .Select(statement => SqlStatementAnalyzer.ListWords(statement.Text, isPostgres: true)).ToList();
        var choosesOwner = statements.Exists(words =>
            (words[0] == "set" && words.Any(word => word is "role" or "authorization")) || (words[0] == "alter" && words.Contains("owner")));
        var createsTable = statements.Exists(words => words is ["create", .. var rest]
            && rest.SkipWhile(word => word is "unlogged" or "materialized" or "or" or "replace").FirstOrDefault() is "table" or "view" or "sequence");
        return createsTable && !choosesOwner
            ? $"Warning: new tables, views and sequences will be owned by the write user ({writer.User}). Other roles need a grant to use them.\n"
            : "";
    }

    private async Task<string?> FindProblemAsync(List<PlannedStep> steps, CheckScope scope, CancellationToken cancellationToken)
    {
        try
        {
            foreach (var step in steps)
            {
                var subject = steps.Count == 1 ? "the SQL" : $"“{step.Name}”";
                var login = SqlExplainScript.SelectLogin(step.Command, step.Database!);
                (var failure, scope) = await CheckCommandAsync(step.Command, login, scope, subject, cancellationToken);
                var checkedCommands = _checkedStatements;
                context.Results.FailedStatement = failure is null ? null : checkedCommands;
                if (failure is null && step.Rollback is { Automatic: false } rollback)
                    (failure, _) = await CheckCommandAsync(rollback.Command, login, scope, $"the rollback of {subject}", cancellationToken);
                _checkedStatements = checkedCommands;
                if (failure is not null)
                    return failure;
            }
        }
        // A locked table must not block the change that ends the lock. Other messages can quote a value, and nobody has approved a read.
        catch (DbException)
        {
            _isPartial = true;
        }

        return null;
    }

    private async Task<(string? Failure, CheckScope Scope)> CheckCommandAsync(
        StepCommand command, DatabaseLogin login, CheckScope scope, string subject, CancellationToken cancellationToken)
    {
        var isPostgres = context.Database.IsPostgres;
        // A check gets no secret values. Their names stand in, so a type that rejects one says nothing about the statement.
        var sql = SqlSecretReferences.Replace(command.Argv[0], isPostgres, name => $" '{name}' ");
        var hasSecrets = sql != command.Argv[0];
        var statements = SqlScript.Parse(command with { Argv = command.Argv.SetItem(0, sql) }, isPostgres, out _);
        await using var connections = new DatabaseConnectionFactory(context.Invocation.Step, login, context.Route);
        await using var session = await connections.OpenSessionAsync(_ => { }, cancellationToken);
        IStatementChecker checker = isPostgres ? new PostgresStatementChecker(session, statements) : new MySqlStatementChecker(session);
        await checker.BeginAsync(cancellationToken);
        foreach (var statement in statements)
        {
            _checkedStatements++;
            _isPartial |= scope != CheckScope.Everything;
            if (scope != CheckScope.Nothing && await checker.FindProblemAsync(statement, scope, cancellationToken) is { } problem)
            {
                if (hasSecrets && problem.Error is DbException { SqlState: ['2', '2', ..] })
                {
                    _isPartial = true;
                    return (null, CheckScope.Nothing);
                }

                var reason = Report(problem, login);
                foreach (var line in problem.Error is { } error ? session.GetErrorDetails(error, statement) : [])
                    context.Results.AddMessage(line);
                return ($"{subject} would fail as {connections.User}: {reason}", scope);
            }

            scope = new[] { scope, FindScopeAfter(statement, isPostgres) }.Min();
        }

        return (null, scope);
    }

    private string Report(SqlProblem problem, DatabaseLogin login)
    {
        var reason = problem.Error is { } error ? SqlErrorReporter.Report(error, context.Results).Detail : problem.Description;
        if (problem.Operation is not { } operation)
            return $"{reason}";
        return login == context.Database.Writer || operation == DatabaseOperation.Monitoring
            ? $"{reason}. For the SQL that allows it: {DatabaseGrantWriter.FormatCommand(context.Database.Name, operation)}"
            : $"{reason}. {SqlErrorReporter.WriteUserAdvice}";
    }

    /// <summary>Returns what the current catalog can still tell about the statements that follow this one.</summary>
    private static CheckScope FindScopeAfter(SqlStatement statement, bool isPostgres)
    {
        var words = SqlStatementAnalyzer.ListWords(statement.Text, isPostgres);
        return words switch
        {
            ["set", ..] when words.Any(word => word.Split('@', '.')[^1] is "sql_mode" or "standard_conforming_strings") => CheckScope.Nothing,
            ["set", ..] when words.Any(word => word is "role" or "authorization" or "statement") => CheckScope.Syntax,
            ["set" or "use" or "insert" or "update" or "delete" or "merge" or "replace" or "truncate" or "lock", ..] => CheckScope.Everything,
            ["vacuum" or "analyze" or "reindex" or "cluster" or "refresh" or "checkpoint" or "optimize" or "kill", ..] => CheckScope.Everything,
            ["select", ..] when SqlStatementAnalyzer.HasAction(statement.Text) && !words.Contains("into") => CheckScope.Everything,
            ["create", "index" or "unique", ..] or ["alter", "system", ..] => CheckScope.Privileges,
            ["alter", "table", ..] when !words.Any(word => word is "rename" or "owner" or "schema") => CheckScope.Privileges,
            _ => SqlScript.IsProvenRead(statement.Text, isPostgres) ? CheckScope.Everything : CheckScope.Syntax,
        };
    }
}
