using Cavra.Actors.Databases;
using Cavra.Actors.Runbooks.Databases.Engines;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Runbooks.Databases;

/// <summary>Writes the SQL that creates a database's read and write users, and that lets them do administrative work.</summary>
public static class DatabaseGrantWriter
{
    private const string NoGrants = "-- Cavra has no script for this engine. See the server's manual.\n";

    public static IEnumerable<string> OperationNames => Enum.GetValues<DatabaseOperation>().Select(operation => operation.ToWireName());

    public static string FormatCommand(string database, DatabaseOperation operation) => $"cavra db grants {database} --for {operation.ToWireName()}";

    public static string WriteScript(InventoryDatabase database) => $"""
        -- These users can read and change rows. For other work, such as ending a session or maintaining a table, choose from:
        --   cavra db grants {database.Name} --for {string.Join(',', OperationNames)}
        {database.GetEngine().Grants?.WriteUsers(database.Url, database.ReadUser, database.WriteUser) ?? NoGrants}
        """;

    /// <param name="owner">The role that owns new objects, or null.</param>
    public static string WriteOperations(string url, string reader, string writer, IEnumerable<DatabaseOperation> operations, string? owner = null) =>
        SqlEngines.FindByUrl(url)?.Grants?.WriteOperations(url, reader, writer, operations, owner) ?? NoGrants;

    internal static string ReadName(string url) => Uri.UnescapeDataString(new Uri(url).AbsolutePath[1..]);

    internal static string Quote(string name, char quote) => quote + name.Replace(quote.ToString(), new string(quote, 2)) + quote;
}
