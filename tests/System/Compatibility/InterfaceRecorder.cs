using System.Text.Json.Nodes;
using Cavra.Actors.Testing;
using Npgsql;

namespace Cavra.Actors.SystemTests.Compatibility;

/// <summary>
/// Runs one scenario against an installation of any release and records the names in its routes, MCP responses, metrics and tables.
/// </summary>
internal sealed class InterfaceRecorder(RunningInstallation installation) : IDisposable
{
    private const string Runbook = """
        runbook_id: rb-recorded
        title: Asks a person, then fails and rolls back
        owner: sre
        environments: [dev]
        steps:
          - {name: Change, command: [echo, changed], critical: true, rollback: {command: [echo, undone]}}
          - {name: Fail, shell: true, command: exit 3, confidence_score: 0.99}
        """;

    private static readonly string[] Tables = ["execution_sessions", "execution_steps", "execution_events", "agent_worker_assignments"];
    private readonly HttpClient _http = installation.CreateClient();
    private readonly RetryingSessionClient _client = new(installation);
    private readonly InterfaceSnapshot _snapshot = new();

    internal async Task<InterfaceSnapshot> RecordSnapshotAsync()
    {
        new OpenApiNameCollector(JsonNode.Parse(await GetStringAsync("/openapi/v1.json"))!).AddToSnapshot(_snapshot);
        using (var approver = installation.CreateClient("approver")) await approver.GetStringAsync(new Uri("/api/v1/approvals", UriKind.Relative));
        await _client.PutRunbookAsync("rb-recorded", Runbook);
        var session = await RecordToolsAsync();
        foreach (var path in new[] { "executions", "executions/{id}", "executions/{id}/events", "runbooks", "workers", "me" })
        {
            var response = await GetStringAsync("/api/v1/" + path.Replace("{id}", $"{session}", StringComparison.Ordinal));
            _snapshot.Add($"answer of GET /api/v1/{path}", InterfaceSnapshot.ListFields(JsonNode.Parse(response)));
        }

        var types = (await GetStringAsync("/metrics")).Split('\n').Where(line => line.StartsWith("# TYPE ", StringComparison.Ordinal));
        _snapshot.Add("metrics", types.Select(line => line["# TYPE ".Length..].Replace(' ', ':')));
        foreach (var table in Tables)
        {
            _snapshot.Add($"table {table}", await QueryStringsAsync(
                $"SELECT column_name || ':' || udt_name FROM information_schema.columns WHERE table_name = '{table}'"));
        }

        _snapshot.Add("event types in execution_events", await QueryStringsAsync($"SELECT event_type FROM execution_events WHERE session_id = {session}"));
        return _snapshot;
    }

    /// <summary>Calls an MCP tool, asserts that it succeeds, and returns the response text.</summary>
    internal async Task<string> CallToolAsync(string name, JsonObject arguments)
    {
        var result = await SendMcpAsync("tools/call", new() { ["name"] = name, ["arguments"] = arguments });
        (result["isError"]?.GetValue<bool>() ?? false).ShouldBeFalse(result.ToJsonString());
        return result["content"]![0]!["text"]!.ToString();
    }

    public void Dispose()
    {
        _http.Dispose();
        _client.Dispose();
    }

    /// <summary>Calls the MCP tools and records the names in their responses. Returns the ID of the session that ran to its end.</summary>
    private async Task<long> RecordToolsAsync()
    {
        foreach (var tool in (await SendMcpAsync("tools/list", []))["tools"]!.AsArray())
            _snapshot.Add($"mcp {tool!["name"]} arguments", (tool["inputSchema"]!["properties"]?.AsObject() ?? []).Select(p => p.Key));
        await RecordToolAsync("find_runbooks", []);
        await RecordToolAsync("read_runbook", new() { ["runbook_id"] = "rb-recorded" });
        await RecordToolAsync("preview_run", new() { ["runbook_id"] = "rb-recorded", ["ticket_id"] = "T-1", ["environment_profile"] = "dev-flex" });
        await RecordToolAsync("propose_runbook", new() { ["runbook_id"] = "rb-recorded", ["source"] = Runbook + "\ndescription: New", ["reason"] = "r" });
        var session = await StartWaitingSessionAsync("T-1");
        await RecordToolAsync("get_run", new() { ["run"] = session });
        _snapshot.Add("live run", await QueryStringsAsync($"SELECT 'last_event_seq' FROM execution_sessions WHERE session_id = {session} AND last_event_seq > 0"));
        await _client.ApproveStepAsync(session, 1);
        await _client.WaitForEndAsync(session);
        await RecordToolAsync("get_run", new() { ["run"] = session });
        await RecordToolAsync("list_runs", []);
        (await CallToolAsync("read_output", new() { ["run"] = session, ["step"] = 1 })).ShouldContain("changed");
        var cancelled = await StartWaitingSessionAsync("T-2");
        await RecordToolAsync("cancel_run", new() { ["run"] = cancelled, ["reason"] = "r" });
        await _client.WaitForEndAsync(cancelled);
        return session;
    }

    private async Task<long> StartWaitingSessionAsync(string ticket)
    {
        var started = await RecordToolAsync(
            "start_run", new() { ["runbook_id"] = "rb-recorded", ["ticket_id"] = ticket, ["environment_profile"] = "dev-flex", ["reason"] = "r" });
        var session = started["session_id"]!.GetValue<long>();
        await _client.WaitForEventAsync(session, "approval.notified");
        return session;
    }

    private async Task<JsonNode> RecordToolAsync(string name, JsonObject arguments)
    {
        var response = JsonNode.Parse(await CallToolAsync(name, arguments))!;
        _snapshot.Add($"mcp {name} answer", InterfaceSnapshot.ListFields(response));
        return response;
    }

    private async Task<JsonNode> SendMcpAsync(string method, JsonObject parameters)
    {
        var message = new JsonObject { ["jsonrpc"] = "2.0", ["id"] = 1, ["method"] = method, ["params"] = parameters };
        using var request = new HttpRequestMessage(HttpMethod.Post, "/mcp");
        request.Content = new StringContent(message.ToJsonString(), Encoding.UTF8, "application/json");
        request.Headers.Add("Accept", "application/json, text/event-stream");
        using var response = await _http.SendAsync(request);
        var text = await response.Content.ReadAsStringAsync();
        return JsonNode.Parse(text[text.IndexOf('{', StringComparison.Ordinal)..])!["result"].ShouldNotBeNull(text);
    }

    private Task<string> GetStringAsync(string path) => _http.GetStringAsync(new Uri(path, UriKind.Relative));

    private async Task<List<string>> QueryStringsAsync(string query)
    {
        await using var database = NpgsqlDataSource.Create(installation.Dev.Database + ";Pooling=false");
        await using var command = database.CreateCommand(query);
        await using var reader = await command.ExecuteReaderAsync();
        var rows = new List<string>();
        while (await reader.ReadAsync()) rows.Add(reader.GetString(0));
        return rows;
    }
}
