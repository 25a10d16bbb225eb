using System.Text.Json.Nodes;

namespace Cavra.Actors.SystemTests.Kubernetes;

// Checks a cluster's history of changes, after a change that needed no approval and its approved undo.
public sealed partial class KubernetesTargetTests
{
    private async Task AssertHistoryAsync(string name, long change, long undo)
    {
        await fixture.Client.PutRunbookAsync(
            $"rb-read-{name}", $"cluster: dev-eu\nnamespace: {name}\nsteps: [{{command: kubectl get deployments, auto_approve_threshold: 0}}]");
        var read = await fixture.Client.StartSessionAsync($"READ-{name}", $"rb-read-{name}", "dev-flex");
        await fixture.Client.WaitForEndAsync(read);

        (await fixture.RunSuccessfulCliAsync("run", "list", "--cluster", "dev-eu")).ShouldMatch($"(?m)^{read} +completed .*cluster dev-eu");
        var history = await fixture.RunSuccessfulCliAsync("kube", "show", "dev-eu");
        history.ShouldMatch($@"CHANGE\n.* {undo} +completed .*\n.* {change} +completed ");
        (await fixture.RunSuccessfulCliAsync("kube", "show", "prod-eu")).ShouldNotMatch($" ({undo}|{change}) +completed ");
        (await fixture.RunSuccessfulCliAsync("run", "show", $"{undo}")).ReplaceLineEndings(" ")
            .ShouldMention("cluster dev-eu ... approved by ... approver ... approved changes ... replicas: 7");
        await AssertMcpHistoryAsync(change, undo, full: true);
        await AssertMcpHistoryAsync(change, undo, full: false);
    }

    private async Task AssertMcpHistoryAsync(long change, long undo, bool full)
    {
        var runs = (await CallToolAsync("list_runs", new { cluster = "dev-eu", changes = true, full })).AsArray();
        runs.Take(2).Select(run => (long)run!["run"]!).ShouldBe([undo, change]);
        runs[1]!["approved_by"].ShouldBeNull();
        var requester = (await fixture.Client.GetSessionAsync(undo))["requested_by"]!.ToString();
        foreach (var run in new[] { runs[0]!, await CallToolAsync("get_run", new { run = undo, full }) })
        {
            run["requested_by"]!.ToString().ShouldBe(requester);
            run["approved_by"]!.ToJsonString().ShouldBe("""[{"by":"approver"}]""");
            var steps = run["steps"]!.AsArray();
            steps.Select(step => (bool?)step!["is_preview"]).ShouldBe([true, null]);
            steps[1]!["preview_id"]!.ToString().ShouldBe(steps[0]!["step_id"]!.ToString());
            if (full) continue;
            run["step_states"]!.ToJsonString().ShouldBe("""{"succeeded":2}""");
            run["step_states_without_previews"]!.ToJsonString().ShouldBe("""{"succeeded":1}""");
        }
    }

    private async Task<JsonNode> CallToolAsync(string name, object arguments)
    {
        const string DataPrefix = "data: ";
        using var http = fixture.Processes.CreateClient();
        http.DefaultRequestHeaders.Add("Accept", "application/json, text/event-stream");
        var call = new { jsonrpc = "2.0", id = 1, method = "tools/call", @params = new { name, arguments } };
        using var body = new StringContent(JsonSerializer.Serialize(call), Encoding.UTF8, "application/json");
        using var response = await http.PostAsync(new Uri("/mcp", UriKind.Relative), body);
        var lines = (await response.Content.ReadAsStringAsync()).Split('\n');
        var message = lines.Single(line => line.StartsWith(DataPrefix, StringComparison.Ordinal))[DataPrefix.Length..];
        return JsonNode.Parse(JsonNode.Parse(message)!["result"]!["content"]![0]!["text"]!.ToString())!;
    }
}
