namespace Cavra.Actors.SystemTests.Wrap;

/// <summary>The data and the calls. Most changes are not idempotent, so one that ran twice shows. <c>#</c> becomes a number.</summary>
public sealed partial class WrappedSqlTests
{
    private const string PostgresSchema = """
        CREATE TABLE people (id int PRIMARY KEY, name text, visits numeric(6, 1) DEFAULT 0, active bool, key bytea);
        INSERT INTO people VALUES (1, 'ann', 1, true, '\x00ff'), (2, 'bob', 20.5, false, NULL), (3, NULL, NULL, NULL, ''),
            (4, E'zoë 漢字, "Z"\n\tsecond\r\x01 line', 300, true, NULL);
        CREATE TABLE visits (person int, note text);
        CREATE FUNCTION visit(person int) RETURNS numeric LANGUAGE sql AS 'UPDATE people SET visits = visits + 1 WHERE id = person RETURNING visits'
        """;

    private const string PsqlFiles = """
        cat >rows.sql <<'END'
        SELECT * FROM people ORDER BY id;
        SELECT name AS "two
        lines", id FROM people WHERE id > 2 ORDER BY id; SELECT name FROM people ORDER BY id \g
        SELECT 1 AS one \gx
        SELECT id FROM people WHERE false;
        END
        cat >formats.sql <<'END'
        \i rows.sql
        \t
        \ir rows.sql
        \x on \\ \echo 'it''s\tnow' expanded :missing
        \i rows.sql
        \t off
        \pset null '(none)'
        \i rows.sql
        \a
        \i rows.sql
        \x
        \f ';'
        \i rows.sql
        \pset footer off
        \pset format csv
        \pset pager off
        \i rows.sql
        \set dry off
        \if :{?missing} \echo `never run` \elif :dry
          DELETE FROM people; \if true \gset \else \q \endif
        \elif :{?dry}
          SELECT \if no \\ 1 /* 1 */ \else \\ 2 \endif \\ AS branch;
        \else
          \! false
        \endif
        \o saved
        \set table people
        SELECT ':table', $$:table;$$, '1'::int, :'table' /* :table; /* nested */ */ FROM :"table" LIMIT 1 -- :table;
        END
        cat >change.sql <<'END'
        -- A comment; with a semicolon
        SET search_path = public;
        INSERT INTO people (id, name) SELECT max(id) + 1, :'name' FROM people RETURNING id, name;
        \echo inserted :name
        UPDATE people SET visits = visits + :step WHERE id < 3;
        SELECT sum(visits) FROM people
        END
        printf 'UPDATE people SET visits = visits + 1;\n\nINSERT INTO people\n  VALUES (1);\n' >failing.sql
        printf '7,"two\nlines"\n' >rows.csv
        cat >import.sql <<'END'
        COPY visits FROM stdin CSV;
        1,a; :name 'b
        2,
        \.
        SELECT count(*), count(note) FROM visits;
        END
        cat >schema.sql <<'END'
        CREATE TABLE :name AS SELECT * FROM people; CREATE UNIQUE INDEX ON :name (id); ALTER TABLE :name ADD note text;
        DO $$ BEGIN RAISE NOTICE 'half; way'; END $$;
        CREATE OR REPLACE VIEW names AS SELECT name FROM people; GRANT SELECT ON names TO public; COMMENT ON VIEW names IS 'x';
        WITH gone AS (SELECT 1 AS id) DELETE FROM :name USING gone WHERE gone.id = :name.id; TRUNCATE :name; DROP VIEW names;
        END

        """;

    private const string MySqlSchema = """
        SET NAMES utf8mb4;
        CREATE TABLE people (id int PRIMARY KEY, name varchar(40), visits decimal(6, 1) DEFAULT 0, seen datetime(3), code varbinary(9), ok bit(1))
            CHARACTER SET utf8mb4;
        INSERT INTO people VALUES (1, 'ann', 1, '2020-01-02 03:04:05.1', 'a\0b', 1), (2, 'bob', 20.5, '2020-01-02', NULL, 0),
            (3, NULL, NULL, NULL, '', NULL), (4, 'zoë 漢字\\\n\tsecond', 300, NULL, NULL, NULL)
        """;

    private const string MySqlFiles = """
        cat >rows.sql <<'END'
        SELECT * FROM people ORDER BY id; # a comment; with a semicolon
        SELECT 1e15, 1e14, 1.5e-7, -1.25e-20, 0e0, round(2.5e0, 2), cast(0.1 AS float), cast('1:02:03' AS time(2)), ';' AS `a;b`, NULL;
        SELECT id, name FROM people ORDER BY id\G
        SELECT id FROM people WHERE false
        END
        cat >change.sql <<'END'
        START TRANSACTION;
        SET @next = (SELECT max(id) + 1 FROM people);
        INSERT INTO people (id, name) VALUES (@next, 'O\'Hara');
        UPDATE people SET visits = visits + id - 1 WHERE id < 3;
        SELECT ROW_COUNT();
        COMMIT;
        SELECT sum(visits) FROM people;
        END
        cat >program.sql <<'END'
        DELIMITER //
        CREATE OR REPLACE PROCEDURE visit() BEGIN UPDATE people SET visits = visits + 1; SELECT count(*) FROM people; SELECT 'done'; END//
        DELIMITER ;
        CALL visit();
        END

        """;

    private static readonly string[] PsqlCalls =
    [
        "psql -f formats.sql",
        """psql -v name="O'Hara" --set=step=# <change.sql""",
        "psql -q -f failing.sql",
        "psql -f import.sql",
        "psql -tAc 'SELECT count(*) FROM people' -c 'SELECT * FROM missing'",
    ];

    private static readonly string[] NightlyPsqlCalls =
    [
        "psql -v name=copy# -f schema.sql",
        "psql -qAtF , -R ';' -P null=- -f rows.sql",
        "psql -Az0 -o saved -f - <rows.sql",
        "psql --csv -x -f rows.sql",
        "psql -a -f rows.sql",
        "psql -e <rows.sql",
        "psql -f absent.sql",
        "pg_dump -Ox -t people --restrict-key=key -f saved",
        """psql -c '\q'""",
        "psql -tc 'SELECT visit(#)'",
        "psql -c 'DELETE FROM people WHERE id = # + 3; UPDATE people SET active = NOT active'",
        """psql -c "\copy (SELECT * FROM people ORDER BY id) TO 'saved' CSV HEADER" """,
        """psql -c "\copy (SELECT * FROM people ORDER BY id) TO saved (FORMAT binary)" """,
        """psql -c "\copy visits FROM 'rows.csv' CSV" -c 'SELECT count(*) FROM visits'""",
        """psql -c '\copy visits (person, note) FROM stdin CSV' <rows.csv""",
        "psql -c 'CREATE TEMP TABLE new (LIKE visits)' -c 'COPY new FROM STDIN CSV' -c 'TABLE new' <rows.csv",
        "psql -c 'COPY (SELECT * FROM people ORDER BY id) TO STDOUT'",
        "env psql -c 'VACUUM people' -c 'UPDATE people SET visits = visits + #'",
        "env psql <<<'BEGIN; UPDATE people SET visits = visits + #; COMMIT; BEGIN; SELECT 1; ROLLBACK'",
        """env PGTZ=Asia/Tokyo PGOPTIONS='-c search_path=pg_catalog,public' psql -Atc "SELECT to_timestamp(0), current_schemas(false)" """,
    ];

    private static readonly string[] MySqlCalls =
    [
        "mysql $DB <rows.sql",
        "mariadb -D $DB --table -e 'source rows.sql'",
        "mysql -N $DB <change.sql",
        "mysql $DB -sNe $'SELECT #;\\nSELECT * FROM missing'",
    ];

    private static readonly string[] NightlyMySqlCalls =
    [
        "mysql $DB <program.sql",
        "mariadb-dump --compact --skip-triggers $DB people",
        "mysql $DB -BNr <rows.sql",
        "mysql $DB -tN <rows.sql",
        "mysql $DB -s <rows.sql",
        "mysql $DB -EN <rows.sql",
        """mysql -e "use $DB; SELECT count(*) FROM people" """,
        """mysql --defaults-extra-file=<(printf '[mysql]\nskip-column-names\ndatabase=%s\n' $DB) -e 'SELECT max(id) FROM people'""",
        "mysql $DB -e 'INSERT INTO people (id) VALUES (1)'",
        "mysql $DB -e 'CREATE TABLE copy# AS SELECT * FROM people; UPDATE copy# SET visits = 1; SELECT ROW_COUNT()'",
    ];
}
