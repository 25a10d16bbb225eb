using static Cavra.Actors.Runbooks.Databases.DatabaseGrantWriter;

namespace Cavra.Actors.Runbooks.Databases.Engines.MySql;

internal sealed class MySqlGrantWriter : IGrantWriter
{
    public string WriteUsers(string url, string reader, string writer) =>
        WriteScript(QuoteDatabase(url), Quote(reader, '`'), Quote(writer, '`'));

    public string WriteOperations(string url, string reader, string writer, IEnumerable<DatabaseOperation> operations, string? owner)
    {
        var grants = operations.Select(operation => WriteOperation(operation, url, Quote(reader, '`') + "@'%'", Quote(writer, '`') + "@'%'"));
        return $"-- Run this as an administrator. MariaDB runs the /*M! lines, and MySQL the /*! lines.\n{string.Join('\n', grants)}\n";
    }

    private static string QuoteDatabase(string url) => Quote(ReadName(url).Replace("_", @"\_"), '`');

    private static string WriteScript(string database, string reader, string writer) => $"""
        -- Replace each <password> with a quoted password, and % with your workers' addresses.
        CREATE USER {reader}@'%' IDENTIFIED BY <password>;
        CREATE USER {writer}@'%' IDENTIFIED BY <password>;
        GRANT SELECT, SHOW VIEW ON {database}.* TO {reader}@'%';
        GRANT SELECT, INSERT, UPDATE, DELETE ON {database}.* TO {writer}@'%';
        -- Shows other sessions' queries in SHOW PROCESSLIST, including the values in them.
        GRANT PROCESS ON *.* TO {reader}@'%';
        -- Shows the names of the server's other databases, but nothing in them.
        GRANT SHOW DATABASES ON *.* TO {reader}@'%';

        """;

    private static string WriteOperation(DatabaseOperation operation, string url, string reader, string writer) => operation switch
    {
        DatabaseOperation.Monitoring => $"""
            -- monitoring: replication status, statistics, and other sessions' queries with the values in them.
            GRANT PROCESS, REPLICATION CLIENT ON *.* TO {reader};
            /*M!100509 GRANT SLAVE MONITOR ON *.* TO {reader} */;
            GRANT SELECT ON performance_schema.* TO {reader};
            GRANT SELECT ON sys.* TO {reader};
            """,
        DatabaseOperation.Sessions => $"""
            -- sessions: KILL. On MySQL, this right also allows writes while read_only is on.
            /*M!100502 GRANT PROCESS, CONNECTION ADMIN ON *.* TO {writer} */;
            /*!80000 GRANT PROCESS, CONNECTION_ADMIN ON *.* TO {writer} */;
            """,
        DatabaseOperation.Maintenance => $"""
            -- maintenance: ANALYZE, OPTIMIZE, REPAIR, FLUSH and RESET.
            GRANT SELECT, INSERT ON {QuoteDatabase(url)}.* TO {writer};
            GRANT RELOAD ON *.* TO {writer};
            """,
        DatabaseOperation.Schema => $"""
            -- schema: create, alter, truncate and drop tables, views, indexes, procedures, triggers and events, and lock tables.
            GRANT CREATE, ALTER, DROP, INDEX, REFERENCES, CREATE VIEW, CREATE TEMPORARY TABLES ON {QuoteDatabase(url)}.* TO {writer};
            GRANT CREATE ROUTINE, ALTER ROUTINE, TRIGGER, EVENT, LOCK TABLES ON {QuoteDatabase(url)}.* TO {writer};
            """,
        DatabaseOperation.Settings => $"""
            -- settings: SET GLOBAL for any variable. MariaDB has no narrower right than SUPER.
            /*M! GRANT SUPER ON *.* TO {writer} */;
            /*!80000 GRANT SYSTEM_VARIABLES_ADMIN ON *.* TO {writer} */;
            """,
        DatabaseOperation.Users => $"""
            -- users: create, alter and drop accounts, set their passwords, and pass on this user's rights in this database.
            -- On MariaDB, this includes the passwords of administrators.
            GRANT CREATE USER ON *.* TO {writer};
            GRANT SELECT ON {QuoteDatabase(url)}.* TO {writer} WITH GRANT OPTION;
            """,
        DatabaseOperation.Dumps => $"""
            -- dumps: read all tables, and list the databases. The server shows triggers and events only to a user who could also create them.
            GRANT SELECT, SHOW VIEW, TRIGGER, EVENT ON {QuoteDatabase(url)}.* TO {reader};
            GRANT SHOW DATABASES ON *.* TO {reader};
            /*M! GRANT SELECT ON mysql.proc TO {reader} */;
            /*!80020 GRANT SHOW_ROUTINE ON *.* TO {reader} */;
            """,
        DatabaseOperation.Cascades => WriteCascades(url, writer),
        _ => $"""
            -- replication: start, stop and configure a replica, and purge binary logs.
            /*M!100502 GRANT REPLICATION SLAVE ADMIN, BINLOG ADMIN ON *.* TO {writer} */;
            /*!80000 GRANT REPLICATION_SLAVE_ADMIN, BINLOG_ADMIN ON *.* TO {writer} */;
            """,
    };

    private static string WriteCascades(string url, string writer) => $"""
        -- cascades: see the definitions of all tables, but none of their rows, so that a preview finds every foreign key.
        -- MySQL needs this only if it denies this user information_schema.innodb_foreign.
        /*M! GRANT REFERENCES ON *.* TO {writer} */;
        -- To tell whether a change reaches another database's rows, the user must read their keys. Run the statements that this prints.
        SELECT DISTINCT CONCAT('GRANT SELECT (`', REPLACE(c.column_name, '`', '``'), '`) ON `', REPLACE(c.table_schema, '`', '``'), '`.`',
            REPLACE(c.table_name, '`', '``'), '` TO ', {Quote(writer, '\'')}, ';') AS `-- To check other databases, run:`
        FROM information_schema.key_column_usage c JOIN information_schema.referential_constraints k
            ON k.constraint_schema = c.constraint_schema AND k.table_name = c.table_name AND k.constraint_name = c.constraint_name
        WHERE c.referenced_table_schema = {Quote(ReadName(url).Replace(@"\", @"\\"), '\'')} AND c.table_schema <> c.referenced_table_schema
            AND (k.delete_rule NOT IN ('RESTRICT', 'NO ACTION') OR k.update_rule NOT IN ('RESTRICT', 'NO ACTION'));
        """;
}
