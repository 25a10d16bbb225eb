using Cavra.Actors.Runbooks.StepConnectors.Sql;
using Cavra.Actors.WorkerAgent.Databases;
using Cavra.Actors.WorkerAgent.Databases.Rows;
using Npgsql;

namespace Cavra.Actors.WorkerAgent.Tests.Databases.Rows;

/// <summary>Tests scripts of many similar statements, which share their plan and their round trips.</summary>
public sealed partial class RowChangeSessionTests
{
    [Fact]
    public async Task SimilarStatements_PreviewedAndSaved_NeedFewerRoundTripsThanThereAreStatements()
    {
        const string SumSql = "SELECT sum(amount * id) FROM orders";
        await _server.ExecuteAsync("INSERT INTO orders SELECT n, 'new', 0 FROM generate_series(3, 500) n");
        var texts = Enumerable.Range(1, 600).Select(n => $"UPDATE orders SET amount = amount * 2 + {n}, status = 's{n}' WHERE id = {n % 520}");
        List<SqlStatement> script = [.. texts.Select(text => new SqlStatement(text, []))];

        var preview = await _session.PreviewAsync(script, rehearsesUndo: true);
        var (saved, _) = await _session.ApplyAsync(script, preview.Exemptions, rows => Task.FromResult(preview.Matches(rows.Changes)));

        _proxy.RoundTrips.ShouldBeInRange(1, script.Count / 2);
        saved.Changes.ShouldHaveSingleItem().Rows.Count(row => !row.IsDerived).ShouldBe(500);
        var changed = await _server.ExecuteAsync(SumSql);
        await _session.UndoAsync([saved], _ => true);
        (await _server.ExecuteAsync(SumSql)).ShouldBe("50");
        await _server.ExecuteAsync(string.Join(';', texts));
        (await _server.ExecuteAsync(SumSql)).ShouldBe(changed);
    }

    [Theory]
    [InlineData(1, "'x'")]
    [InlineData(8, "'x'")]
    [InlineData(11, "'x'")]
    [InlineData(11, "'9'")]
    [InlineData(20, "'9'")]
    public async Task SimilarStatements_OneFails_ReportsItsNumber(int number, string value)
    {
        var texts = Enumerable.Range(1, 20).Select(n => $"UPDATE items SET up = {(n == number ? value : $"'{(n % 2) + 1}'")} WHERE id = 1");
        var results = new SqlResultWriter(_ => Task.CompletedTask);

        var error = await Should.ThrowAsync<PostgresException>(_session.RehearseAsync([.. texts.Select(text => new SqlStatement(text, []))]));

        SqlErrorReporter.Report(error, results);
        results.FailedStatement.ShouldBe(number);
    }

    [Fact]
    public async Task SimilarStatements_UnderDifferentSearchPaths_ChangeTheirOwnTables()
    {
        await _server.ExecuteAsync("""
            DROP SCHEMA IF EXISTS other CASCADE; CREATE SCHEMA other;
            CREATE TABLE other.orders (code bool PRIMARY KEY, amount int); INSERT INTO other.orders VALUES (true, 1);
            GRANT USAGE ON SCHEMA other TO writer; GRANT ALL ON other.orders TO writer
            """);
        SqlStatement[] script =
            [new("UPDATE orders SET amount = 5", []), new("SET search_path = other", []), new("UPDATE orders SET amount = 6", [])];

        var preview = await _session.PreviewAsync(script, rehearsesUndo: true);

        RowChangeReporter.FormatCounts(preview.Changes).ShouldBe("update other.orders: 1 row\nupdate public.orders: 2 rows\n");
        preview.Changes.ShouldAllBe(change => !change.IsIndirect);
    }
}
