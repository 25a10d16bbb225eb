using Cavra.Actors.Runbooks.StepConnectors.Sql;
using Cavra.Actors.Testing;
using Cavra.Actors.Testing.Postgres;
using Cavra.Actors.WorkerAgent.Databases.Engines.Postgres.Rows;
using Cavra.Actors.WorkerAgent.Databases.Rows;
using Npgsql;

namespace Cavra.Actors.WorkerAgent.Tests.Databases.Rows;

/// <summary>Compares previews and undos with the server's own account. <c>CAVRA_ROW_DIFFERENTIAL=COUNT:SEED</c> runs more scripts.</summary>
[Trait("Tier", "Slow")]
public sealed class RowDifferentialTests(ITestOutputHelper output)
{
    private const int ScriptsPerSchema = 10;

    // Defaults under which the text of values is ambiguous or inexact.
    private const string WriterSettings =
        "Options=-cDateStyle=SQL,DMY -cextra_float_digits=-3 -cTimeZone=Asia/Kolkata -cIntervalStyle=sql_standard -cbytea_output=escape";

    private static readonly string DefaultSetting = NightlyRun.IsActive ? "200:1" : "20:1";

    [Theory]
    [NightlyData(14)]
    [InlineData(18)]
    public async Task GeneratedScripts_WithAConcurrentWriter_MatchLogicalDecodingAndAreUndone(int version)
    {
        var settings = Array.ConvertAll((Environment.GetEnvironmentVariable("CAVRA_ROW_DIFFERENTIAL") ?? DefaultSetting).Split(':'), int.Parse);
        await using var server = await TargetPostgresServer.StartAsync(version);
        await using var owner = await server.ConnectAsync("owner");
        await using var other = await server.ConnectAsync("owner", "Options=-csession_replication_role=replica -clock_timeout=50");
        await using var session = new RowChangeSession(_ => server.ConnectAsync("writer", WriterSettings), TimeProvider.System, default);
        var rowCounts = new List<int?>();

        foreach (var seed in Enumerable.Range(settings[1], settings[0] / ScriptsPerSchema))
        {
            var generator = new RowScriptGenerator(seed, hasMerge: version >= 15);
            await ExecuteAsync(owner, generator.CreateSchema());
            await ExecuteAsync(owner, LogicalDecodingOracle.CreateSlotSql);
            var isDone = false;
            var writing = WriteConcurrentlyAsync(other, new Random(seed), () => isDone);
            try
            {
                for (var index = 0; index < ScriptsPerSchema; index++)
                {
                    var script = generator.CreateScript();
                    rowCounts.Add(await CheckScriptAsync(session, owner, script, $"Seed {seed}: {string.Join("; ", script.Select(s => s.Text))}"));
                }
            }
            finally
            {
                // Closing a busy connection throws, which would hide a failed assertion.
                isDone = true;
                await writing;
            }

            (await writing).ShouldBePositive();
            await ExecuteAsync(owner, "SELECT 1 FROM pg_drop_replication_slot('oracle')");
        }

        var refused = rowCounts.Count(count => count is null);
        output.WriteLine($"PostgreSQL {owner.ServerVersion}: {rowCounts.Count} scripts, {refused} refused, {rowCounts.Sum()} rows");
        refused.ShouldBeLessThanOrEqualTo(rowCounts.Count / 20);
        rowCounts.Sum()!.Value.ShouldBeGreaterThan(rowCounts.Count);
    }

    private async Task<int?> CheckScriptAsync(RowChangeSession session, NpgsqlConnection owner, List<SqlStatement> script, string context)
    {
        var original = await ReadContentsAsync(owner, isAfterUndo: false);
        var restorable = await ReadContentsAsync(owner, isAfterUndo: true);
        RowPreview? preview = null;
        var error = await Record.ExceptionAsync(async () => preview = await session.PreviewAsync(script, rehearsesUndo: true));
        (await ReadContentsAsync(owner, isAfterUndo: false)).ShouldBe(original, context);
        if (preview is null)
        {
            (error is RowChangeException or PostgresException).ShouldBeTrue($"{context}\n{error}");
            output.WriteLine($"Refused ({error!.Message}). {context}");
            return null;
        }

        var (saved, outcome) = await session.ApplyAsync(script, preview.Exemptions, found => Task.FromResult(preview.Matches(found.Changes)));
        outcome.ShouldBe(CommitOutcome.Committed, context);
        var decoded = await LogicalDecodingOracle.ReadAsync(owner, saved.PendingTransaction!);
        ShouldEqualDecoding(saved.Changes, decoded, context);
        ShouldEqualDecoding(preview.Changes, decoded, context);

        var stored = SavedRows.Deserialize((saved with { PendingTransaction = null }).Serialize());
        (await session.UndoAsync([stored], undos => undos[0].Conflicts is [])).Outcome.ShouldBe(CommitOutcome.Committed, context);
        (await ReadContentsAsync(owner, isAfterUndo: true)).ShouldBe(restorable, context);
        (await session.UndoAsync([stored], _ => false)).Undos[0].Changes.ShouldBeEmpty(context);
        return saved.Changes.Sum(change => change.Rows.Count);
    }

    private static void ShouldEqualDecoding(IEnumerable<TableChange> changes, List<DecodedRow> decoded, string context)
    {
        var rows = (
            from change in changes
            from row in change.Rows
            from side in new[] { (Sign: -1, Values: row.Old), (Sign: 1, Values: row.New) }
            where side.Values is not null
            let cells = change.Table.Columns.Zip(side.Values).Where(cell => cell.Second is not null)
            select new DecodedRow(change.Table.Name, side.Sign, cells.ToDictionary(cell => cell.First.Name, cell => cell.Second!))).ToList();
        var generated = rows.SelectMany(row => row.Values.Where(v => RowChange.IsGenerated(v.Value)).Select(v => (row.Table, v.Key))).ToHashSet();
        generated.Select(column => column.Key).ShouldBeSubsetOf(["id", "up", "touched", "made", "at", "port"], context);
        LogicalDecodingOracle.Summarize(rows, IsGenerated).ShouldBe(LogicalDecodingOracle.Summarize(decoded, IsGenerated), context);

        bool IsGenerated(string table, string column) => generated.Contains((table, column));
    }

    /// <summary>Reads the scripts' rows. An undo leaves the audit log, and the time and the counter that triggers set.</summary>
    private static Task<string?> ReadContentsAsync(NpgsqlConnection owner, bool isAfterUndo)
    {
        var row = isAfterUndo ? "jsonb_populate_record(t, '{\"touched\": null, \"edits\": null}')" : "t";
        var queries = RowScriptGenerator.Tables.Append("derived").Select(table => $"SELECT concat(tableoid::regclass, {row}) FROM {table} t WHERE n < 1000")
            .Append($"SELECT t::text FROM audit t WHERE NOT {isAfterUndo}");
        return ExecuteAsync(owner, $"SELECT string_agg(r, E'\\n' ORDER BY r) FROM ({string.Join(" UNION ALL ", queries)}) s(r)");
    }

    /// <summary>Changes its own rows. It also locks and rewrites those of the scripts, which causes multixacts and serialization errors.</summary>
    private static async Task<int> WriteConcurrentlyAsync(NpgsqlConnection connection, Random random, Func<bool> isDone)
    {
        var commits = 0;
        await new Poller(TimeSpan.FromMinutes(5), TimeSpan.FromMilliseconds(10)).UntilAsync(async () =>
        {
            var table = random.GetItems(RowScriptGenerator.Tables, 1)[0];
            var error = await Record.ExceptionAsync(() => ExecuteAsync(connection, random.Next(10) switch
            {
                0 => $"UPDATE {table} SET v = v WHERE n = {random.Next(10)}",
                < 5 => $"SELECT 1 FROM {table} FOR KEY SHARE SKIP LOCKED; SELECT 1 FROM pg_sleep(0.005)",
                _ => $"DELETE FROM {table} WHERE n = 1001; INSERT INTO {table} (n) VALUES (1001); UPDATE {table} SET v = v + 1 WHERE n = 1000",
            }));
            commits += error is null ? 1 : 0;
            return isDone();
        });

        return commits;
    }

    private static async Task<string?> ExecuteAsync(NpgsqlConnection connection, string script)
    {
        await using var command = new NpgsqlCommand(script, connection);
        return await command.ExecuteScalarAsync() as string;
    }
}
