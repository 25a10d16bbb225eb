using System.Text.Json.Nodes;
using Cavra.Actors.SystemTests.Credentials;

namespace Cavra.Actors.SystemTests.Databases;

/// <summary>Plants a value in a database, returns it as a row, a notice and an error, and looks for it everywhere else.</summary>
[Collection(DatabaseInstallationFixture.Name)]
public sealed class RestrictedResultTests(DatabaseInstallationFixture fixture)
{
    private const string Planted = "plantedrow5c1d9e";

    [Fact]
    public async Task Result_RowNoticeAndError_ReachOnlyGroupsApproversAndAuditors()
    {
        var run = await RunPlantedQueryAsync();

        foreach (var reader in new[] { "operator", "approver", "auditor" })
            (await fixture.RunAsync("run", "result", $"{run}", "--as", reader)).ShouldMatch($"(?s){Planted}.*NOTICE.*{Planted}.*ERROR.*{Planted}");
        (await fixture.RunFailingAsync("run", "result", $"{run}", "--as", "approver2")).ShouldContain("Only the groups");
        foreach (var outsider in new[] { "viewer", "admin" })
            (await fixture.RunFailingAsync("run", "result", $"{run}", "--as", outsider)).ShouldContain("not_found");
        (await CallToolAsync("operator", "get_sql_result", new { run })).ShouldContain(Planted);
        (await CallToolAsync("viewer", "get_sql_result", new { run })).ShouldContain("not_found");
        await AssertAbsentFromRoutesAsync(run);
        await AssertAbsentFromCopiesAsync(run);

        await fixture.RunAsync("db", "edit", "payroll", "--group", "viewer");

        (await fixture.RunFailingAsync("run", "result", $"{run}", "--as", "operator")).ShouldContain("Only the groups");
        (await CallToolAsync("operator", "get_sql_result", new { run })).ShouldContain("database_forbidden");
        (await fixture.RunFailingAsync("run", "result", $"{run}", "--as", "viewer")).ShouldContain("not_found");
        (await fixture.RunFailingAsync("sql", "payroll", "SELECT 1", "-t", "PAY-2")).ShouldContain("Only these groups");
        (await CallToolAsync("operator", "run_sql", new { database = "payroll", sql = "SELECT 1", reason = "test" })).ShouldContain("database_forbidden");
    }

    [Fact]
    public async Task McpTool_Member_GetsRows() =>
        (await CallToolAsync("operator", "run_sql", new { database = "shop", sql = "SELECT email FROM customers WHERE id = 9", reason = "test" }))
            .ShouldContain("customer9@example.com");

    private async Task<long> RunPlantedQueryAsync()
    {
        await fixture.QueryAsync($"""
            CREATE FUNCTION announce() RETURNS text LANGUAGE plpgsql AS $$ BEGIN RAISE NOTICE '{Planted}'; RETURN '{Planted}'; END $$;
            CREATE VIEW salaries AS SELECT announce() AS amount, 1 AS {Planted}
            """);
        await fixture.AddDatabaseAsync("payroll", fixture.Url, "prod", "--group", "operator");
        using var response = await fixture.Client.SendWithoutRetryAsync(HttpMethod.Post, "/api/v1/commands", new()
        {
            ["database"] = "payroll",
            ["ticket_id"] = "PAY-1",
            ["command"] = "SELECT * FROM salaries; SELECT amount::int FROM salaries",
        });
        var body = await response.Content.ReadAsStringAsync();
        var run = (long)JsonNode.Parse(body)!["session_id"].ShouldNotBeNull(body);
        await fixture.Client.WaitForEventAsync(run, "approval.requested");
        await fixture.Client.ApproveStepAsync(run, 1);
        await fixture.Client.WaitForEventAsync(run, "session.failed");
        return run;
    }

    /// <summary>Takes the routes from the OpenAPI document, so that a new view is covered too.</summary>
    private async Task AssertAbsentFromRoutesAsync(long run)
    {
        using var auditor = fixture.Installation.CreateClient("auditor");
        var paths = JsonNode.Parse(await auditor.GetStringAsync(new Uri("/openapi/v1.json", UriKind.Relative)))!["paths"]!.AsObject();
        var investigation = JsonNode.Parse(await auditor.GetStringAsync(new Uri("/api/v1/investigations", UriKind.Relative)))!["items"]!.AsArray()
            .Single(item => (string?)item!["ticket_id"] == "PAY-1")!["investigation_id"];
        var bodies = new Dictionary<string, string>();
        foreach (var (path, _) in paths.Where(route => route.Value!["get"] is not null))
        {
            var id = path.Split('/').ElementAtOrDefault(3) switch { "investigations" => $"{investigation}", "databases" => "payroll", _ => $"{run}" };
            var address = new Uri(new StringBuilder(path).Replace("{id}", id).Replace("{step}", "1").ToString(), UriKind.Relative);
            using var response = await auditor.GetAsync(address, HttpCompletionOption.ResponseHeadersRead);
            if (response.IsSuccessStatusCode && response.Content.Headers.ContentType?.MediaType != "text/event-stream")
                bodies[path] = await response.Content.ReadAsStringAsync();
        }

        bodies.Count(body => body.Value.Contains("salaries", StringComparison.Ordinal)).ShouldBeGreaterThan(4);
        bodies.Where(body => body.Value.Contains(Planted, StringComparison.Ordinal)).Select(body => body.Key)
            .ShouldBe(["/api/v1/executions/{id}/steps/{step}/result"]);
    }

    private async Task AssertAbsentFromCopiesAsync(long run)
    {
        await fixture.Webhook.WaitForRequestAsync(
            sent => sent.Body.Contains("PAY-1", StringComparison.Ordinal) && sent.Body.Contains("session.failed", StringComparison.Ordinal));
        string[] copies =
        [
            await VaultInstallationFixture.ReadEventSocketAsync(fixture.Installation, run),
            await VaultInstallationFixture.ReadEvidenceTextAsync(fixture.Installation, run),
            await VaultInstallationFixture.DumpDatabaseAsync(fixture.Installation),
            await CallToolAsync("operator", "get_run", new { run }),
            string.Concat(fixture.Webhook.Requests.Select(sent => sent.Body)),
        ];
        foreach (var copy in copies)
        {
            copy.ShouldContain("PAY-1");
            copy.ShouldNotContain(Planted);
            copy.ShouldNotContain(Convert.ToHexString(Encoding.UTF8.GetBytes(Planted)));
        }

        // These are the logs, the worker's journal, and the files of Cavra's own database with its search indexes.
        VaultInstallationFixture.FindFilesContaining(fixture.Installation, Planted).ShouldBeEmpty();
    }

    private async Task<string> CallToolAsync(string identity, string name, object arguments)
    {
        using var client = fixture.Installation.CreateClient(identity);
        client.DefaultRequestHeaders.Add("Accept", "application/json, text/event-stream");
        var call = new { jsonrpc = "2.0", id = 1, method = "tools/call", @params = new { name, arguments } };
        using var content = new StringContent(JsonSerializer.Serialize(call), Encoding.UTF8, "application/json");
        using var response = await client.PostAsync(new Uri("/mcp", UriKind.Relative), content);
        return await response.Content.ReadAsStringAsync();
    }
}
