using System.Collections.Frozen;
using Cavra.Actors.CommandAnalysis.Sql;
using Cavra.Actors.Databases;
using Cavra.Actors.Runbooks.Databases.Engines;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Databases;

/// <summary>Recognizes the SQL whose rows the worker can preview and save.</summary>
internal static class RowChangeDetector
{
    private static readonly FrozenSet<string> ClockFunctions = SqlVocabulary.CreateSet(
        "now current_timestamp localtimestamp clock_timestamp statement_timestamp transaction_timestamp sysdate utc_timestamp");

    /// <summary>Returns why a step cannot have an automatic preview or rollback in its database, or null.</summary>
    public static string? FindProblem(PlannedStep step, PlannedDatabase database)
    {
        if (!database.AllowPreviews || database.Writer is null)
        {
            return $"The database {database.Name} does not allow automatic previews and rollbacks. They need a write credential, and an admin "
                + $"must enable them with `cavra db edit {database.Name} --allow-previews`.";
        }

        if (step.Undo is not null || IsRowChange(step.Command, database.Url))
            return null;
        return database.GetEngine().Rows.DescribeRefusal(step.Command, database.Url);
    }

    /// <summary>Returns whether the step's SQL can be run and rolled back although its author did not ask for that.</summary>
    public static bool CanTryUnasked(PlannedStep step)
    {
        if (step is not { Database: { AllowPreviews: true, CanWrite: true } database, Undo: null } || !IsRowChange(step.Command, database.Url))
            return false;
        // Trials would repeat whatever an unknown function does outside the transaction.
        var sql = StepConnectorRegistry.GetForStep(step).ToPolicyCommand(step, step.Command).Argv[^1];
        return database.GetEngine().Rows.ChangesOnlyRows(sql);
    }

    /// <summary>Returns whether the SQL of a step that is not planned yet seems to change rows, whatever its inputs are.</summary>
    public static bool IsRowChange(RunbookStep step) =>
        SqlEngines.Default.Rows.IsRowChange(SqlParameterBinder.Bind(step.Command.Argv[0], _ => [""]), url: "");

    /// <summary>Returns whether the statements, apart from settings and queries, seem to change rows. The server confirms it later.</summary>
    public static bool IsRowChange(StepCommand command, string url) => SqlEngines.ForUrl(url).Rows.IsRowChange(command, url);

    /// <summary>Returns whether a statement selects its rows by the current time, so that others can match whenever it runs.</summary>
    public static bool SelectsByClock(PlannedStep step)
    {
        if (step.Database is not { } database)
            return false;
        var engine = database.GetEngine();
        return SqlScript.Parse(step.Command, engine, out _)
            .Select(statement => SqlStatementAnalyzer.ListWords(statement.Text, engine))
            .Any(words => words.SkipWhile(word => word != "where").Any(ClockFunctions.Contains));
    }
}
