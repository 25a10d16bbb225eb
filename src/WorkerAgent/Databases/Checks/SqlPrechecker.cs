using System.Data.Common;
using Cavra.Actors.Databases;
using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.Runbooks.Databases.Engines;
using Cavra.Actors.Runbooks.StepConnectors.Sql;
using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Changes;
using Cavra.Actors.WorkerAgent.Databases.Dumps;
using Cavra.Actors.WorkerAgent.Databases.Impact;
using Cavra.Actors.WorkerAgent.Databases.Imports;
using Cavra.Actors.WorkerAgent.Execution;

namespace Cavra.Actors.WorkerAgent.Databases.Checks;

/// <summary>Checks SQL without running it. It reports a problem only for SQL that would fail too.</summary>
internal sealed class SqlPrechecker(DatabaseStepContext context)
{
    private bool _isPartial;
    private int _checkedStatements;

    /// <summary>The database's message about the problem that was found, if it quotes no values.</summary>
    internal string? MessageWithoutValues { get; private set; }

    /// <summary>Checks the later steps of the run, and fails if one of them would.</summary>
    internal async Task<StepExecutionResult> CheckAsync(CancellationToken cancellationToken)
    {
        var steps = context.Invocation.Step.LaterSteps.Where(step => !step.IsDryRun && step.Database?.Name == context.Database.Name);
        if (await FindFailureAsync([.. steps], cancellationToken) is { } failure)
            return failure;
        var summary = _isPartial ? "no problems found, but some SQL could not be fully checked\n" : "no problems found\n";
        return await CompleteAsync(summary, [.. steps], cancellationToken);
    }

    /// <summary>Returns null unless one of the steps would fail.</summary>
    internal async Task<StepExecutionResult?> FindFailureAsync(List<PlannedStep> steps, CancellationToken cancellationToken) =>
        await FindProblemAsync(steps, CheckScope.Everything, cancellationToken) is { } problem
            ? new() { Outcome = StepOutcome.Failed, Reason = StepReason.ExitCode, ExitCode = 1, Detail = $"nobody was asked, because {problem}" }
            : null;

    /// <summary>Checks the inspected step. A problem is only a warning.</summary>
    /// <param name="trialFailure">Why a preview of the step's rows has failed, or null if there was none.</param>
    internal async Task<StepExecutionResult> InspectAsync(string? trialFailure, CancellationToken cancellationToken)
    {
        var change = context.Invocation.Step.PreviewedStep!;
        var scope = change.Inspection!.IsBinding ? CheckScope.Everything : CheckScope.Syntax;
        string text;
        if (await FindProblemAsync([change], scope, cancellationToken) is { } problem)
            text = $"Warning: {problem}";
        else if (scope == CheckScope.Syntax)
            text = "The syntax is valid. Whether the SQL can run is not known yet, because an earlier step may change the database.";
        else if (trialFailure is not null)
            text = $"Warning: the rows are unknown, because a trial of the SQL failed: {trialFailure}";
        else if (_isPartial)
            text = "The SQL was not run, and only part of it could be checked. No problems were found.";
        else
            text = "The SQL was checked, but not run. No problems were found.";
        return await CompleteAsync(text + "\n", [change], cancellationToken) with { HasPreviewGap = true, Outputs = default };
    }

    /// <summary>Checks what a preview of the step's rows has not run.</summary>
    internal async Task WarnOfWrittenRollbackAsync(CancellationToken cancellationToken)
    {
        var change = context.Invocation.Step.PreviewedStep!;
        if (change.Rollback is not { Automatic: false })
            return;
        var scope = change.Inspection!.IsBinding ? CheckScope.Everything : CheckScope.Syntax;
        if (await FindProblemAsync([change], scope, cancellationToken) is { } problem)
            await context.Invocation.WriteOutputAsync($"Warning: {problem}\n");
    }

    private async Task<StepExecutionResult> CompleteAsync(string summary, List<PlannedStep> steps, CancellationToken cancellationToken)
    {
        foreach (var step in steps)
            summary += await DescribeTransferAsync(step, cancellationToken);
        var impact = await SqlImpactReporter.DescribeAsync(context, steps, cancellationToken);
        // Above a warning, "no problems found" would read like an all-clear.
        if (impact.HasWarning)
            summary = summary.Replace("no problems found", "the SQL is valid", StringComparison.Ordinal).Replace(" No problems were found.", "");
        return await context.CompleteAsync(summary + impact.Text) with
        {
            Findings = impact.Sessions.IsEmpty ? null : new() { Sessions = impact.Sessions },
        };
    }

    /// <summary>Returns the warning of a dump, or counts the rows of an import.</summary>
    private Task<string> DescribeTransferAsync(PlannedStep step, CancellationToken cancellationToken) => step.Database is { IsDump: true }
        ? new DumpRunner(context, step.Command, isDownload: step.Copy is not null).FindWarningAsync(cancellationToken)
        : ImportFile.DescribeAsync(context.Invocation.Step, step, cancellationToken);

    private async Task<string?> FindProblemAsync(List<PlannedStep> steps, CheckScope scope, CancellationToken cancellationToken)
    {
        try
        {
            foreach (var step in steps.Where(each => each.Database is not { IsDump: true }))
            {
                var subject = steps.Count == 1 ? "the SQL" : $"“{step.Name}”";
                (var failure, scope) = await CheckCommandAsync(step, step.Command, scope, subject, cancellationToken);
                var checkedCommands = _checkedStatements;
                context.Results.FailedStatement = failure is null ? null : checkedCommands;
                if (failure is null && step.Rollback is { Automatic: false } rollback)
                    (failure, _) = await CheckCommandAsync(step, rollback.Command, scope, $"the rollback of {subject}", cancellationToken);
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
        PlannedStep step, StepCommand command, CheckScope scope, string subject, CancellationToken cancellationToken)
    {
        var login = SqlExplainScript.SelectLogin(step.Command, step.Database!);
        var engine = context.Engine;
        // A check gets no secret values. Their names stand in, so a type that rejects one says nothing about the statement.
        var sql = SqlSecretReferences.Replace(command.Argv[0], engine, name => $" '{name}' ");
        var hasSecrets = sql != command.Argv[0];
        var statements = SqlScript.Parse(command with { Argv = command.Argv.SetItem(0, sql) }, engine, out _);
        await using var connections = context.CreateConnections(login);
        await using var session = await connections.OpenSessionAsync(_ => { }, cancellationToken);
        var checker = context.Driver.CreateChecker(session, step.Database!, statements);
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
                if (problem.Error is not null && FindSpaceHint(statement.Text, engine) is { } hint)
                    context.Results.AddMessage(hint);
                return ($"{subject} would fail as {connections.User}: {reason}", scope);
            }

            scope = new[] { scope, FindScopeAfter(statement, engine) }.Min();
        }

        if (step.Copy?.Export is { } export && scope == CheckScope.Everything
            && await checker.FindExportProblemAsync(SqlExport.Parse(export)!, cancellationToken) is { } invalid)
            return ($"the options of the export are invalid: {Report(invalid, login)}", scope);
        return (null, scope);
    }

    /// <summary>SQL that was copied from a web page can have spaces that the server reads as part of a name.</summary>
    private static string? FindSpaceHint(string sql, SqlEngine engine)
    {
        var terms = new SqlTerms(sql, engine);
        var position = terms.Sources.TakeWhile(term => !term.Contains('\u00A0') || term.AsSpan().ContainsAny("'\"`$")).Count();
        if (position == terms.Sources.Count)
            return null;

        var line = sql.AsSpan(0, sql.Length - terms.GetTextFrom(position).Length).Count('\n') + 1;
        return FormattableString.Invariant($"HINT:  Line {line} of the statement has a non-breaking space (U+00A0). Replace it with a space.");
    }

    private string Report(SqlProblem problem, DatabaseLogin login)
    {
        MessageWithoutValues = problem.Error is null ? null : SqlErrorReporter.FindMessageWithoutValues(problem.Error);
        var reason = problem.Error is { } error ? SqlErrorReporter.Report(error, context.Results).Detail : problem.Description;
        if (problem.Operation is not { } operation)
            return $"{reason}";
        return login == context.Database.Writer || operation == DatabaseOperation.Monitoring
            ? $"{reason}. For the SQL that allows it: {DatabaseGrantWriter.FormatCommand(context.Database.Name, operation)}"
            : $"{reason}. {SqlErrorReporter.WriteUserAdvice}";
    }

    /// <summary>Returns what the current catalog can still tell about the statements that follow this one.</summary>
    private static CheckScope FindScopeAfter(SqlStatement statement, SqlEngine engine)
    {
        var words = SqlStatementAnalyzer.ListWords(statement.Text, engine);
        return words switch
        {
            ["set", ..] when words.Any(word => word.Split('@', '.')[^1] is "sql_mode" or "standard_conforming_strings") => CheckScope.Nothing,
            ["set", ..] when words.Any(word => word is "role" or "authorization" or "statement") => CheckScope.Syntax,
            ["set" or "use" or "insert" or "update" or "delete" or "merge" or "replace" or "truncate" or "lock", ..] => CheckScope.Everything,
            ["vacuum" or "analyze" or "reindex" or "cluster" or "refresh" or "checkpoint" or "optimize" or "kill", ..] => CheckScope.Everything,
            ["select", ..] when SqlStatementAnalyzer.HasAction(statement.Text) && !words.Contains("into") => CheckScope.Everything,
            ["create", "index" or "unique", ..] or ["alter", "system", ..] => CheckScope.Privileges,
            ["alter", "table", ..] when !words.Any(word => word is "rename" or "owner" or "schema") => CheckScope.Privileges,
            _ => SqlScript.IsProvenRead(statement.Text, engine) ? CheckScope.Everything : CheckScope.Syntax,
        };
    }
}
