using Cavra.Actors.Bench.Features.Clients;
using Cavra.Actors.Bench.Features.Lab;

namespace Cavra.Actors.Bench.Features.Table;

/// <summary>The jobs in a database, for one engine.</summary>
/// <param name="name">The database's name, with which the names of its jobs start.</param>
/// <param name="client">The engine's own client, which runs the SQL of its standard input.</param>
/// <param name="load">A script that loads <c>rows.csv</c> into the table as its owner.</param>
internal sealed class SqlFeatures(LabTarget target, string name, string client, string load)
{
    private const string Psql = "psql -X -v ON_ERROR_STOP=1";
    private const string MariaDbAddress = "-h 127.0.0.1 -P $MARIADB_PORT";
    private const string MariaDb = $"mariadb {MariaDbAddress} -u writer shop";
    private const string ExportSql = """ "\copy items TO 'copy.csv' CSV" """;
    private const string ImportSql = """ "\copy items FROM 'rows.csv' CSV" """;
    private const string LoadDataSql = """ "LOAD DATA LOCAL INFILE 'rows.csv' INTO TABLE items FIELDS TERMINATED BY ','" """;

    // About 40 MB.
    private const int MemoryRows = 400_000;

    internal static Feature[] All
    {
        get
        {
            var postgres = new SqlFeatures(LabTarget.Postgres, "postgres", Psql, $"postgres_admin -c {ImportSql} -c 'ANALYZE items'");
            var mariaDb = new SqlFeatures(LabTarget.MariaDb, "mariadb", MariaDb, $"mariadb_admin -e {LoadDataSql}");
            var export = postgres.CreateExport($"{Psql} -c {ExportSql}", isWrapped: true);
            return
            [
                .. postgres.ListStatements(), export, postgres.CreateImport($"{Psql} -c {ImportSql}", isWrapped: true),
                postgres.CreateDump("pg_dump -U reader", "pg_dump"),
                .. mariaDb.ListStatements(), mariaDb.CreateExport($"{MariaDb} -Ne 'SELECT * FROM items' >copy.csv", isWrapped: false),
                mariaDb.CreateImport($"{MariaDb} --local-infile -e {LoadDataSql}", isWrapped: false),
                mariaDb.CreateDump($"mariadb-dump {MariaDbAddress} -u reader --single-transaction shop", "mariadb-dump"),
                export.ForMemory("memory-export", MemoryRows),
                CreateOversizedQuery("memory-rows", "SELECT repeat('x', 10000) FROM generate_series(1, greatest($N / 10, 2000))"),
                CreateOversizedQuery("memory-value", "SELECT repeat('x', greatest($N, 1000) * 1000)"),
            ];
        }
    }

    private string CreateTable =>
        $"{name}_admin <<<'DROP TABLE IF EXISTS items; CREATE TABLE items (id int PRIMARY KEY, name varchar(40), note varchar(100), total int)'";

    private string FillTable => $"{CreateTable}\n{load}";

    private FeatureInterface Cli => Via.Cli($"cavra sql {name} --file command");

    private FeatureInterface Wrap => Via.Wrap($"{client} <command");

    private FeatureInterface Api => Via.ApiCommand("database", name);

    private static SeededItem[] WriteRows(SeededInput input)
    {
        var items = input.CreateItems();
        input.WriteLines("rows.csv", items.Select(item => $"{item.Id},{item.Token},{item.Text},0"));
        return items;
    }

    /// <summary>A query whose result Cavra cuts off, which it must do without holding the rest. It stays too large at any scale.</summary>
    private static Feature CreateOversizedQuery(string job, string sql) => new(job, LabTarget.Postgres, "kB", 20_000, 200_000)
    {
        Interfaces = [Via.Cli($"""cavra sql postgres "{sql}" --csv 2>&1 >rows.csv || true""")],
        Check = "grep incomplete out",
        MeasuresMemory = true,
    };

    private Feature[] ListStatements() =>
    [
        new($"{name}-query", target, "rows", 1, 1_000)
        {
            Generate = input => input.WriteCommand($"SELECT * FROM items WHERE id <= {WriteRows(input).Length} ORDER BY id;"),
            Reset = FillTable,
            Plain = $"{client} <command",
            Interfaces =
            [
                Cli, Via.Prompt($"db:{name}"), Wrap with { MaxSmallRatio = 1 }, Api, CreateMcp("read_sql").SmallOnly,
                Via.ConsoleCommand($"/databases/{name}"),
            ],
            MaxRatios = [1.5, 2],
        },
        new($"{name}-queries", target, "queries", 10, 100)
        {
            Generate = input => input.WriteCommand(WriteRows(input).Select(item => $"SELECT * FROM items WHERE id = {item.Id};")),
            Reset = FillTable,
            Plain = $"{client} <command",
            Interfaces = [Cli, Wrap, Api, CreateMcp("read_sql").SmallOnly],
            MaxRatios = [3, 3],
        },
        CreateChange("update", "rows", FillTable, items => [$"UPDATE items SET total = 1, note = '{items[0].Text}' WHERE id <= {items.Length};"]),
        CreateChange("updates", "statements", FillTable, items =>
            items.Select(item => $"UPDATE items SET total = 1, note = '{item.Text}.' WHERE id = {item.Id};")),
        CreateChange("insert", "rows", CreateTable, items =>
            [$"INSERT INTO items VALUES {string.Join(",\n", items.Select(item => $"({item.Id}, '{item.Token}', '{item.Text}', 1)"))};"]),
    ];

    /// <summary>A change that must set the total of every row to 1, in one transaction.</summary>
    private Feature CreateChange(string job, string unit, string reset, Func<SeededItem[], IEnumerable<string>> createSql) =>
        new($"{name}-{job}", target, unit, 10, 900)
        {
            Generate = input => input.WriteCommand(createSql(WriteRows(input))),
            Reset = reset,
            Plain = $"""{client} <<<"BEGIN; $(<command) COMMIT;" """,
            Interfaces = [Cli, Via.Prompt($"db:{name}", "BEGIN;\n{command}\nCOMMIT;\n:submit"), Wrap, Api, CreateMcp("run_sql")],
            Check = $"{name}_admin <<<'SELECT name FROM items WHERE total = 1 ORDER BY id' | has_tokens",
            IsUndoable = true,
            MaxRatios = [6, 6],
        };

    private Feature CreateExport(string plain, bool isWrapped) => new($"{name}-export", target, "rows", 3_000, 300_000)
    {
        Generate = input => WriteRows(input),
        HasFixedInput = true,
        Setup = FillTable,
        Reset = "rm -f copy.csv",
        Plain = plain,
        Interfaces = ListCopyInterfaces(ExportSql, isWrapped ? plain : null),
        // MariaDB's client separates values by tabs.
        Check = @"tr '\t' , <copy.csv | cmp - rows.csv",
        MaxRatios = [2, 2],
    };

    private Feature CreateImport(string plain, bool isWrapped) => new($"{name}-import", target, "rows", 90, 9_000)
    {
        Generate = input => WriteRows(input),
        Reset = CreateTable,
        Plain = plain,
        Interfaces = ListCopyInterfaces(ImportSql, isWrapped ? plain : null),
        Check = $"{name}_admin <<<'SELECT name FROM items ORDER BY id' | has_tokens",
        IsUndoable = true,
    };

    private Feature CreateDump(string plain, string program) => new($"{name}-dump", target, "rows", 3_000, 300_000)
    {
        Generate = input => WriteRows(input),
        HasFixedInput = true,
        Setup = FillTable,
        Plain = plain,
        Interfaces = [Via.Cli($"cavra do {name} {program}"), Via.Wrap(plain)],
    };

    /// <param name="wrapped">The call of the engine's client, or null if its drop-in does not support the job.</param>
    private FeatureInterface[] ListCopyInterfaces(string sql, string? wrapped)
    {
        var cli = Via.Cli($"cavra sql {name} {sql}");
        return wrapped is null ? [cli] : [cli, Via.Wrap(wrapped)];
    }

    private FeatureInterface CreateMcp(string tool) => Via.Mcp(tool, workspace => new()
    {
        ["database"] = name,
        ["sql"] = workspace.Read("command"),
        ["reason"] = "Benchmark",
        ["ticket_id"] = "BENCH-1",
    });
}
