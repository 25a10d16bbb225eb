namespace Cavra.Actors.WorkerAgent.Databases.Impact;

/// <summary>What a statement does with a table's existing rows, from least to most.</summary>
internal enum TableWork
{
    None,
    Scan,
    Rewrite,
    Unknown,
}

/// <summary>What other sessions cannot do while a statement runs, from least to most.</summary>
internal enum BlockedAccess
{
    None,
    Writes,
    ReadsAndWrites,
    Unknown,
}

/// <summary>The estimated cost of a schema change for one table.</summary>
internal sealed record SchemaCost(TableWork Work, BlockedAccess Blocked)
{
    internal static SchemaCost Unknown => new(TableWork.Unknown, BlockedAccess.Unknown);

    /// <summary>Whether other sessions wait for a time that grows with the table.</summary>
    internal bool IsDisruptive => Work is TableWork.Scan or TableWork.Rewrite && Blocked is BlockedAccess.Writes or BlockedAccess.ReadsAndWrites;

    internal SchemaCost Add(SchemaCost other) => new(new[] { Work, other.Work }.Max(), new[] { Blocked, other.Blocked }.Max());

    internal string Format(bool locksBriefly)
    {
        if (Work == TableWork.Unknown)
            return "the cost is unknown. The change may rewrite the table, and block reads and writes.";

        var work = Work switch
        {
            TableWork.None => "need no rewrite",
            TableWork.Scan => "read every row without a rewrite",
            _ => "rewrite the table",
        };
        return Blocked switch
        {
            BlockedAccess.None => $"estimated to {work}, and to allow reads and writes{(locksBriefly ? " apart from a brief lock" : "")}.",
            BlockedAccess.Writes => $"estimated to {work}, and to block writes until it commits.",
            BlockedAccess.ReadsAndWrites => $"estimated to {work}, and to block reads and writes until it commits.",
            _ => $"estimated to {work}. Whether it blocks writes is unknown.",
        };
    }
}

/// <summary>An existing table, and what a schema change costs there.</summary>
/// <param name="Key">Identifies the table in the lookup of its locks.</param>
/// <param name="Rows">The server's estimate.</param>
internal sealed record TableImpact(string Name, string Key, long Rows, long Bytes, SchemaCost Cost)
{
    internal const string UnknownKey = "{}";
    internal const int MaxRelatedTables = 50;

    /// <summary>The transactions that the change waits for although it does not block them.</summary>
    internal BlockedAccess Awaited { get; init; }

    internal bool IsView { get; init; }

    /// <summary>Whether the statement deletes the rows without naming the table.</summary>
    internal bool IsEmptiedByCascade { get; init; }

    internal static TableImpact ForUnknownSize(string name, SchemaCost cost) => new(name, UnknownKey, -1, -1, cost);
}

/// <summary>Estimates schema changes on one kind of server. It runs no DDL, and takes no lock that blocks reads or writes.</summary>
internal interface ISchemaCostEstimator
{
    /// <summary>Returns the existing tables that a statement changes or locks. Call it for each statement in order.</summary>
    Task<List<TableImpact>> EstimateAsync(SchemaStatement statement, CancellationToken cancellationToken);

    /// <summary>Returns a line for each transaction that the change would have to wait for, or null if the user cannot see them.</summary>
    Task<List<string>?> ListBlockersAsync(CatalogReader monitor, TableImpact table, CancellationToken cancellationToken);
}
