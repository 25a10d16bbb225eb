using Cavra.Actors.Databases;
using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.Wire;
using Cavra.Actors.WorkerAgent.Databases.Checks;

namespace Cavra.Actors.WorkerAgent.Databases.Engines.MySql;

/// <summary>The server filters <c>SHOW</c> and <c>information_schema</c> alike, and offers no way to count what it hides.</summary>
internal sealed class MySqlCatalogRules : ICatalogRules
{
    private enum Listing
    {
        Databases,
        Tables,
        Triggers,
        Events,
        Routines,
        Sessions,
    }

    public bool IsFiltered(CatalogRead read) => ListListings(read).Any();

    public async Task<string?> FindOmissionAsync(CatalogRead read, SqlSession session, PlannedDatabase database, CancellationToken cancellationToken)
    {
        var visibility = await MySqlVisibility.LoadAsync(session, cancellationToken);
        var schema = FindSchema(read, database.GetServerName());
        foreach (var listing in ListListings(read))
        {
            if (!await IsCompleteAsync(listing))
                return Describe(listing, schema, database.Name);
        }

        return null;

        async Task<bool> IsCompleteAsync(Listing listing) => listing switch
        {
            Listing.Databases => schema == database.GetServerName() || visibility.Has("SHOW DATABASES") || await SeesTablesAsync(),
            Listing.Tables => await SeesTablesAsync(),
            Listing.Triggers => visibility.Has("TRIGGER") && await SeesTablesAsync(),
            Listing.Events => visibility.Has("EVENT") && await SeesTablesAsync(),
            Listing.Routines => visibility.SeesRoutines || (visibility.Has("EXECUTE") && await SeesTablesAsync()),
            _ => visibility.Has("PROCESS"),
        };

        Task<bool> SeesTablesAsync() =>
            schema is null ? visibility.SeesAllSchemasAsync(cancellationToken) : visibility.SeesAllTablesAsync(schema, cancellationToken);
    }

    private static IEnumerable<Listing> ListListings(CatalogRead read)
    {
        IEnumerable<string> views = read.Words switch
        {
            ["show", "full", var subject, ..] when subject is "tables" or "triggers" or "processlist" => [subject],
            ["show", "table", "status", ..] => ["tables"],
            ["show", "procedure" or "function", "status", ..] => ["routines"],
            ["show", "databases" or "schemas", ..] => ["schemata"],
            ["show", var subject, ..] when subject is "tables" or "triggers" or "events" or "processlist" => [subject],
            _ => read.ListViews(),
        };
        return views.Select(FindListing).OfType<Listing>();
    }

    private static Listing? FindListing(string view) => view switch
    {
        "schemata" => Listing.Databases,
        "tables" or "columns" or "views" or "statistics" or "partitions" => Listing.Tables,
        "key_column_usage" or "table_constraints" or "referential_constraints" => Listing.Tables,
        "triggers" => Listing.Triggers,
        "events" => Listing.Events,
        "routines" => Listing.Routines,
        "processlist" => Listing.Sessions,
        _ => null,
    };

    /// <summary>Returns the one database that the statement lists, or null if it lists all.</summary>
    private static string? FindSchema(CatalogRead read, string own)
    {
        if (read.Words is ["show", "databases" or "schemas", ..])
            return read.Words is [_, _, "like", _] && read.ReadLiteral(3) == own ? own : null;
        return read.Words is ["show", ..] || read.Schema == CatalogRead.CurrentSchema ? own : read.Schema;
    }

    private static string Describe(Listing listing, string? schema, string database)
    {
        var operation = listing == Listing.Sessions ? DatabaseOperation.Monitoring : DatabaseOperation.Dumps;
        var problem = $"cannot see all {listing.ToWireName()}";
        if (schema is null && listing is Listing.Tables or Listing.Triggers or Listing.Events)
            return $"{problem} of other databases. Name one in the query, as in table_schema = database(), or grant it SELECT ON *.*";
        return $"{problem}. For the SQL that allows it: {DatabaseGrantWriter.FormatCommand(database, operation)}";
    }
}
