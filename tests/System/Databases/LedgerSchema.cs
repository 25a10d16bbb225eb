namespace Cavra.Actors.SystemTests.Databases;

/// <summary>A ledger whose triggers maintain balances and an audit log. <c>~</c> stands for the schema.</summary>
internal static class LedgerSchema
{
    /// <summary>The concurrent writer's entries have this ID or a higher one.</summary>
    internal const int FirstWriterId = 1000;

    private const string Tables = """
        CREATE TABLE ~.balances (id int PRIMARY KEY, total int);
        CREATE TABLE ~.entries (id int PRIMARY KEY, account int, amount int CHECK (amount > 0), settled boolean);
        CREATE TABLE ~.audit (id serial PRIMARY KEY, entry int, amount int);
        CREATE TABLE ~.notes (id int PRIMARY KEY, body text);
        """;

    private const string Add =
        "UPDATE ~.balances SET total = total + NEW.amount WHERE id = NEW.account; INSERT INTO ~.audit (entry, amount) VALUES (NEW.id, NEW.amount);";

    private const string Subtract =
        "UPDATE ~.balances SET total = total - OLD.amount WHERE id = OLD.account; INSERT INTO ~.audit (entry, amount) VALUES (OLD.id, -OLD.amount);";

    private const string Rows = "INSERT INTO ~.balances VALUES (1, 0), (2, 0), (3, 0); INSERT INTO ~.notes VALUES (0, 'kept');";

    internal const string Postgres = $"""
        DROP SCHEMA IF EXISTS ~ CASCADE; CREATE SCHEMA ~ AUTHORIZATION writer; SET LOCAL ROLE writer; {Tables} {Rows}
        CREATE FUNCTION ~.post() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
            IF TG_OP <> 'INSERT' THEN {Subtract} END IF;
            IF TG_OP <> 'DELETE' THEN {Add} END IF;
            RETURN NULL;
        END $$;
        CREATE TRIGGER post AFTER INSERT OR UPDATE OR DELETE ON ~.entries FOR EACH ROW EXECUTE FUNCTION ~.post();
        INSERT INTO ~.entries SELECT generate_series(1, 20), 1, 100, true
        """;

    internal const string MariaDb = $"""
        CREATE OR REPLACE DATABASE ~; {Tables} {Rows}
        CREATE TRIGGER ~.added AFTER INSERT ON ~.entries FOR EACH ROW BEGIN {Add} END;
        CREATE TRIGGER ~.changed AFTER UPDATE ON ~.entries FOR EACH ROW BEGIN {Subtract} {Add} END;
        CREATE TRIGGER ~.removed AFTER DELETE ON ~.entries FOR EACH ROW BEGIN {Subtract} END;
        INSERT INTO ~.entries SELECT seq, 1, 100, true FROM seq_1_to_20
        """;

    /// <param name="includesWriter">Whether to include what the concurrent writer changes.</param>
    internal static string CreateDumpSql(string schema, bool isPostgres, bool includesWriter) => $"""
        SELECT {(isPostgres ? "string_agg(line, ',' ORDER BY line)" : "group_concat(line ORDER BY line)")} FROM (
            SELECT concat_ws(' ', 'entry', id, account, amount, settled) line FROM ~.entries WHERE {includesWriter} OR id < {FirstWriterId}
            UNION ALL SELECT concat_ws(' ', 'audit', entry, amount) FROM ~.audit WHERE {includesWriter} OR entry < {FirstWriterId}
            UNION ALL SELECT concat_ws(' ', 'balance', id, total) FROM ~.balances WHERE {includesWriter}
            UNION ALL SELECT concat_ws(' ', 'note', id, body) FROM ~.notes
            UNION ALL SELECT concat(column_name) FROM information_schema.columns WHERE table_schema = '~' AND table_name = 'notes') dump
        """.Replace("~", schema);
}
