using System.Text.RegularExpressions;
using Npgsql;

namespace Cavra.Actors.Storage.Schema;

/// <summary>
/// Finds the schema that contains Cavra's tables, or chooses one. The default schema may already contain another application's tables with
/// the same names.
/// </summary>
internal static partial class DatabaseSchema
{
    /// <summary>The schema to use if the default schema contains another application's tables.</summary>
    internal const string Own = "cavra";

    /// <summary>Chooses the schema, creates it if necessary and makes it the connection's search path. Returns its name.</summary>
    internal static async Task<string> EnterAsync(
        NpgsqlConnection connection,
        IReadOnlyList<Migration> migrations,
        CancellationToken cancellationToken
    )
    {
        var usual = await ScalarAsync(connection, "SELECT current_schema()::text", cancellationToken) as string;
        var schema = usual is not null && await IsOursAsync(connection, usual, cancellationToken) ? usual
            : await IsOursAsync(connection, Own, cancellationToken) ? Own
            : usual is not null && !await IsTakenAsync(connection, usual, migrations, cancellationToken) ? usual
            : Own;
        var name = DatabaseLayout.Quote(schema);
        if (schema != usual) await ScalarAsync(connection, $"CREATE SCHEMA IF NOT EXISTS {name}", cancellationToken);
        if (schema != DatabaseLayout.PublicSchema) await ScalarAsync(connection, $"SET search_path = {name}", cancellationToken);
        return schema;
    }

    /// <summary>Grants the writer and reader roles access to the schema. For the <c>public</c> schema, the first migration does this.</summary>
    internal static async Task OpenToAsync(NpgsqlConnection connection, DatabaseLayout layout, CancellationToken cancellationToken)
    {
        if (layout.Schema == DatabaseLayout.PublicSchema) return;
        var names = $"{DatabaseLayout.Quote(layout.Writer)}, {DatabaseLayout.Quote(layout.Reader)}";
        await ScalarAsync(connection, $"GRANT USAGE ON SCHEMA {DatabaseLayout.Quote(layout.Schema)} TO {names}", cancellationToken);
    }

    // Other migration tools also create a `schema_migrations` table, but without these columns. Query the catalog, which shows the columns
    // even if the login cannot read the table: such a login must fail instead of starting with empty tables in another schema.
    private static async Task<bool> IsOursAsync(NpgsqlConnection connection, string schema, CancellationToken cancellationToken)
        => await ScalarAsync(connection, """
            SELECT count(*) = 3 FROM pg_attribute a JOIN pg_class c ON c.oid = a.attrelid JOIN pg_namespace n ON n.oid = c.relnamespace
            WHERE n.nspname = $1 AND c.relname = 'schema_migrations' AND a.attname IN ('version', 'checksum', 'applied_at')
            """, cancellationToken, schema) is true;

    private static async Task<bool> IsTakenAsync(
        NpgsqlConnection connection, string schema, IReadOnlyList<Migration> migrations, CancellationToken cancellationToken)
    {
        string[] names = ["schema_migrations", .. migrations.SelectMany(m => MadeName().Matches(m.Sql)).Select(m => m.Groups["name"].Value)];
        return await ScalarAsync(connection, """
            SELECT EXISTS (SELECT FROM pg_class WHERE relnamespace = to_regnamespace(quote_ident($1)) AND relname = ANY ($2))
            """, cancellationToken, schema, names) is true;
    }

#pragma warning disable CA2100 // Constants and quoted names.
    private static async Task<object?> ScalarAsync(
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

    [GeneratedRegex(
        @"^\s*CREATE\s+(?:UNIQUE\s+)?(?:TABLE|INDEX|SEQUENCE)\s+(?<name>[a-z_]+)\s",
        RegexOptions.CultureInvariant | RegexOptions.Multiline | RegexOptions.ExplicitCapture,
        1000
    )]
    private static partial Regex MadeName();
}
