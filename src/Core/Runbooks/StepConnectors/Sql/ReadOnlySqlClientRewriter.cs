using Cavra.Actors.CommandAnalysis.Sql;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Runbooks.StepConnectors.Sql;

/// <summary>
/// Rewrites the <c>psql</c>, <c>mysql</c> and <c>sqlite3</c> calls of a read-only step so that the database rejects writes, such as those
/// hidden in a view.
/// </summary>
public static class ReadOnlySqlClientRewriter
{
    /// <summary>The reason why a read-only step cannot run if one of its calls cannot be restricted.</summary>
    public const string FailureMessage =
        "The step was planned as read-only, but a database client in it cannot be limited to a read-only transaction. Start a new run.";

    /// <summary>Returns whether the command runs <c>psql</c>, <c>mysql</c> or <c>sqlite3</c>.</summary>
    public static bool ContainsSqlClientCall(StepCommand command) => SqlClientCommandEditor.FindCalls(command).Count > 0;

    /// <summary>Returns the command with each database client call restricted to reading or, if that is impossible, a command that fails.</summary>
    public static StepCommand RestrictToReadOnly(StepCommand command) => SqlClientCommandEditor.TryRestrict(command)
        ?? new StepCommand { Argv = [$"echo {ShellQuoting.QuoteAlways(FailureMessage)} >&2; exit 1"], Shell = true };

    /// <summary>Returns the database file of each sqlite3 call.</summary>
    internal static IEnumerable<string> FindSqliteFiles(StepCommand command) =>
        SqlClientCommandEditor.FindCalls(command).Where(call => call.Program == "sqlite3")
            .Select(call => SqlClientAnalyzer.FindSqliteFile(call.Arguments)).OfType<string>();
}
