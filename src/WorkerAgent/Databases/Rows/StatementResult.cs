using Cavra.Actors.Databases;

namespace Cavra.Actors.WorkerAgent.Databases.Rows;

/// <summary>The server's answer to one statement whose rows were captured, as if the statement had run on its own.</summary>
/// <param name="ChangedRows">Null unless the server reports a count.</param>
/// <param name="Table">Null unless the statement returns rows.</param>
internal sealed record StatementResult(long? ChangedRows = null, SqlResultTable? Table = null)
{
    /// <summary>Returns the line for the step's output, such as <c>3 rows changed</c>.</summary>
    internal string Summarize() => this switch
    {
        { ChangedRows: { } count } => $"{RowChangeReporter.FormatCount(count)} changed",
        { Table: { Truncated: true } cut } => $"{RowChangeReporter.FormatCount(cut.Rows.Length)} (cut off at the limit)",
        { Table: { } table } => RowChangeReporter.FormatCount(table.Rows.Length),
        _ => "done",
    };
}
