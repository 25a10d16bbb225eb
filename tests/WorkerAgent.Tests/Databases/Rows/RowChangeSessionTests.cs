using Cavra.Actors.Testing.Postgres;
using Cavra.Actors.WorkerAgent.Databases.Engines.Postgres.Rows;
using Cavra.Actors.WorkerAgent.Databases.Rows;
using Npgsql;

namespace Cavra.Actors.WorkerAgent.Tests.Databases.Rows;

public sealed class RowServerFixture : IAsyncLifetime
{
    internal TargetPostgresServer Server { get; private set; } = null!;

    public async ValueTask InitializeAsync() => Server = await TargetPostgresServer.StartAsync();

    public ValueTask DisposeAsync() => Server.DisposeAsync();
}

[Trait("Tier", "Slow")]
public sealed partial class RowChangeSessionTests(RowServerFixture fixture) : IClassFixture<RowServerFixture>, IAsyncLifetime
{
    private const string Original = "(1,new,10) (2,new,20) (1,1)";
    private const string Pay = "UPDATE orders SET status = 'paid' WHERE id = 1";
    private const string Function = "CREATE FUNCTION f() RETURNS trigger LANGUAGE plpgsql SECURITY DEFINER AS $$ BEGIN ";
    private const string BeforeUpdate = "; RETURN NEW; END $$; CREATE TRIGGER f BEFORE UPDATE ON orders FOR EACH ROW EXECUTE FUNCTION f()";

    private readonly TargetPostgresServer _server = fixture.Server;
    private readonly CommitCuttingProxy _proxy = new(fixture.Server.Port);
    private RowChangeSession _session = null!;

    public async ValueTask InitializeAsync()
    {
        _session = new(_ => _server.ConnectAsync("writer", $"Port={_proxy.Port}"), TimeProvider.System, default);
        await _server.ExecuteAsync("""
            DROP SCHEMA public CASCADE; CREATE SCHEMA public;
            CREATE TABLE orders (id int PRIMARY KEY, status text, amount int);
            CREATE TABLE items (id int GENERATED ALWAYS AS IDENTITY PRIMARY KEY, up int REFERENCES orders ON DELETE CASCADE);
            INSERT INTO orders VALUES (1, 'new', 10), (2, 'new', 20); INSERT INTO items (up) VALUES (1)
            """);
    }

    public async ValueTask DisposeAsync()
    {
        (await _server.ExecuteAsync("SELECT count(*) FROM pg_stat_activity WHERE state LIKE 'idle in%'")).ShouldBe("0");
        await _session.DisposeAsync();
        _proxy.Dispose();
    }

    [Theory]
    [InlineData("", "TRUNCATE items", "42601")]
    [InlineData("", "DELETE FROM items; COMMIT", "multiple commands")]
    [InlineData("", "SELECT 1", "only INSERT")]
    [InlineData("", "INSERT INTO items (up) VALUES (9)", "items_up_fkey")]
    [InlineData("", "UPDATE orders SET amount = random() * 1e9", "different effect")]
    [InlineData("", "UPDATE items SET id = DEFAULT", "cannot be undone")]
    [InlineData("", "UPDATE orders SET amount = lo_creat(-1)", "pg_largeobject")]
    [InlineData("", "INSERT INTO orders SELECT generate_series(3, 2000000000)", "10,000 rows")]
    [InlineData("", "WITH i AS (INSERT INTO orders SELECT generate_series(3, 10003)) SELECT 1", "10,000 rows")]
    [InlineData("", "UPDATE orders SET status = repeat('x', 9000000)", "too large")]
    [InlineData("REVOKE INSERT ON items FROM writer", "DELETE FROM orders", "cannot be undone")]
    [InlineData("REVOKE SELECT ON items FROM writer", "DELETE FROM orders", "permission denied")]
    [InlineData("ALTER TABLE items ENABLE ROW LEVEL SECURITY", "DELETE FROM orders", "row-level security")]
    [InlineData(Function + "TRUNCATE items" + BeforeUpdate, Pay, "Only changes to")]
    [InlineData(Function + "NEW.status = greatest(OLD.status, NEW.status)" + BeforeUpdate, Pay, "prevents restoring")]
    [InlineData("CREATE EXTENSION postgres_fdw; CREATE SERVER s FOREIGN DATA WRAPPER postgres_fdw; CREATE FOREIGN TABLE far (a int) SERVER s",
        "DELETE FROM far", "foreign table")]
    public async Task InexactOrIrreversibleChange_Preview_IsRefusedAndChangesNothing(string setup, string sql, string reason)
    {
        await _server.ExecuteAsync($"SELECT 1; {setup}");

        var error = await Record.ExceptionAsync(() => PreviewAsync(sql));

        error.ShouldNotBeNull().Message.ShouldContain(reason);
        (await ReadAsync()).ShouldBe(Original);
    }

    [Theory]
    [InlineData(Pay, "UPDATE orders SET amount = 11", true)]
    [InlineData(Pay, "UPDATE orders SET status = 'held'", false)]
    [InlineData("UPDATE orders SET status = 'paid' WHERE amount = 10", "UPDATE orders SET amount = 30 - amount", false)]
    [InlineData("DELETE FROM orders", "INSERT INTO items (up) VALUES (2)", false)]
    [InlineData("INSERT INTO items (up) VALUES (2)", "INSERT INTO items (up) VALUES (1)", true)]
    public async Task WriteAfterThePreview_Apply_CommitsOnlyTheSameEffect(string sql, string write, bool isCommitted)
    {
        var preview = await PreviewAsync(sql);
        await _server.ExecuteAsync(write);
        var before = await ReadAsync();

        await _session.ApplyAsync([new(sql, [])], new(), saved => Task.FromResult(preview.Matches(saved.Changes)));

        (await ReadAsync() != before).ShouldBe(isCommitted);
    }

    [Theory]
    [InlineData(Pay, "UPDATE orders SET status = 'sent', amount = 11 WHERE id = 1", "orders", "(1,new,11) (2,new,20) (1,1)")]
    [InlineData(Pay, "DELETE FROM orders WHERE id = 1", "orders", "(1,new,10) (2,new,20)")]
    [InlineData("DELETE FROM orders WHERE id = 1", "INSERT INTO orders VALUES (1, 'other', 0)", "orders", Original)]
    [InlineData("INSERT INTO orders VALUES (3)", "INSERT INTO items (up) VALUES (3)", "items", Original)]
    public async Task WriteAfterTheCommit_Undo_ReportsAConflictAndRestoresOnlyIfConfirmed(string sql, string write, string table, string restored)
    {
        var saved = await CommitAsync(sql);
        await _server.ExecuteAsync(write);
        var before = await ReadAsync();

        var (undos, _) = await _session.UndoAsync([saved], _ => false);

        undos[0].Conflicts.ShouldHaveSingleItem().Table.Name.ShouldBe($"public.{table}");
        (await ReadAsync()).ShouldBe(before);
        await _session.UndoAsync([saved], _ => true);
        (await ReadAsync()).ShouldBe(restored);
    }

    [Fact]
    public async Task RoundedTimeVersionAndAuditTriggers_TwoChangesOfARow_AreUndoneTogetherWithoutAConflict()
    {
        await _server.ExecuteAsync($"""
            ALTER TABLE orders ADD at timestamp(0), ADD version int DEFAULT 1; CREATE TABLE audit (entry jsonb, tx bigint);
            {Function} NEW.at = now(); NEW.version = OLD.version + 1; INSERT INTO audit VALUES (to_jsonb(NEW), txid_current()) {BeforeUpdate}
            """);
        var first = await CommitAsync(Pay);
        var second = await CommitAsync("UPDATE orders SET status = 'sent'");

        var (undos, _) = await _session.UndoAsync([second, first], _ => true);

        first.Exemptions.TriggerColumns.ShouldBe(["public.orders.at", "public.orders.version"], ignoreOrder: true);
        undos.SelectMany(undo => undo.Conflicts).ShouldBeEmpty();
        (await ReadAsync()).ShouldBe(Original);
        (await _server.ExecuteAsync("SELECT count(*) FROM audit")).ShouldBe("6");
    }

    [Fact]
    public async Task RowsAtTheLimit_AreChangedAndUndone_AndACascadeByKeyScansNoTable()
    {
        await _server.ExecuteAsync("""
            INSERT INTO orders SELECT generate_series(3, 10000), 'new'; INSERT INTO items (up) SELECT id FROM orders;
            CREATE INDEX ON items (up); ANALYZE orders, items
            """);
        await using (var writer = new RowConnection(await _server.ConnectAsync("writer"), default))
        await using (var observer = new RowConnection(await _server.ConnectAsync("writer"), default))
        await using (var transaction = new RowTransaction(writer, observer))
        {
            await transaction.BeginAsync(_session.StatementTimeout);
            var capture = new RowCapture(transaction);
            await new RowUndoer(capture, new(await capture.RunAsync([new("DELETE FROM orders WHERE id = 1", [])]), new())).UndoAsync();
            foreach (var connection in new[] { writer, observer })
                (await connection.ExecuteAsync("SELECT sum(seq_scan)::text FROM pg_stat_xact_user_tables")).ShouldBe("0");
        }

        var before = await ReadAsync();
        var saved = await CommitAsync("UPDATE orders SET status = 'paid'");
        await _session.UndoAsync([saved], _ => true);

        saved.Changes.ShouldHaveSingleItem().Updated.ShouldBe(10_000);
        (await ReadAsync()).ShouldBe(before);
    }

    [Fact]
    public async Task PartitionCreatedAfterTheSnapshot_ReceivesARow_IsRefusedAndNotOverlooked()
    {
        await _server.ExecuteAsync("CREATE TABLE parted (a int) PARTITION BY LIST (a)");
        await using var writer = new RowConnection(await _server.ConnectAsync("writer"), default);
        await using var observer = new RowConnection(await _server.ConnectAsync("writer"), default);
        await using var transaction = new RowTransaction(writer, observer);
        await transaction.BeginAsync(_session.StatementTimeout);
        await _server.ExecuteAsync("CREATE TABLE late PARTITION OF parted DEFAULT");

        await Should.ThrowAsync<RowChangeException>(() => new RowCapture(transaction).RunAsync([new("INSERT INTO parted VALUES (1)", [])]));
    }

    [Fact]
    public async Task RowLockedByAnother_Preview_FailsWithALockTimeout()
    {
        await using var other = new RowConnection(await _server.ConnectAsync("owner"), default);
        await other.ExecuteAsync($"BEGIN; {Pay}");

        (await Should.ThrowAsync<PostgresException>(() => PreviewAsync(Pay))).SqlState.ShouldBe(PostgresErrorCodes.LockNotAvailable);
        await other.RollBackAsync();
    }

    [Theory]
    [InlineData(false, null)]
    [InlineData(true, null)]
    [InlineData(false, 0)]
    [InlineData(false, 20)]
    [InlineData(true, 20)]
    public async Task LostCommit_WithOrWithoutACrash_IsResolvedAndUndone(bool isDelivered, int? transactionsAfterCrash)
    {
        var cut = _proxy.CutNextCommitAsync(isDelivered, async () =>
        {
            if (transactionsAfterCrash is not { } count)
                return;
            await _server.CrashAsync();
            await _server.RecoverAsync();
            // One of these reuses the lost transaction's ID.
            await _server.ExecuteAsync($"DO $$ BEGIN FOR i IN 1..{count} LOOP PERFORM pg_current_xact_id(); COMMIT; END LOOP; END $$");
        });

        var (saved, outcome) = await _session.ApplyAsync([new(Pay, [])], new(), _ => Task.FromResult(true));

        await cut;
        outcome.ShouldBe(isDelivered ? CommitOutcome.Committed : CommitOutcome.NotCommitted);
        (await ReadAsync() != Original).ShouldBe(isDelivered);
        (await _session.UndoAsync([saved], undos => undos.TrueForAll(undo => undo.Conflicts is []))).Outcome.ShouldBe(CommitOutcome.Committed);
        (await ReadAsync()).ShouldBe(Original);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task LostCommitOfAnUndo_Retry_RestoresRowsWithoutAKeyOnce(bool isDelivered)
    {
        await _server.ExecuteAsync("CREATE TABLE twins AS SELECT 1 AS a FROM generate_series(1, 3)");
        var saved = await CommitAsync("DELETE FROM twins WHERE ctid = '(0,1)'");
        var cut = _proxy.CutNextCommitAsync(isDelivered, () => Task.CompletedTask);

        (await _session.UndoAsync([saved], _ => true)).Outcome.ShouldBe(isDelivered ? CommitOutcome.Committed : CommitOutcome.NotCommitted);
        await cut;
        await _session.UndoAsync([saved], _ => true);

        (await _server.ExecuteAsync("SELECT count(*) FROM twins")).ShouldBe("3");
    }

    [Fact]
    public async Task LostCommit_RowsChangedBeforeTheServerIsAsked_IsUnknown()
    {
        var cut = _proxy.CutNextCommitAsync(isDelivered: true, () => _server.ExecuteAsync("UPDATE orders SET status = 'other'"));

        (await _session.ApplyAsync([new(Pay, [])], new(), _ => Task.FromResult(true))).Outcome.ShouldBe(CommitOutcome.Unknown);
        await cut;
    }

    private Task<RowPreview> PreviewAsync(string sql) => _session.PreviewAsync([new(sql, [])], rehearsesUndo: true);

    private async Task<SavedRows> CommitAsync(string sql)
    {
        var preview = await PreviewAsync(sql);
        var result = await _session.ApplyAsync([new(sql, [])], preview.Exemptions, saved => Task.FromResult(preview.Matches(saved.Changes)));
        result.Outcome.ShouldBe(CommitOutcome.Committed);
        return SavedRows.Deserialize(result.Saved.Serialize());
    }

    private Task<string?> ReadAsync() => _server.ExecuteAsync("""
        SELECT concat_ws(' ', (SELECT string_agg((id, status, amount)::text, ' ' ORDER BY id) FROM orders),
            (SELECT string_agg(i::text, ' ' ORDER BY id) FROM items i))
        """);
}
