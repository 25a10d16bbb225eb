using System.Text.RegularExpressions;
using Npgsql;

namespace Cavra.Actors.Storage.Schema;

/// <summary>
/// Finds the schema that holds the installation's tables, or chooses one: a database may have tables of the same names from another program.
/// </summary>
internal static partial class DatabaseSchema
{
    /// <summary>The schema taken where the usual one holds somebody else's tables.</summary>
    internal const string Own = "cavra";

    /// <summary>The schema, made if need be; the connection works in it from here on.</summary>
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

    /// <summary>Lets the daily roles in; to the usual schema the first migration does.</summary>
    internal static async Task OpenToAsync(NpgsqlConnection connection, DatabaseLayout layout, CancellationToken cancellationToken)
    {
        if (layout.Schema == DatabaseLayout.PublicSchema) return;
        var names = $"{DatabaseLayout.Quote(layout.Writer)}, {DatabaseLayout.Quote(layout.Reader)}";
        await ScalarAsync(connection, $"GRANT USAGE ON SCHEMA {DatabaseLayout.Quote(layout.Schema)} TO {names}", cancellationToken);
    }

    // Other migration tools have a schema_migrations too, without these columns. Asked of the catalog, which shows them also to a login that may not
    // read the table:
    // that one must be refused and not begin with empty tables elsewhere.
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
