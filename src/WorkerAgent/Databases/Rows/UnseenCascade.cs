using Cavra.Actors.Runbooks.Databases;

namespace Cavra.Actors.WorkerAgent.Databases.Rows;

/// <summary>Whether a change can reach rows that the write user cannot see, through a foreign key that cascades or sets NULL.</summary>
internal enum UnseenCascade
{
    None,

    /// <summary>The server does not tell whether there is such a key.</summary>
    Possible,

    /// <summary>There is such a key, but the server does not tell whether any row uses it.</summary>
    Known,
}

/// <summary>Words what approvers and requesters are told about an <see cref="UnseenCascade"/>.</summary>
internal static class UnseenCascadeFormatter
{
    private const int MaxListedTables = 5;

    /// <summary>Returns a clause about the changed tables that have one, or null if there are none.</summary>
    internal static string? Describe(IReadOnlyCollection<string> tables)
    {
        if (tables.Count == 0)
            return null;
        var names = string.Join(", ", tables.Order(StringComparer.Ordinal).Take(MaxListedTables));
        var others = tables.Count > MaxListedTables ? " and other tables" : "";
        return $"a foreign key to {names}{others} may also change rows that the write user cannot see";
    }

    internal static HashSet<string> ListTables(IEnumerable<TableChange> changes) =>
        [.. changes.Where(change => change.UnseenCascade != UnseenCascade.None).Select(change => change.Table.Name)];

    internal static string FormatWarning(string clause, string database) =>
        $"Warning: {clause}, and no undo restores those. {FormatAdvice(database)}";

    internal static string FormatAdvice(string database) =>
        $"To let Cavra check: {DatabaseGrantWriter.FormatCommand(database, DatabaseOperation.Cascades)}";
}
