using static Cavra.Actors.Runbooks.Databases.DatabaseGrantWriter;

namespace Cavra.Actors.Runbooks.Databases.Engines.Postgres;

internal sealed class PostgresGrantWriter : IGrantWriter
{
    // A member of a role can become that role, so an owner that leads to a superuser is never granted.
    private const string OwnersSql = """
        (SELECT oid::regclass AS name, relowner::regrole AS owner,
                EXISTS (SELECT FROM pg_roles r WHERE rolsuper AND pg_has_role(relowner, r.oid, 'MEMBER')) AS is_superuser
            FROM pg_class WHERE relnamespace = 'public'::regnamespace AND relkind IN ('r', 'p', 'm')
                AND NOT pg_has_role(:'writer', relowner, 'USAGE')) tables
        """;

    private const string OwnershipScript = $"""
        -- The write user joins the roles that own the tables, so it can also alter and drop whatever they own.
        SELECT DISTINCT format('GRANT %s TO %I', owner, :'writer') FROM {OwnersSql}
        WHERE NOT is_superuser \gexec
        SELECT format('ALTER TABLE %s OWNER TO %I;', name, :'writer') AS "Skipped, because a superuser owns them. To include them, run:"
        FROM {OwnersSql}
        WHERE is_superuser;
        """;

    private const string OwnerRoleScript = """
        -- New objects belong to the owner role. Cavra's users get the same rights on them as on the existing ones.
        SELECT CASE WHEN EXISTS (SELECT FROM pg_roles WHERE rolsuper AND pg_has_role(:'owner', oid, 'MEMBER'))
            THEN 'DO $$BEGIN RAISE ''The owner role must not be or lead to a superuser.''; END$$'
            ELSE format('GRANT %I TO %I', :'owner', :'writer') END \gexec
        ALTER DEFAULT PRIVILEGES FOR ROLE :"owner" IN SCHEMA public GRANT SELECT ON TABLES TO :"reader";
        ALTER DEFAULT PRIVILEGES FOR ROLE :"owner" IN SCHEMA public GRANT SELECT ON SEQUENCES TO :"reader";
        """;

    private const string NoOwnerRoleNote =
        "-- New objects will belong to the write user. To have the application's role own them, first run: cavra db edit NAME --owner-role ROLE";

    private const string DumpsScript = """
        -- dumps: read the tables and sequences of every schema. If a table has row-level security, the user also needs BYPASSRLS.
        GRANT pg_read_all_data TO :"reader";
        """;

    private const string UsersScript = """
        -- users: create, alter and drop roles, set their passwords, and let them read this database.
        -- Before PostgreSQL 16, CREATEROLE also lets this user join any role except a superuser, even pg_execute_server_program.
        ALTER ROLE :"writer" CREATEROLE;
        SELECT format('GRANT CONNECT ON DATABASE %I TO %I WITH GRANT OPTION', current_database(), :'writer') \gexec
        GRANT USAGE ON SCHEMA public TO :"writer" WITH GRANT OPTION;
        GRANT SELECT ON ALL TABLES IN SCHEMA public TO :"writer" WITH GRANT OPTION;
        -- From PostgreSQL 16, it needs this for each existing login. Those that lead to a superuser are left out.
        SELECT format('GRANT %I TO %I WITH ADMIN TRUE%s', r.rolname, :'writer',
            CASE WHEN pg_has_role(:'writer', r.oid, 'MEMBER') THEN '' ELSE ', INHERIT FALSE, SET FALSE' END) FROM pg_roles r
        WHERE current_setting('server_version_num')::int >= 160000 AND r.rolcanlogin AND NOT pg_has_role(r.oid, :'writer', 'MEMBER')
            AND NOT EXISTS (SELECT FROM pg_roles s WHERE s.rolsuper AND pg_has_role(r.oid, s.oid, 'MEMBER')) \gexec
        """;

    public string WriteUsers(string url, string reader, string writer) =>
        WriteScript(Quote(ReadName(url), '"'), Quote(reader, '"'), Quote(writer, '"'));

    public string WriteOperations(string url, string reader, string writer, IEnumerable<DatabaseOperation> operations, string? owner) => $"""
        -- Run this with psql in the database, as a superuser. Repeat it for schemas other than public.
        SELECT {Quote(reader, '\'')} AS reader, {Quote(writer, '\'')} AS writer,
            current_setting('server_version_num')::int >= 150000 AS has_15, current_setting('server_version_num')::int >= 170000 AS has_17 \gset
        {string.Join('\n', operations.Select(operation => WriteOperation(operation, owner)))}

        """;

    private static string WriteScript(string database, string reader, string writer) => $"""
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

    private static string WriteOwnerRole(string? owner) =>
        owner is null ? NoOwnerRoleNote : $"SELECT {Quote(owner, '\'')} AS owner \\gset\n{OwnerRoleScript}";

    private static string WriteOperation(DatabaseOperation operation, string? owner) => operation switch
    {
        DatabaseOperation.Monitoring => """
            -- monitoring: statistics, settings, and other sessions' queries with the values in them.
            GRANT pg_monitor TO :"reader";
            """,
        DatabaseOperation.Sessions => """
            -- sessions: find, cancel and end any session except a superuser's.
            GRANT pg_signal_backend, pg_read_all_stats TO :"writer";
            """,
        DatabaseOperation.Maintenance => $"""
            -- maintenance: VACUUM, ANALYZE, REINDEX, CLUSTER, REFRESH, CHECKPOINT, setval, and resetting statistics.
            GRANT UPDATE ON ALL SEQUENCES IN SCHEMA public TO :"writer";
            SELECT format('GRANT EXECUTE ON FUNCTION %s TO %I', oid::regprocedure, :'writer') FROM pg_proc
            WHERE proname IN ('pg_stat_reset', 'pg_stat_reset_shared', 'pg_stat_reset_single_table_counters', 'pg_stat_statements_reset') \gexec
            \if :has_15
            GRANT pg_checkpoint TO :"writer";
            \endif
            \if :has_17
            GRANT pg_maintain TO :"writer";
            \else
            -- Before PostgreSQL 17, only an owner can maintain a table.
            {OwnershipScript}
            \endif
            """,
        DatabaseOperation.Schema => $"""
            -- schema: create, alter, truncate and drop tables and indexes.
            GRANT CREATE ON SCHEMA public TO :"writer";
            ALTER DEFAULT PRIVILEGES FOR ROLE :"writer" IN SCHEMA public GRANT SELECT ON TABLES TO :"reader";
            ALTER DEFAULT PRIVILEGES FOR ROLE :"writer" IN SCHEMA public GRANT SELECT ON SEQUENCES TO :"reader";
            {WriteOwnerRole(owner)}
            {OwnershipScript}
            """,
        DatabaseOperation.Settings => """
            -- settings: reload the configuration, and ALTER SYSTEM for these parameters. Others, such as archive_command, can run programs.
            GRANT EXECUTE ON FUNCTION pg_reload_conf(), pg_rotate_logfile() TO :"writer";
            \if :has_15
            GRANT ALTER SYSTEM ON PARAMETER statement_timeout, lock_timeout, idle_in_transaction_session_timeout, log_min_duration_statement,
                log_lock_waits, work_mem, maintenance_work_mem, max_connections, max_wal_size, autovacuum_vacuum_cost_limit TO :"writer";
            \endif
            """,
        DatabaseOperation.Users => UsersScript,
        DatabaseOperation.Dumps => DumpsScript,
        DatabaseOperation.Cascades => "-- cascades: PostgreSQL shows every foreign key, so this needs no further right.",
        _ => """
            -- replication: manage slots and pause replay. Where pg_hba.conf allows it, this user can then copy all of the server's data.
            ALTER ROLE :"writer" REPLICATION;
            GRANT EXECUTE ON FUNCTION pg_wal_replay_pause(), pg_wal_replay_resume(), pg_switch_wal() TO :"writer";
            """,
    };
}
