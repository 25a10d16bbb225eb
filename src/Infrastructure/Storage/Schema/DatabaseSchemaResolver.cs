using System.Text.RegularExpressions;
using Npgsql;

namespace Cavra.Actors.Storage.Schema;

/// <summary>
/// Finds the schema that contains Cavra's tables, or chooses one. The default schema may already contain another application's tables with
/// the same names.
/// </summary>
internal static class DatabaseSchemaResolver
{
    /// <summary>The schema to use if the default schema contains another application's tables.</summary>
    internal const string FallbackSchema = "cavra";

    /// <summary>Chooses the schema, creates it if necessary and makes it the connection's search path. Returns its name.</summary>
    internal static async Task<string> ResolveAndUseSchemaAsync(
        NpgsqlConnection connection,
        IReadOnlyList<Migration> migrations,
        CancellationToken cancellationToken
    )
    {
        var defaultSchema = await ExecuteScalarAsync(connection, "SELECT current_schema()::text", cancellationToken) as string;
        var schema = defaultSchema is not null && await IsCavraSchemaAsync(connection, defaultSchema, cancellationToken) ? defaultSchema
            : await IsCavraSchemaAsync(connection, FallbackSchema, cancellationToken) ? FallbackSchema
            : defaultSchema is not null && !await HasConflictingNamesAsync(connection, defaultSchema, migrations, cancellationToken) ? defaultSchema
            : FallbackSchema;
        var name = DatabaseLayout.QuoteIdentifier(schema);
        if (schema != defaultSchema) await ExecuteScalarAsync(connection, $"CREATE SCHEMA IF NOT EXISTS {name}", cancellationToken);
        if (schema != DatabaseLayout.PublicSchema) await ExecuteScalarAsync(connection, $"SET search_path = {name}", cancellationToken);
        return schema;
    }

    /// <summary>Grants the writer and reader roles access to the schema. For the <c>public</c> schema, the first migration does this.</summary>
    internal static async Task GrantSchemaUsageAsync(NpgsqlConnection connection, DatabaseLayout layout, CancellationToken cancellationToken)
    {
        if (layout.Schema == DatabaseLayout.PublicSchema) return;
        var names = $"{DatabaseLayout.QuoteIdentifier(layout.WriterRole)}, {DatabaseLayout.QuoteIdentifier(layout.ReaderRole)}";
        await ExecuteScalarAsync(connection, $"GRANT USAGE ON SCHEMA {DatabaseLayout.QuoteIdentifier(layout.Schema)} TO {names}", cancellationToken);
    }

    // Other migration tools also create a `schema_migrations` table, but without these columns. Query the catalog, which shows the columns
    // even if the login cannot read the table: such a login must fail instead of starting with empty tables in another schema.
    private static async Task<bool> IsCavraSchemaAsync(NpgsqlConnection connection, string schema, CancellationToken cancellationToken)
        => await ExecuteScalarAsync(connection, """
            SELECT count(*) = 3 FROM pg_attribute a JOIN pg_class c ON c.oid = a.attrelid JOIN pg_namespace n ON n.oid = c.relnamespace
            WHERE n.nspname = $1 AND c.relname = 'schema_migrations' AND a.attname IN ('version', 'checksum', 'applied_at')
            """, cancellationToken, schema) is true;

    private static async Task<bool> HasConflictingNamesAsync(
        NpgsqlConnection connection, string schema, IReadOnlyList<Migration> migrations, CancellationToken cancellationToken)
    {
        string[] names = ["schema_migrations",
            .. migrations.SelectMany(m => CreatedObjectNameRegex.Matches(m.Sql)).Select(m => m.Groups["name"].Value)];
        return await ExecuteScalarAsync(connection, """
            SELECT EXISTS (SELECT FROM pg_class WHERE relnamespace = to_regnamespace(quote_ident($1)) AND relname = ANY ($2))
            """, cancellationToken, schema, names) is true;
    }

#pragma warning disable CA2100 // Constants and quoted names.
    private static async Task<object?> ExecuteScalarAsync(
        NpgsqlConnection connection,
        string sql,
        CancellationToken cancellationToken,
        params object[] parameters
    )
    {
        await using var command = new NpgsqlCommand(sql, connection);
        foreach (var parameter in parameters) command.Parameters.Add(new() { Value = parameter });
        return await command.ExecuteScalarAsync(cancellationToken);
    }
#pragma warning restore CA2100

    private static BoundedRegex CreatedObjectNameRegex => field ??= new(
        @"^\s*CREATE\s+(?:UNIQUE\s+)?(?:TABLE|INDEX|SEQUENCE)\s+(?<name>[a-z_]+)\s",
        RegexOptions.CultureInvariant | RegexOptions.Multiline | RegexOptions.ExplicitCapture);
}
