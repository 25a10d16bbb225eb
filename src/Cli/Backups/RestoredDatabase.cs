namespace Cavra.Actors.Cli.Backups;

/// <summary>Cavra's tables in a restored database. No server has migrated them yet, so they can be those of any release.</summary>
internal sealed class RestoredDatabase(DatabaseClient client, string schema, HashSet<string> names)
{
    internal static async Task<RestoredDatabase> OpenAsync(DatabaseClient client)
    {
        // Another application can have tables with the same names in the default schema.
        var schema = await client.QueryAsync("""
            SELECT schemaname FROM pg_policies WHERE tablename = 'execution_events' AND policyname = 'all_tenants'
            ORDER BY schemaname = current_schema() DESC LIMIT 1
            """);
        if (schema.Length == 0)
            throw CliFailureException.WithCode("installation_not_found", $"the database {client.Name} has no Cavra tables. Restore it first.");
        // Unlike information_schema, the catalog also lists tables that this login cannot change, which must fail instead of being skipped.
        var names = await client.QueryAsync($"""
            SELECT DISTINCT unnest(ARRAY[relname::text, relname || '.' || attname])
            FROM pg_attribute JOIN pg_class c ON c.oid = attrelid JOIN pg_namespace n ON n.oid = relnamespace
            WHERE relkind = 'r' AND nspname = {DatabaseClient.QuoteText(schema)}
            """);
        return new(client, schema, [.. names.Split('\n')]);
    }

    /// <param name="name"><c>TABLE</c> or <c>TABLE.COLUMN</c>.</param>
    internal bool Has(string name) => names.Contains(name);

    internal async Task<string[]> ListAsync(string sql) => (await QueryAsync(sql)).Split('\n', StringSplitOptions.RemoveEmptyEntries);

    internal Task<string> QueryAsync(string sql) => client.QueryAsync($"SET search_path = {DatabaseClient.QuoteName(schema)}; {sql}");
}
