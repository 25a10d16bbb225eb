using System.Text.Json.Nodes;

namespace Cavra.Actors.SystemTests.Databases;

/// <summary>Runbook steps that ask for neither a preview nor a rollback.</summary>
public sealed partial class RowChangeSystemTests
{
    private const string UpgradeFree = "UPDATE accounts SET plan = 'pro' WHERE plan = 'free'";

    [Fact]
    public async Task RunbookUpdate_RowArrivesAfterThePreview_PausesAndCanThenBeApprovedAndUndone()
    {
        var run = await StartRunbookAsync($"{{sql: \"{UpgradeFree}\"}}");
        (await RunAsync("approvals", $"{run}", "--as", "approver")).ShouldMatch(@"(?s)can be undone.*- +2 +free\n\+ +2 +pro");
        await fixture.QueryAsync("INSERT INTO accounts (plan) VALUES ('free')");
        var before = await ReadAsync();

        await Client.ApproveStepAsync(run, 1);

        string.Concat(await Client.WaitForPauseAsync(run)).ShouldContain("digest_mismatch");
        (await ReadAsync()).ShouldBe(before);
        await Client.SendDirectiveAsync(run, "retry");
        await WaitForApprovalAsync(run, count: 2);
        await ApproveAsync(run, step: 1);
        (await ReadAsync()).ShouldBe(before!.Replace("free", "pro"));
        (await Client.GetSessionAsync(run))["steps"]!.AsArray().Count.ShouldBe(1);
        await UndoAsync(run);
        (await ReadAsync()).ShouldBe(before);
    }

    [Fact]
    public async Task RunbookUpdate_BeforeItsApproval_ShowsItsRequesterOnlyCounts()
    {
        var step = $"{{sql: \"{Upgrade}\", rollback: {{sql: UPDATE accounts SET missing = 1 WHERE id = 1}}}}";

        var run = await StartRunbookAsync(step, isProd: true);

        (await RunAsync("approvals", $"{run}", "--as", "approver")).ShouldMatch($"(?s)the rollback of the SQL would fail.*{Planted}");
        (await RunAsync("run", "result", $"{run}", "--as", "approver")).ShouldContain(Planted);
        var own = await RunAsync("run", "result", $"{run}") + await RunAsync("approvals", $"{run}", "--as", "operator");
        own.ShouldContain("public.accounts");
        (own + await RunAsync("run", "show", $"{run}") + await RunAsync("run", "logs", $"{run}")).ShouldNotContain(Planted);
        await RunAsync("run", "cancel", $"{run}", "--reason", "test");
    }

    [Fact]
    public async Task RunbookUpdates_SecondMayDependOnTheFirst_IsEstimated_AndOneApprovalAndOneUndoCoverBoth()
    {
        var run = await StartRunbookAsync($"{{sql: \"{UpgradeFree}\"}}, {{sql: UPDATE accounts SET plan = plan || '!' WHERE id = 2}}");
        var review = await RunAsync("approvals", $"{run}", "--as", "approver");

        await ApproveAsync(run, step: 1);

        review.ShouldMatch(@"(?s)Estimate.*\+ +2 +free!");
        (await ReadAsync()).ShouldBe(Original.Replace("free", "pro!"));
        await UndoAsync(run);
        (await ReadAsync()).ShouldBe(Original);
    }

    [Fact]
    public async Task RunbookUpdate_WithReturningAndOutputs_KeepsItsResult_AndIsUndone()
    {
        var change = $"id: up, sql: \"{UpgradeFree} RETURNING id\", expect: {{stdout_matches: '^1 row changed$'}}, outputs: [{{name: id, column: id}}]";
        var run = await StartRunbookAsync($"{{{change}}}");
        (await RunAsync("approvals", $"{run}", "--as", "approver")).ShouldMatch(@"(?s)can be undone.*- +2 +free\n\+ +2 +pro");

        await ApproveAsync(run, step: 1);

        (await ReadAsync()).ShouldBe(Original.Replace("free", "pro"));
        await UndoAsync(run);
        (await ReadAsync()).ShouldBe(Original);
    }

    [Theory]
    [InlineData("sql: UPDATE seats SET account = 2 WHERE account = 1", "no automatic undo ... 30000")]
    [InlineData("sql: UPDATE seats SET account = 2 WHERE account = 1, preview: none", "runs without an undo if")]
    [InlineData("sql: UPDATE seats SET account = 2 WHERE account = 1, expect: {stdout_matches: '^30000 rows changed'}", "no automatic undo ... 30000")]
    public async Task RunbookUpdate_ThatCannotBeSaved_SaysSoAndRuns(string step, string expected)
    {
        await fixture.QueryAsync(AddManySeats);
        var run = await StartRunbookAsync($"{{{step}}}");
        (await RunAsync("approvals", $"{run}")).ShouldMention(expected);

        await ApproveAsync(run, step: 1);

        (await fixture.QueryAsync(CountSeats)).ShouldBe("0");
        (await fixture.RunFailingAsync("run", "undo", $"{run}")).ShouldContain("nothing_to_undo");
    }

    /// <summary>Returns the run when it waits for its approval. The fixture's policy allows a missing rollback only outside prod.</summary>
    private async Task<long> StartRunbookAsync(string steps, bool isProd = false)
    {
        var database = isProd ? _name : $"{_name}-staging";
        if (!isProd)
            await fixture.AddDatabaseAsync(database, fixture.Url, "staging", "--allow-previews");
        await Client.PutRunbookAsync($"rb-{_name}", $"database: {database}\nsteps: [{steps}]\n");
        var started = await RunAsync(
            "run", "start", $"rb-{_name}", "--env", isProd ? "prod" : "staging", "-t", $"dba-{_name}", "--as", "operator", "-o", "json");
        var run = (long)JsonNode.Parse(started)!["session_id"]!;
        await WaitForApprovalAsync(run);
        return run;
    }

    private async Task UndoAsync(long run)
    {
        var undo = await PostAsync($"/api/v1/executions/{run}/undo", []);
        await WaitForApprovalAsync(undo);
        await ApproveAsync(undo);
    }
}
