using Cavra.Actors.Databases;

namespace Cavra.Actors.Runbooks.Databases;

/// <summary>Writes the SQL that creates a database's read and write users.</summary>
public static partial class DatabaseGrantWriter
{
    public static string WriteScript(InventoryDatabase database)
    {
        var script = database.IsPostgres
            ? WritePostgresScript(Quote(ReadName(database.Url), '"'), Quote(database.ReadUser, '"'), Quote(database.WriteUser, '"'))
            : WriteMySqlScript(QuoteMySqlDatabase(database.Url), Quote(database.ReadUser, '`'), Quote(database.WriteUser, '`'));
        return $"""
            -- These users can read and change rows. For other work, such as ending a session or maintaining a table, choose from:
            --   cavra db grants {database.Name} --for {string.Join(',', OperationNames)}
            {script}
            """;
    }

    private static string ReadName(string url) => Uri.UnescapeDataString(new Uri(url).AbsolutePath[1..]);

    private static string QuoteMySqlDatabase(string url) => Quote(ReadName(url).Replace("_", @"\_"), '`');

    private static string Quote(string name, char quote) => quote + name.Replace(quote.ToString(), new string(quote, 2)) + quote;

    private static string WritePostgresScript(string database, string reader, string writer) => $"""
        -- Run this with psql in the database, as the role that creates its tables. Repeat the grants for other schemas.
        -- If that role lacks CREATEROLE, run it as a superuser, and add FOR ROLE with that role to each ALTER DEFAULT PRIVILEGES.
        CREATE ROLE {reader} LOGIN;
        CREATE ROLE {writer} LOGIN;
        GRANT CONNECT ON DATABASE {database} TO {reader}, {writer};
        GRANT USAGE ON SCHEMA public TO {reader}, {writer};
        GRANT SELECT ON ALL TABLES IN SCHEMA public TO {reader};
        GRANT SELECT, INSERT, UPDATE, DELETE ON ALL TABLES IN SCHEMA public TO {writer};
        GRANT SELECT ON ALL SEQUENCES IN SCHEMA public TO {reader}, {writer};
        GRANT USAGE ON ALL SEQUENCES IN SCHEMA public TO {writer};
        ALTER DEFAULT PRIVILEGES IN SCHEMA public GRANT SELECT ON TABLES TO {reader};
        ALTER DEFAULT PRIVILEGES IN SCHEMA public GRANT SELECT, INSERT, UPDATE, DELETE ON TABLES TO {writer};
        ALTER DEFAULT PRIVILEGES IN SCHEMA public GRANT USAGE ON SEQUENCES TO {writer};
        ALTER DEFAULT PRIVILEGES IN SCHEMA public GRANT SELECT ON SEQUENCES TO {reader}, {writer};
        -- Shows other sessions' queries in pg_stat_activity, including the values in them.
        SELECT rolsuper OR pg_has_role('pg_monitor', 'USAGE WITH ADMIN OPTION') OR current_setting('server_version_num')::int < 160000
            AS can_grant_monitor FROM pg_roles WHERE rolname = current_user \gset
        \if :can_grant_monitor
        GRANT pg_monitor TO {reader};
        \else
        \echo To show the queries of other sessions, ask a superuser to grant pg_monitor to the read user.
        \endif
        -- Row-level security hides rows from both users. To exempt them, run as a superuser:
        -- ALTER ROLE {reader} BYPASSRLS; ALTER ROLE {writer} BYPASSRLS;
        \password {reader}
        \password {writer}

        """;

    private static string WriteMySqlScript(string database, string reader, string writer) => $"""
        -- Replace each <password> with a quoted password, and % with your workers' addresses.
        CREATE USER {reader}@'%' IDENTIFIED BY <password>;
        CREATE USER {writer}@'%' IDENTIFIED BY <password>;
        GRANT SELECT, SHOW VIEW ON {database}.* TO {reader}@'%';
        GRANT SELECT, INSERT, UPDATE, DELETE ON {database}.* TO {writer}@'%';
        -- Shows other sessions' queries in SHOW PROCESSLIST, including the values in them.
        GRANT PROCESS ON *.* TO {reader}@'%';

        """;
}
