using System.IO.Compression;
using System.Text.Json.Nodes;
using Cavra.Actors.Runbooks.StepConnectors.Sql;
using Cavra.Actors.WorkerAgent.Databases.Rows;

namespace Cavra.Actors.WorkerAgent.Tests.Databases.Rows;

public sealed partial class RowChangeSessionTests
{
    private const string Always = "INSERT OR UPDATE OR DELETE";
    private const string Totals = "CREATE TABLE totals (id int PRIMARY KEY, total int, note text); INSERT INTO totals VALUES (1, 30);";
    private const string KeylessTotals = "CREATE TABLE totals AS SELECT 30 AS total;";
    private const string StampedTotals = Totals + "ALTER TABLE totals ADD updated_at timestamptz;";
    private const string StampTrigger = "CREATE FUNCTION stamp() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN NEW.updated_at = now(); RETURN NEW; END $$;"
        + "CREATE TRIGGER stamp BEFORE UPDATE ON totals FOR EACH ROW EXECUTE FUNCTION stamp()";

    private const string Add = "UPDATE totals SET total = total + coalesce(NEW.amount, 0) - coalesce(OLD.amount, 0)";
    private const string Audit = "CREATE TABLE audit (id serial PRIMARY KEY, entry text, up int);";
    private const string CascadingAudit = Audit + "ALTER TABLE audit ADD FOREIGN KEY (up) REFERENCES orders ON DELETE CASCADE;";
    private const string Log = "INSERT INTO audit (entry, up) VALUES (TG_OP, NEW.id)";
    private const string Delete = "DELETE FROM orders WHERE id = 2";
    private const string Insert = "INSERT INTO orders VALUES (3, 'new', 5)";
    private const string LaterInsert = "INSERT INTO orders VALUES (9, 'new', 1000)";
    private const string Nothing = "SELECT 1";

    private const string Partitions = " PARTITION BY LIST (zone); CREATE TABLE one PARTITION OF parted FOR VALUES IN (1); "
        + "CREATE TABLE rest PARTITION OF parted DEFAULT; INSERT INTO parted VALUES (1, 1, 0)";

    private const string Parted = "CREATE TABLE parted (id int, zone int, v int, PRIMARY KEY (id, zone))" + Partitions;

    [Theory]
    [InlineData(Totals, Always, Add, Delete, LaterInsert, "1030")]
    [InlineData(Totals, Always, Add, Insert, LaterInsert, "1030")]
    [InlineData(StampedTotals, Always, Add + ", updated_at = now()", Delete, LaterInsert, "1030")]
    [InlineData(StampedTotals + StampTrigger, Always, Add, Delete, LaterInsert, "1030")]
    [InlineData(StampedTotals + StampTrigger, Always, Add, Insert, LaterInsert, "1030")]
    [InlineData(KeylessTotals, Always, Add, Delete, LaterInsert, "1030")]
    [InlineData(Totals, Always, "UPDATE totals SET total = total + 1", Pay, LaterInsert, "33")]
    [InlineData(Totals + "UPDATE totals SET total = 20;", Always, "UPDATE totals SET total = (SELECT max(amount) FROM orders)",
        "UPDATE orders SET amount = 2000 WHERE id = 1", LaterInsert, "1000")]
    [InlineData(Totals + "UPDATE totals SET total = 10;", "UPDATE", "UPDATE totals SET total = NEW.amount",
        "UPDATE orders SET amount = 7 WHERE id = 1", "INSERT INTO totals VALUES (2, 7)", "20")]
    [InlineData(Totals, Always, "INSERT INTO totals VALUES (2, 0) ON CONFLICT DO NOTHING;" + Add + " WHERE id = 2", Insert, LaterInsert, "1030")]
    [InlineData(Totals, "INSERT", Add, Insert, Nothing, "30")]
    [InlineData(Totals, "INSERT", Add, Delete, LaterInsert, "1030")]
    [InlineData("CREATE TABLE totals AS SELECT n, 15 AS total FROM generate_series(1, 2) n", "INSERT OR DELETE",
        "UPDATE totals SET total = total + 1 WHERE (n = 1) = (TG_OP = 'INSERT')", Insert, "UPDATE totals SET n = n WHERE n = 2", "30")]
    [InlineData(Totals, "DELETE", "DELETE FROM totals", Delete, LaterInsert, "30")]
    public async Task TriggerMaintainsATotal_Undo_KeepsItRight(string setup, string events, string body, string sql, string write, string total)
    {
        await CreateTriggerAsync(setup, events, body);
        var saved = await CommitAsync(sql);
        await _server.ExecuteAsync(write);

        await UndoWithoutConflictsAsync(saved);

        (await _server.ExecuteAsync("SELECT sum(total) FROM totals")).ShouldBe(total);
        (await ReadAsync())!.Replace(" (9,new,1000)", "").ShouldBe(Original);
        (await _session.UndoAsync([saved], _ => false)).Undos[0].Changes.ShouldBeEmpty();
    }

    [Fact]
    public async Task TotalInTheSameTable_Undo_KeepsItRight()
    {
        await CreateTriggerAsync("", "INSERT OR DELETE", "UPDATE orders SET amount = amount + coalesce(NEW.amount, -OLD.amount) WHERE id = 1");
        var saved = await CommitAsync(Delete);
        await _server.ExecuteAsync(LaterInsert);

        await UndoWithoutConflictsAsync(saved);

        (await ReadAsync()).ShouldBe("(1,new,1010) (2,new,20) (9,new,1000) (1,1)");
    }

    [Theory]
    [InlineData(Audit, "UPDATE OR DELETE", Log, Delete, "DELETE")]
    [InlineData(Audit, "INSERT", Log, Insert, "INSERT")]
    [InlineData(Audit + "CREATE RULE log AS ON DELETE TO orders DO ALSO INSERT INTO audit (entry) VALUES ('rule')", Always, "NULL", Delete, "rule")]
    [InlineData(Audit, Always, "UPDATE audit SET up = 0;" + Log, Pay, "UPDATE UPDATE")]
    [InlineData(CascadingAudit + "INSERT INTO audit (entry, up) VALUES ('old', 2);", Always, Log, Delete, "old DELETE INSERT")]
    public async Task AuditTrigger_Undo_KeepsEveryAuditRow(string setup, string events, string body, string sql, string entries)
    {
        await CreateTriggerAsync(setup, events, body);
        var saved = await CommitAsync(sql);

        await UndoWithoutConflictsAsync(saved);

        (await _server.ExecuteAsync("SELECT string_agg(entry, ' ' ORDER BY id) FROM audit")).ShouldBe(entries);
        (await ReadAsync()).ShouldBe(Original);
        saved.Exemptions.FormatWarnings().ShouldHaveSingleItem().ShouldContain("public.audit");
    }

    [Theory]
    [InlineData(CascadingAudit, Log, "added to public.audit")]
    [InlineData(Audit + Totals, Log + ";" + Add, "computes in public.totals")]
    public async Task UndoWouldEraseOrContradictAuditRows_Preview_IsRefused(string setup, string body, string reason)
    {
        await CreateTriggerAsync(setup, "INSERT", body);

        (await Should.ThrowAsync<RowChangeException>(() => PreviewAsync(Insert))).Message.ShouldContain(reason);
    }

    [Theory]
    [InlineData("CREATE TABLE audit (entry text, up int)", Pay, "INSERT INTO audit VALUES ('manual')")]
    [InlineData(Audit, "WITH paid AS (" + Pay + ") INSERT INTO audit (entry) VALUES ('manual')")]
    [InlineData(Audit + """
        CREATE VIEW shown AS SELECT *, (SELECT count(*) FROM audit) FROM orders;
        CREATE FUNCTION g() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN UPDATE orders SET amount = NEW.amount; RETURN NEW; END $$;
        CREATE TRIGGER g INSTEAD OF UPDATE ON shown FOR EACH ROW EXECUTE FUNCTION g()
        """, "UPDATE shown SET amount = 1 WHERE id = 1")]
    [InlineData(Audit + """
        CREATE VIEW shown AS SELECT *, (SELECT count(*) FROM audit) FROM orders;
        CREATE FUNCTION g() RETURNS trigger LANGUAGE plpgsql AS $$
            BEGIN INSERT INTO orders VALUES (NEW.id); INSERT INTO audit (entry) VALUES ('added'); RETURN NEW; END $$;
        CREATE TRIGGER g INSTEAD OF INSERT ON shown FOR EACH ROW EXECUTE FUNCTION g();
        DROP TRIGGER f ON orders
        """, "INSERT INTO shown (id) VALUES (3)")]
    public async Task AuditRowsCannotBeToldFromTheStatementsOwn_Rehearsal_IsRefused(string setup, params string[] statements)
    {
        await CreateTriggerAsync(setup, "UPDATE", Log);

        var rehearsal = _session.RehearseAsync([.. statements.Select(sql => new SqlStatement(sql, []))]);

        (await Should.ThrowAsync<RowChangeException>(rehearsal)).Message.ShouldContain("added to public.audit");
    }

    [Theory]
    [InlineData("status = 'fixed at ' || now()::timestamp(0)")]
    [InlineData("amount = extract(epoch FROM now())")]
    public async Task ClockInAnotherType_Preview_IsRefusedInsteadOfPausingLater(string assignment) =>
        (await Should.ThrowAsync<RowChangeException>(() => PreviewAsync($"UPDATE orders SET {assignment}"))).Message.ShouldContain("different effect");

    [Theory]
    [InlineData(Totals, "INSERT", Add, Insert, LaterInsert, "computes in public.totals")]
    [InlineData(Totals, Always, Add, "WITH t AS (UPDATE totals SET note = 'x') " + Delete, LaterInsert, "computes in public.totals")]
    [InlineData(CascadingAudit, "UPDATE", Log, Insert, "UPDATE orders SET amount = 6", "added to public.audit")]
    [InlineData("", Always, "NULL", Delete, "ALTER TABLE orders ALTER amount TYPE bigint USING amount * 100", "integer to bigint")]
    [InlineData(Parted, Always, "NULL", "INSERT INTO parted VALUES (2, 1)", "UPDATE parted SET zone = 2, v = 3", "moved")]
    [InlineData(Parted, Always, "NULL", "UPDATE parted SET v = 1", "UPDATE parted SET zone = 2", "moved")]
    [InlineData("CREATE TABLE parted (id int, zone int, v int)" + Partitions, Always, "NULL",
        "INSERT INTO parted VALUES (2, 1)", "UPDATE parted SET zone = 2", "moved")]
    [InlineData(Parted, Always, "NULL", "DELETE FROM parted", "ALTER TABLE parted DETACH PARTITION one", "detached")]
    public async Task LaterChangeMakesTheUndoHarmful_EvenIfConfirmed_IsRefused(
        string setup, string events, string body, string sql, string write, string reason)
    {
        await CreateTriggerAsync(setup, events, body);
        var saved = await CommitAsync(sql);
        await _server.ExecuteAsync(write);
        var before = await ReadAsync();

        (await Should.ThrowAsync<RowChangeException>(() => _session.UndoAsync([saved], _ => true))).Message.ShouldContain(reason);

        (await ReadAsync()).ShouldBe(before);
    }

    [Fact]
    public async Task InsertThroughAViewsTrigger_Undo_DeletesTheRowAndKeepsItsAuditRow()
    {
        await _server.ExecuteAsync($"""
            {Audit} CREATE VIEW shown AS SELECT * FROM orders; {Function} INSERT INTO orders SELECT NEW.*; {Log}; RETURN NEW; END $$;
            CREATE TRIGGER f INSTEAD OF INSERT ON shown FOR EACH ROW EXECUTE FUNCTION f()
            """);

        await UndoWithoutConflictsAsync(await CommitAsync("INSERT INTO shown VALUES (3)"));

        (await ReadAsync()).ShouldBe(Original);
        (await _server.ExecuteAsync("SELECT count(*) FROM audit")).ShouldBe("1");
    }

    [Fact]
    public async Task RecordWithoutOrigins_Undo_RestoresCascadesAndKeepsTheTotalAndTheAuditRow()
    {
        await CreateTriggerAsync(Totals + Audit, Always, $"{Add}; IF TG_OP = 'DELETE' THEN {Log}; END IF");
        var (saved, _) = await _session.ApplyAsync([new("DELETE FROM orders", [])], new(), _ => Task.FromResult(true));
        var record = JsonNode.Parse(new BrotliStream(new MemoryStream(saved.Serialize()), CompressionMode.Decompress))!;
        record["exemptions"] = JsonNode.Parse("""{"history_tables": [], "trigger_columns": []}""");
        foreach (var row in record["changes"]!.AsArray().SelectMany(change => change!["rows"]!.AsArray()))
            row!.AsObject().Remove("is_derived").ShouldBeTrue();
        await _server.ExecuteAsync(LaterInsert);

        await UndoWithoutConflictsAsync(record.Deserialize(RowJsonContext.Default.SavedRows)!);

        (await ReadAsync()).ShouldBe("(1,new,10) (2,new,20) (9,new,1000) (1,1)");
        (await _server.ExecuteAsync("SELECT total || ' ' || (SELECT count(*) FROM audit) FROM totals")).ShouldBe("1030 2");
    }

    [Theory]
    [InlineData("now()")]
    [InlineData("clock_timestamp()")]
    [InlineData("date_trunc('second', now())")]
    [InlineData("date_trunc('minute', now())")]
    [InlineData("current_date")]
    [InlineData("CASE id WHEN 1 THEN '2020-01-01' ELSE now() END")]
    public async Task GeneratedTime_Apply_FollowsOnlyTheClock(string time)
    {
        await CreateTriggerAsync(Audit + "ALTER TABLE orders ADD ends timestamptz", "UPDATE", "INSERT INTO audit (entry) VALUES (NEW.ends)");
        var sql = $"UPDATE orders SET ends = {time} + amount * interval '1 day'";
        var preview = await PreviewAsync(sql);

        (await MatchesAfterAsync(Nothing)).ShouldBeTrue();
        (await MatchesAfterAsync("UPDATE orders SET amount = id * 10 + 1")).ShouldBeFalse();
        (await MatchesAfterAsync("UPDATE orders SET amount = 30 - id * 10")).ShouldBeFalse();

        async Task<bool> MatchesAfterAsync(string write)
        {
            await _server.ExecuteAsync(write);
            return preview.Matches((await _session.ApplyAsync([new(sql, [])], new(), _ => Task.FromResult(false))).Saved.Changes);
        }
    }

    private Task<string?> CreateTriggerAsync(string setup, string events, string body) => _server.ExecuteAsync(
        $"{Function} {body}; RETURN NULL; END $$; CREATE TRIGGER f AFTER {events} ON orders FOR EACH ROW EXECUTE FUNCTION f(); {setup}");

    private async Task UndoWithoutConflictsAsync(SavedRows saved) =>
        (await _session.UndoAsync([saved], undos => undos[0].Conflicts is [])).Outcome.ShouldBe(CommitOutcome.Committed);
}
