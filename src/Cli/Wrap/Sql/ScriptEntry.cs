using Cavra.Actors.Cli.Databases;
using Cavra.Actors.Client.Models;

namespace Cavra.Actors.Cli.Wrap.Sql;

/// <summary>One thing that a database client does: it sends a statement and prints the answer, or only prints.</summary>
/// <param name="Sql">Null if nothing is sent.</param>
internal sealed record ScriptEntry(string? Sql, Action<StatementResult> Print)
{
    /// <summary>Prints the messages of the failed statement, and returns the client's exit code.</summary>
    internal Func<StatementResult, int> PrintError { get; init; } = _ => ExitCodes.Failed;

    /// <summary>Set if the statement is a <c>COPY ... TO STDOUT</c>.</summary>
    internal ExportDestination? Export { get; init; }

    /// <summary>Opens the rows of a <c>COPY ... FROM STDIN</c>.</summary>
    internal Func<Task<ImportRows>>? OpenImportAsync { get; init; }
}

/// <summary>The database's answer to one statement.</summary>
internal sealed record StatementResult(long? RowCount, IReadOnlyList<ResultTable> Tables, IReadOnlyList<string> Messages)
{
    internal static readonly StatementResult Empty = new(null, [], []);

    /// <summary>The codes that the client prints with an error, or an empty string.</summary>
    internal string ErrorCode { get; init; } = "";
}

internal sealed record ResultTable(IReadOnlyList<SqlResultColumn> Columns, List<string?[]> Rows);
