using System.Text.Json.Serialization;

namespace Cavra.Actors.Databases;

/// <summary>One page of the rows and messages that a database returned to a step.</summary>
/// <param name="Page">The page's number, counted from 1.</param>
/// <param name="HasMore">Whether another page follows.</param>
/// <param name="Tables">The rows, with one table for each statement that returned any.</param>
/// <param name="Messages">The server's notices and errors. They are on the last page.</param>
public sealed record SqlResultPage(int Page, bool HasMore, ImmutableArray<SqlResultTable> Tables, ImmutableArray<string> Messages)
{
    /// <summary>The stored pages of a rollback follow this position, and those of the step itself precede it.</summary>
    public const long RollbackOffset = 1_000_000_000_000;

    /// <summary>On the last page, the number of the statement that the database refused. A check counts those of all steps.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public int? FailedStatement { get; init; }

    /// <summary>The number of earlier messages that were dropped at the size limit.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public int OmittedMessages { get; init; }

    /// <summary>On the last page of a wrapped command, the statements that have succeeded.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public ImmutableArray<SqlStatementSummary> Statements { get; init; }

    /// <summary>For a wrapped command, the server's codes for its error, such as <c>1146 (42S02)</c> in MySQL.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? ErrorCode { get; init; }

    /// <summary>Omits the values.</summary>
    public override string ToString() => $"{nameof(SqlResultPage)} {Page}";
}

/// <summary>Marks where one statement's tables and messages end in a result.</summary>
/// <param name="RowCount">The server's count of rows, or null if it reports none.</param>
/// <param name="TableEnd">The number of tables up to the statement's end. One that spans several pages counts once.</param>
/// <param name="MessageEnd">The number of messages up to the statement's end, including those that were dropped.</param>
public sealed record SqlStatementSummary(long? RowCount, int TableEnd, int MessageEnd);

/// <summary>Rows with the same columns.</summary>
/// <param name="Title">What the rows are. Null for the result of a query.</param>
/// <param name="Columns">The columns. Names can repeat.</param>
/// <param name="Rows">The values in the server's text format, with null for SQL NULL.</param>
/// <param name="Continues">Whether the rows continue the last table of the previous page.</param>
/// <param name="Truncated">Whether rows or parts of values were left out because of a limit.</param>
public sealed record SqlResultTable(
    string? Title, ImmutableArray<SqlResultColumn> Columns, ImmutableArray<string?[]> Rows, bool Continues, bool Truncated)
{
    /// <summary>Set if the rows are the old and new values of a change.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public SqlRowChange? Change { get; init; }

    /// <summary>True if the table counts the changed rows of each database table.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsSummary { get; init; }
}

/// <summary>The rows of one database table that changed in the same way.</summary>
/// <param name="Table">The table's name, with its schema.</param>
/// <param name="Action"><c>delete</c>, <c>update</c> or <c>insert</c>.</param>
/// <param name="Count">The number of rows.</param>
/// <param name="ByOthers">Whether another client made the change after the step that is being undone.</param>
public sealed record SqlRowChange(string Table, string Action, int Count, bool ByOthers);

/// <summary>A column of a result.</summary>
/// <param name="Name">The column's name.</param>
/// <param name="Type"><c>text</c>, <c>number</c>, <c>boolean</c> or <c>binary</c>.</param>
public sealed record SqlResultColumn(string Name, string Type)
{
    /// <summary>For a wrapped command in MySQL, whether the column can be NULL, which widens it in the client's tables.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsNullable { get; init; }
}
