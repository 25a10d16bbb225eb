using System.Text.Json.Nodes;

namespace Cavra.Actors.SystemTests.Databases;

public sealed partial class RowChangeSystemTests
{
    private const string AddManySeats = "INSERT INTO seats (account) SELECT 1 FROM generate_series(1, 30000)";
    private const string CountSeats = "SELECT count(*)::text FROM seats WHERE account = 1";

    [Theory]
    [InlineData("UPDATE seats SET account = 2 WHERE account = 1", "destroys data", "update seats: 30000 rows", "0")]
    [InlineData("UPDATE accounts SET plan = gen_random_uuid() WHERE id = 2", "no automatic undo", "update accounts: 1 row", "30000")]
    public async Task AdHocChange_ThatCannotBeSaved_ShowsItsCountAndRunsWithoutAnUndo(string sql, string label, string count, string seats)
    {
        await fixture.QueryAsync(AddManySeats);

        var run = await StartLargeAsync(sql);

        await WaitForApprovalAsync(run);
        (await RunAsync("approvals", $"{run}")).ShouldMatch($"(?s)effect +{label}.*{count}");
        (await ReadAsync()).ShouldBe(Original);
        await ApproveAsync(run);
        (await ReadAsync()).ShouldNotBe(Original);
        (await fixture.QueryAsync(CountSeats)).ShouldBe(seats);
        (await fixture.RunFailingAsync("run", "undo", $"{run}")).ShouldContain("nothing_to_undo");
    }

    [Fact]
    public async Task UnsavedChange_TooSlowToCount_CanStillBeApproved()
    {
        var run = await StartLargeAsync("INSERT INTO accounts SELECT generate_series(3, 99999999)");

        await WaitForApprovalAsync(run);

        (await RunAsync("approvals", $"{run}")).ReplaceLineEndings(" ").ShouldMention("no automatic undo ... more than 10,000 rows");
        (await ReadAsync()).ShouldBe(Original);
        await RunAsync("run", "cancel", $"{run}", "--reason", "too many rows");
    }

    [Fact]
    public async Task UnsavedChange_FarMoreRowsThanApproved_ChangesNothing()
    {
        await fixture.QueryAsync(AddManySeats);
        var run = await StartLargeAsync("UPDATE seats SET account = 2 WHERE account = 1");
        await WaitForApprovalAsync(run);
        (await RunAsync("approvals", $"{run}")).ShouldMatch(@"(?s)longer\s+matches.*covers up to 33000 rows");
        await fixture.QueryAsync(AddManySeats);

        await Client.ApproveStepAsync(run, 2);

        var events = await Client.ReadEventsUntilAsync(run, e => $"{e["event"]}" == "execution.step.failed");
        $"{events[^1]["payload"]!["detail"]}".ShouldMention("60000 ... 30000");
        (await fixture.QueryAsync(CountSeats)).ShouldBe("60000");
        await RunAsync("run", "cancel", $"{run}", "--reason", "too many rows");
    }

    [Fact]
    public async Task UnsavedChange_CascadeHasGrown_ChangesNothing()
    {
        await fixture.QueryAsync(AddManySeats);
        var run = await StartLargeAsync("UPDATE accounts SET id = 7 WHERE id = 1");
        await WaitForApprovalAsync(run);
        await fixture.QueryAsync(AddManySeats);

        await Client.ApproveStepAsync(run, 2);

        var events = await Client.ReadEventsUntilAsync(run, e => $"{e["event"]}" == "execution.step.failed");
        $"{events[^1]["payload"]!["detail"]}".ShouldMention("with cascades");
        (await fixture.QueryAsync(CountSeats)).ShouldBe("60000");
        await RunAsync("run", "cancel", $"{run}", "--reason", "too many rows");
    }

    [Theory]
    [InlineData("max_rows", "max_rows is 20000")]
    [InlineData("rollback", "more than")]
    public async Task LargeChange_WithItsAuthorsLimitOrUndo_IsRefusedBeforeApproval(string field, string reason)
    {
        await fixture.QueryAsync(AddManySeats);
        var request = new JsonObject { ["database"] = _name, ["ticket_id"] = _name, ["command"] = "UPDATE seats SET account = 2 WHERE account = 1" };
        request[field] = field == "max_rows" ? 20000 : "auto";

        var run = await PostAsync("/api/v1/commands", request);

        var events = await Client.ReadEventsUntilAsync(run, e => $"{e["event"]}" == "execution.step.failed");
        $"{events[^1]["payload"]!["detail"]}".ShouldContain(reason);
        (await ReadAsync()).ShouldBe(Original);
    }

    [Fact]
    public async Task LargeChange_BehindAnotherCommand_IsNotRunAsUndoable_ButAsksAgainWithItsCount()
    {
        await fixture.QueryAsync(AddManySeats);
        var large = new JsonObject { ["database"] = _name, ["command"] = "UPDATE seats SET account = 2 WHERE account = 1" };
        var run = await PostAsync("/api/v1/commands", new()
        {
            ["database"] = _name,
            ["ticket_id"] = $"dba-{_name}",
            ["command"] = Upgrade,
            ["rollback"] = "UPDATE accounts SET plan = 'free' WHERE id = 1",
            ["diff"] = true,
            ["then"] = new JsonArray(large),
        });
        await WaitForApprovalAsync(run);

        await fixture.RunAsync("approve", $"{run}", "--as", "approver");

        await WaitForApprovalAsync(run, count: 2);
        (await RunAsync("approvals", $"{run}")).ShouldMatch("(?s)no automatic undo.*30000.*destroys data");
        await fixture.RunAsync("approve", $"{run}", "--as", "approver", "--watch");
        (await fixture.QueryAsync(CountSeats)).ShouldBe("0");
    }

    [Fact]
    public async Task UndoAll_AfterMaintenance_ReversesTheEarlierFix()
    {
        var fix = await StartLargeAsync(Upgrade);
        await WaitForApprovalAsync(fix);
        await ApproveAsync(fix);
        await fixture.QueryAsync("ALTER TABLE seats OWNER TO writer");
        var vacuum = await StartLargeAsync("VACUUM seats");
        await WaitForApprovalAsync(vacuum);
        await ApproveAsync(vacuum, step: 1);

        var undo = await PostAsync("/api/v1/executions/undo", new() { ["ticket_id"] = $"dba-{_name}" });

        await WaitForApprovalAsync(undo);
        await ApproveAsync(undo);
        (await ReadAsync()).ShouldBe(Original);
    }

    /// <summary>The fixture's requirement on many rows exempts this ticket.</summary>
    private Task<long> StartLargeAsync(string sql) =>
        PostAsync("/api/v1/commands", new() { ["database"] = _name, ["ticket_id"] = $"dba-{_name}", ["command"] = sql });
}
