using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.WorkerAgent.Databases.Impact;

namespace Cavra.Actors.WorkerAgent.Databases.Engines.Postgres;

internal sealed class PostgresSettingInspector : SettingInspector
{
    // The lookup's own timeouts give way to the server's. The last column tells whether a role or database overrides those.
    private const string ValueSql = """
        SELECT CASE WHEN source = 'session' THEN set_config(name, reset_val, true) ELSE current_setting(name) END,
            (SELECT count(*) FROM pg_catalog.pg_db_role_setting, unnest(setconfig) entry
            WHERE lower(split_part(entry, '=', 1)) = $1 AND setrole IN (0, (SELECT oid FROM pg_catalog.pg_roles WHERE rolname = session_user))
                AND setdatabase IN (0, (SELECT oid FROM pg_catalog.pg_database WHERE datname = current_database())))
        FROM pg_catalog.pg_settings WHERE lower(name) = $1
        """;

    private const string OverrideSql = """
        SELECT substr(entry, length($1::text) + 2) FROM pg_catalog.pg_db_role_setting, unnest(setconfig) entry
        WHERE lower(split_part(entry, '=', 1)) = $1
            AND setrole = CASE WHEN $2 = '' THEN 0 ELSE (SELECT oid FROM pg_catalog.pg_roles WHERE rolname = (parse_ident($2))[1]) END
            AND setdatabase = CASE WHEN $3 = '' THEN 0 ELSE (SELECT oid FROM pg_catalog.pg_database WHERE datname = (parse_ident($3))[1]) END
        """;

    protected override List<Setting> ListSettings(SqlTerms terms)
    {
        var names = terms.Sources;
        Setting? setting = terms.Words switch
        {
            ["alter", "system", "set" or "reset", var name, ..] => new(name),
            ["alter", "database", _, "set" or "reset", not "tablespace" and var name, ..] => new(name, "", names[2]),
            ["alter", "role" or "user", _, "set" or "reset", var name, ..] => new(name, names[2], ""),
            ["alter", "role" or "user", _, "in", "database", _, "set" or "reset", var name, ..] => new(name, names[2], names[5]),
            _ => null,
        };
        return setting is null ? [] : [setting with { Name = setting.Name.Trim('"') }];
    }

    protected override async Task<string?> DescribeAsync(CatalogReader catalog, Setting setting, CancellationToken cancellationToken)
    {
        var name = setting.Name;
        if (setting is { Role: { } role, Database: { } database })
            return await DescribeOverrideAsync(catalog, name, role, database, cancellationToken);
        return await catalog.TryQueryAsync(ValueSql, 2, [name], cancellationToken) switch
        {
            [[var value, "0"]] => $"{name} is currently {FormatValue(name, value)}.",
            [[var value, _]] => $"The server's value of {name} is unknown, because this database or user overrides it with {FormatValue(name, value)}.",
            _ => null,
        };
    }

    private static async Task<string?> DescribeOverrideAsync(
        CatalogReader catalog, string name, string role, string database, CancellationToken cancellationToken)
    {
        if (role.ToLowerInvariant() is "current_user" or "current_role" or "session_user")
            return null;

        var place = string.Join(" in ", new[] { role, database }.Where(part => part.Length > 0));
        var selected = role.Equals("all", StringComparison.OrdinalIgnoreCase) ? "" : role;
        return await catalog.TryQueryAsync(OverrideSql, 1, [name, selected, database], cancellationToken) switch
        {
            [[var value]] => $"{name} is currently {FormatValue(name, value)} for {place}.",
            [] => $"{name} is currently not set for {place}.",
            _ => null,
        };
    }
}
