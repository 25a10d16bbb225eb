using System.Net;
using System.Text.Json.Nodes;

namespace Cavra.Actors.SystemTests.Cluster;

/// <summary>Tests API behavior that could differ between two servers. Consecutive requests alternate between the servers.</summary>
[Collection(ClusterCollection.Name)]
public sealed class TwoHostsTests(ClusterOfProcesses cluster)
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
    public async Task ClusterUp_StartsSiloPrograms_WhichServeARunThroughTheApiHosts()
    {
        await Put(Runbook);
        using var client = new SessionClient(cluster.Running.Client);
        var session = await client.Start("TWO-SILO", "rb-two-hosts", "dev-flex");
        await client.FollowTo(session, "approval.requested");
        await client.Approve(session, 1);

        (await client.FollowToEnd(session))[^1]["event"]!.ToString().ShouldBe("session.completed");
        foreach (var (name, program) in new[] { ("silo-1", "Silo"), ("silo-2", "Silo"), ("database", "Silo"), ("api", "ApiHost") })
            (await File.ReadAllTextAsync($"/proc/{cluster.Running.Pid(name)}/cmdline")).ShouldContain($"Cavra.Actors.{program}.dll");
    }

    [Fact]
    public async Task RequestRepeatedAtTheOtherHost_GetsTheFirstAnswer_AnotherBodyIsRefused()
    {
        await Put(Runbook);
        var key = Guid.NewGuid().ToString("N");

        var (status, first) = await Send("operator", "/api/v1/executions", Creation("TWO-1"), key);
        var again = await Send("operator", "/api/v1/executions", Creation("TWO-1"), key);
        var other = await Send("operator", "/api/v1/executions", Creation("TWO-2"), key);

        status.ShouldBe(HttpStatusCode.Created, first.ToJsonString());
        again.Status.ShouldBe(HttpStatusCode.Created);
        again.Body.ToJsonString().ShouldBe(first.ToJsonString());
        (other.Status, Code(other.Body)).ShouldBe((HttpStatusCode.UnprocessableEntity, "idempotency_key_reused"));
    }

    [Fact]
    public async Task OneTicketAtBothHostsAtOnce_OneSessionLives_TheOtherIsToldWhich()
    {
        await Put(Runbook);

        var answers = await Task.WhenAll(
            Send("operator", "/api/v1/executions", Creation("TWO-3")),
            Send("operator", "/api/v1/executions", Creation("TWO-3"))
        );

        var lives = answers.Single(a => a.Status == HttpStatusCode.Created).Body;
        var busy = answers.Single(a => a.Status == HttpStatusCode.Conflict).Body;
        (Code(busy), busy["session_id"]!.ToString()).ShouldBe(("ticket_busy", lives["session_id"]!.ToString()));
    }

    [Fact]
    public async Task WhatOneHostTook_TheNextOneKnows()
    {
        await Put(Runbook);
        using var client = new SessionClient(cluster.Running.Client);
        var session = await client.Start("TWO-4", "rb-two-hosts", "dev-flex");
        await client.FollowTo(session, "approval.requested");
        var vote = new JsonObject { ["step_number"] = 1, ["approved"] = true };

        var taken = await Send("approver", $"/api/v1/executions/{session}/approve", vote);
        var late = await Send("approver2", $"/api/v1/executions/{session}/approve", vote);
        var foreign = await Send("other_tenant", $"/api/v1/executions/{session}/cancel", new() { ["reason"] = "not mine" });

        taken.Status.ShouldBe(HttpStatusCode.OK, taken.Body.ToJsonString());
        (late.Status, Code(late.Body)).ShouldBe((HttpStatusCode.Conflict, "already_decided"));
        foreign.Status.ShouldBe(HttpStatusCode.NotFound);
        (await client.FollowToEnd(session))[^1]["event"]!.ToString().ShouldBe("session.completed");
        (await Get("viewer", $"/api/v1/executions/{session}")).ShouldBe(await Get("viewer", $"/api/v1/executions/{session}"));
        (await Get("viewer", $"/api/v1/executions/{session}/events?limit=1000")).ShouldBe(
            await Get("viewer", $"/api/v1/executions/{session}/events?limit=1000")
        );
    }

    [Fact]
    public async Task ListBegunAtOneHost_GoesOnAtTheOther()
    {
        await Put(Runbook);
        using var client = new SessionClient(cluster.Running.Client);
        var sessions = new HashSet<long>();
        for (var n = 0; n < 5; n++) sessions.Add(await client.Start($"TWO-LIST-{n}", "rb-two-hosts", "dev-flex"));

        var seen = new List<long>();
        var cursor = "";
        do
        {
            var page = JsonNode.Parse(await Get("viewer", $"/api/v1/executions?limit=2{cursor}"))!;
            seen.AddRange(page["items"]!.AsArray().Select(s => s!["session_id"]!.GetValue<long>()));
            cursor = page["next_cursor"] is { } next ? $"&cursor={Uri.EscapeDataString(next.ToString())}" : null;
        }
        while (cursor is not null);

        seen.ShouldBeUnique();
        sessions.ShouldBeSubsetOf(seen);
    }

    [Fact]
    public async Task FlagTurnedOffAtOneHost_HoldsAtTheOther()
    {
        await Put(Runbook);
        using var client = new SessionClient(cluster.Running.Client);
        const string Flag = "/api/v1/feature-flags/worker_orchestration.enabled";
        await client.Admin(HttpMethod.Put, Flag, new() { ["enabled"] = false, ["scope"] = "tenant", ["reason"] = "system test" });
        try
        {
            foreach (var ticket in new[] { "TWO-5", "TWO-6" })
            {
                var session = await client.Start(ticket, "rb-two-hosts", "dev-flex");
                await client.FollowTo(session, "approval.requested");
                await client.Approve(session, 1);
                await client.FollowToEnd(session);
                (await client.Get(session))["transport_channel"]!.ToString().ShouldBe("in_process");
            }
        }
        finally
        {
            await client.Admin(HttpMethod.Put, Flag, new() { ["enabled"] = true, ["scope"] = "tenant", ["reason"] = "system test" });
        }
    }

    private static JsonObject Creation(string ticket) => SessionClient.Creation(ticket, "rb-two-hosts");

    private static string Code(JsonNode problem) => problem["code"]!.ToString();

    private async Task Put(string runbook)
    {
        using var client = new SessionClient(cluster.Running.Client);
        await client.Put("rb-two-hosts", runbook);
    }

    // All requests share one client, so that consecutive requests go to different servers.
    private async Task<(HttpStatusCode Status, JsonNode Body)> Send(string who, string path, JsonObject body, string? key = null)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, new Uri(path, UriKind.Relative))
        {
            Content = new StringContent(body.ToJsonString(), Encoding.UTF8, "application/json"),
        };
        request.Headers.Authorization = new("Bearer", cluster.Running.Tokens[who]);
        request.Headers.Add("Idempotency-Key", key ?? Guid.NewGuid().ToString("N"));
        using var answer = await cluster.Balanced.SendAsync(request);
        return (answer.StatusCode, JsonNode.Parse(await answer.Content.ReadAsStringAsync())!);
    }

    private async Task<string> Get(string who, string path)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, new Uri(path, UriKind.Relative));
        request.Headers.Authorization = new("Bearer", cluster.Running.Tokens[who]);
        using var answer = await cluster.Balanced.SendAsync(request);
        answer.StatusCode.ShouldBe(HttpStatusCode.OK);
        return await answer.Content.ReadAsStringAsync();
    }
}
