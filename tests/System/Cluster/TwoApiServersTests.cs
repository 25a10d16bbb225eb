using System.Net;
using System.Text.Json.Nodes;

namespace Cavra.Actors.SystemTests.Cluster;

/// <summary>Tests API behavior that could differ between two servers. Consecutive requests alternate between the servers.</summary>
[Collection(ClusterCollection.Name)]
public sealed class TwoApiServersTests(ProcessClusterFixture cluster)
{
    private const string Runbook = """
        runbook_id: rb-two-hosts
        title: One step that a person decides
        owner: sre
        environments: [dev]
        steps:
          - {name: one, command: ["/bin/echo", "decided"], critical: true, confidence_score: 0.99}
        """;

    [Fact]
    public async Task ClusterUp_SeparateSiloProcesses_CompleteSession()
    {
        await PutRunbookAsync(Runbook);
        using var client = new RetryingSessionClient(cluster.Running.CreateClient);
        var session = await client.StartSessionAsync("TWO-SILO", "rb-two-hosts", "dev-flex");
        await client.WaitForEventAsync(session, "approval.requested");
        await client.ApproveStepAsync(session, 1);

        (await client.WaitForEndAsync(session))[^1]["event"]!.ToString().ShouldBe("session.completed");
        foreach (var (name, program) in new[] { ("silo-1", "Silo"), ("silo-2", "Silo"), ("database", "Silo"), ("api", "ApiHost") })
            (await File.ReadAllTextAsync($"/proc/{cluster.Running.GetProcessId(name)}/cmdline")).ShouldContain($"Cavra.Actors.{program}.dll");
    }

    [Fact]
    public async Task CreateSession_RepeatedOnOtherServer_ReplaysFirstResponse()
    {
        await PutRunbookAsync(Runbook);
        var key = Guid.NewGuid().ToString("N");

        var (status, first) = await PostAsUserAsync("operator", "/api/v1/executions", BuildCreateRequest("TWO-1"), key);
        var repeated = await PostAsUserAsync("operator", "/api/v1/executions", BuildCreateRequest("TWO-1"), key);
        var other = await PostAsUserAsync("operator", "/api/v1/executions", BuildCreateRequest("TWO-2"), key);

        status.ShouldBe(HttpStatusCode.Created, first.ToJsonString());
        repeated.Status.ShouldBe(HttpStatusCode.Created);
        repeated.Body.ToJsonString().ShouldBe(first.ToJsonString());
        (other.Status, GetProblemCode(other.Body)).ShouldBe((HttpStatusCode.UnprocessableEntity, "idempotency_key_reused"));
    }

    [Fact]
    public async Task CreateSession_SameTicketOnBothServers_OneReturns409()
    {
        await PutRunbookAsync(Runbook);

        var responses = await Task.WhenAll(
            PostAsUserAsync("operator", "/api/v1/executions", BuildCreateRequest("TWO-3")),
            PostAsUserAsync("operator", "/api/v1/executions", BuildCreateRequest("TWO-3"))
        );

        var created = responses.Single(a => a.Status == HttpStatusCode.Created).Body;
        var busy = responses.Single(a => a.Status == HttpStatusCode.Conflict).Body;
        (GetProblemCode(busy), busy["session_id"]!.ToString()).ShouldBe(("ticket_busy", created["session_id"]!.ToString()));
    }

    [Fact]
    public async Task Approve_OnOneServer_IsVisibleOnOtherServer()
    {
        await PutRunbookAsync(Runbook);
        using var client = new RetryingSessionClient(cluster.Running.CreateClient);
        var session = await client.StartSessionAsync("TWO-4", "rb-two-hosts", "dev-flex");
        await client.WaitForEventAsync(session, "approval.requested");
        var vote = new JsonObject { ["step_number"] = 1, ["approved"] = true };

        var accepted = await PostAsUserAsync("approver", $"/api/v1/executions/{session}/approve", vote);
        var late = await PostAsUserAsync("approver2", $"/api/v1/executions/{session}/approve", vote);
        var foreign = await PostAsUserAsync("other_tenant", $"/api/v1/executions/{session}/cancel", new() { ["reason"] = "not mine" });

        accepted.Status.ShouldBe(HttpStatusCode.OK, accepted.Body.ToJsonString());
        (late.Status, GetProblemCode(late.Body)).ShouldBe((HttpStatusCode.Conflict, "already_decided"));
        foreign.Status.ShouldBe(HttpStatusCode.NotFound);
        (await client.WaitForEndAsync(session))[^1]["event"]!.ToString().ShouldBe("session.completed");
        (await GetAsUserAsync("viewer", $"/api/v1/executions/{session}")).ShouldBe(await GetAsUserAsync("viewer", $"/api/v1/executions/{session}"));
        (await GetAsUserAsync("viewer", $"/api/v1/executions/{session}/events?limit=1000")).ShouldBe(
            await GetAsUserAsync("viewer", $"/api/v1/executions/{session}/events?limit=1000")
        );
    }

    [Fact]
    public async Task ListSessions_CursorFromOtherServer_ContinuesPaging()
    {
        await PutRunbookAsync(Runbook);
        using var client = new RetryingSessionClient(cluster.Running.CreateClient);
        var sessions = new HashSet<long>();
        for (var n = 0; n < 5; n++) sessions.Add(await client.StartSessionAsync($"TWO-LIST-{n}", "rb-two-hosts", "dev-flex"));

        var seen = new List<long>();
        var cursor = "";
        do
        {
            var page = JsonNode.Parse(await GetAsUserAsync("viewer", $"/api/v1/executions?limit=2{cursor}"))!;
            seen.AddRange(page["items"]!.AsArray().Select(s => s!["session_id"]!.GetValue<long>()));
            cursor = page["next_cursor"] is { } next ? $"&cursor={Uri.EscapeDataString(next.ToString())}" : null;
        }
        while (cursor is not null);

        seen.ShouldBeUnique();
        sessions.ShouldBeSubsetOf(seen);
    }

    [Fact]
    public async Task FeatureFlag_DisabledOnOneServer_AppliesOnBoth()
    {
        await PutRunbookAsync(Runbook);
        using var client = new RetryingSessionClient(cluster.Running.CreateClient);
        const string Flag = "/api/v1/feature-flags/worker_orchestration.enabled";
        await client.SendAsAdminAsync(HttpMethod.Put, Flag, new() { ["enabled"] = false, ["scope"] = "tenant", ["reason"] = "system test" });
        try
        {
            foreach (var ticket in new[] { "TWO-5", "TWO-6" })
            {
                var session = await client.StartSessionAsync(ticket, "rb-two-hosts", "dev-flex");
                await client.WaitForEventAsync(session, "approval.requested");
                await client.ApproveStepAsync(session, 1);
                await client.WaitForEndAsync(session);
                (await client.GetSessionAsync(session))["transport_channel"]!.ToString().ShouldBe("in_process");
            }
        }
        finally
        {
            await client.SendAsAdminAsync(HttpMethod.Put, Flag, new() { ["enabled"] = true, ["scope"] = "tenant", ["reason"] = "system test" });
        }
    }

    private static JsonObject BuildCreateRequest(string ticket) => RetryingSessionClient.BuildCreateRequest(ticket, "rb-two-hosts");

    private static string GetProblemCode(JsonNode problem) => problem["code"]!.ToString();

    private async Task PutRunbookAsync(string runbook)
    {
        using var client = new RetryingSessionClient(cluster.Running.CreateClient);
        await client.PutRunbookAsync("rb-two-hosts", runbook);
    }

    // All requests share one client, so that consecutive requests go to different servers.
    private async Task<(HttpStatusCode Status, JsonNode Body)> PostAsUserAsync(string user, string path, JsonObject body, string? key = null)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, new Uri(path, UriKind.Relative))
        {
            Content = new StringContent(body.ToJsonString(), Encoding.UTF8, "application/json"),
        };
        request.Headers.Authorization = new("Bearer", cluster.Running.Tokens[user]);
        request.Headers.Add("Idempotency-Key", key ?? Guid.NewGuid().ToString("N"));
        using var response = await cluster.RoundRobinClient.SendAsync(request);
        return (response.StatusCode, JsonNode.Parse(await response.Content.ReadAsStringAsync())!);
    }

    private async Task<string> GetAsUserAsync(string user, string path)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, new Uri(path, UriKind.Relative));
        request.Headers.Authorization = new("Bearer", cluster.Running.Tokens[user]);
        using var response = await cluster.RoundRobinClient.SendAsync(request);
        response.StatusCode.ShouldBe(HttpStatusCode.OK);
        return await response.Content.ReadAsStringAsync();
    }
}
