using System.Net.Http.Json;
using System.Text.Json.Nodes;

namespace Cavra.Actors.SystemTests.Privacy;

// Sends the same privileged read through each door. What an author publishes contains "narwhal", and must stay visible.
public sealed partial class PlantedSecretTests
{
    private const string Read = "sudo cat /srv/shop/licence";

    [Theory]
    [InlineData("team")]
    [NightlyData("strict")]
    public async Task PrivilegedRead_ThroughEveryDoor_ReachesOnlyItsReaders(string preset)
    {
        await _site.AcceptPolicyAsync(preset == "team" ? null : "preset: strict\n");
        try
        {
            await ReadThroughTypedDoorsAsync();
            await ReadThroughRunbooksAsync(preset);
        }
        finally
        {
            await _site.AcceptPolicyAsync(null);
        }

        var runs = await ListReadsAsync("approver");
        var sweeper = await CreateSweeperAsync(runs);
        runs.Count.ShouldBe(preset == "team" ? 10 : 9);
        foreach (var reader in new[] { "operator", "approver", "auditor" })
        {
            foreach (var run in runs)
                (await GetAsync(reader, $"executions/{run}/steps/1/output")).ShouldContain($"{Word}-licence", customMessage: $"{reader}, run {run}");
        }

        var shown = (await sweeper.ReadAllAsync("operator")).Where(response => response.Text.Contains(Word, StringComparison.Ordinal));
        string[] expected = ["", "/events", "/evidence", "/files/{sha256}", "/steps/{step}/output"];
        expected.Select(part => "/api/v1/executions/{id}" + part).Append("/ws/executions/{id}").Append("/api/v1/investigations/{id}/evidence")
            .Except(shown.Select(response => response.Route)).ShouldBeEmpty();
        foreach (var outsider in new[] { "viewer", "operator2", "admin" })
        {
            var responses = await sweeper.ReadAllAsync(outsider);
            responses.ForEach(response => AssertHasNoWord($"{outsider} {response.Route}", response.Text));
            responses.ShouldContain(response => response.Text.Contains("\"value\":\"narwhal-published\"", StringComparison.Ordinal));
            responses.ShouldContain(response => response.Text.Contains("output_private", StringComparison.Ordinal));
        }

        AssertHasNoWord("channels", await ReadChannelsAsync());

        // The reads that a person typed are hidden as a whole.
        (await ListReadsAsync("viewer")).Count.ShouldBe(runs.Count - 3);
    }

    [Fact]
    public async Task PrivateOutput_PrecedesARequestAndAFailure_OnlyApproversSeeItThere()
    {
        using var client = new RetryingSessionClient(_site.Installation);
        await client.PutRunbookAsync("rb-planted-failure", $$"""
            hosts: web-1
            steps:
              - {command: {{Read}}}
              - {command: '{{Read}} >&2; exit 3', shell: true, irreversible: true, on_failure: fail}
            """);
        var start = new { runbook_id = "rb-planted-failure", ticket_id = _ticket, environment = "prod", validation_mode = "per_step" };
        var run = (long)(await _site.SendAsync("operator", "POST executions", start))["session_id"]!;
        await client.WaitUntilSettledAsync(run);
        await client.ApproveStepAsync(run, 1);
        await Poller.UntilAsync(async () => (await GetAsync("approver", $"approvals?session_id={run}")).Contains(Word, StringComparison.Ordinal));

        var request = await GetAsync("viewer", $"approvals?session_id={run}");
        AssertHasNoWord("request", request);
        request.ShouldContain("This output is private");
        await ApproveUntilAsync(client.WaitForEndAsync(run));

        (await GetAsync("operator", $"executions/{run}/steps/2/output?stream=stderr")).ShouldContain(Word);
        (await AssertUnseenAsync(searchesEvidence: false)).ShouldContain("exit code 3");
    }

    private async Task ReadThroughTypedDoorsAsync()
    {
        await TypeAsync(0, "", "do", "--hosts", "web-1", Read);
        await TypeAsync($"{Read}\n", "shell", "web-1");
        await SendAndApproveAsync("operator", "commands", new { command = Read, hosts = new[] { "web-1" }, ticket_id = _ticket, wrapped = true });
        await TypeAsync(0, "", "do", "--hosts", "web-1", "--folder", WriteFolder(), "--no-rollback", "it only reads", "./read.sh");

        await _site.SendAsync("admin", $"PUT accounts/{_ticket.ToLowerInvariant()}", new { kind = "account", owner = "operator" });
        var account = await _site.SendAsync("admin", $"POST accounts/{_ticket.ToLowerInvariant()}/tokens", new { });
        using var http = _site.Installation.CreateClient();
        http.DefaultRequestHeaders.Add("Accept", "application/json, text/event-stream");
        var arguments = new { commands = new[] { new { command = Read, hosts = new[] { "web-1" } } }, reason = "look", ticket_id = _ticket };
        var call = new { jsonrpc = "2.0", id = 1, method = "tools/call", @params = new { name = "run_commands", arguments } };
        await ApproveUntilAsync(http.PostAsJsonAsync("/mcp", call));
        await ApproveUntilEndedAsync();
        http.DefaultRequestHeaders.Authorization = new("Bearer", $"{account["secret"]}");
        using var response = await http.PostAsJsonAsync("/api/v1/commands", new { command = Read, hosts = new[] { "web-1" }, ticket_id = _ticket });
        response.EnsureSuccessStatusCode();
        await ApproveUntilEndedAsync();
    }

    private async Task ReadThroughRunbooksAsync(string preset)
    {
        var root = _site.Installation.Data.Root;
        var runbooks = new Dictionary<string, string>
        {
            ["rb-door-yaml.yaml"] = """
                hosts: web-1
                steps:
                  - {id: read, command: 'cat licence; echo narwhal-published; install licence copy', shell: true, irreversible: true,
                     become: root, cwd: /srv/shop, keep: [copy],
                     outputs: [{name: note, pattern: 'narwhal-\w+'}]}
                """,
            ["rb-door-page.md"] = $"---\nrunbook: {{id: rb-door-page, hosts: web-1}}\n---\n# Licence\n\n```sh\n{Read}\n```\n",
            ["rb-door-folder.yaml"] = $"hosts: web-1\nsteps: [{{command: [./read.sh], folder: {Path.GetFileName(WriteFolder())}, irreversible: true}}]\n",
        };

        // Strict denies a runbook's script until the policy lists it.
        foreach (var (file, text) in runbooks.Where(runbook => preset == "team" || runbook.Key != "rb-door-folder.yaml"))
        {
            await File.WriteAllTextAsync(Path.Combine(root, file), text);
            await _site.RunCliAsync("runbook", "apply", file);
            await SendAndApproveAsync("operator", "executions", new { runbook_id = file.Split('.')[0], ticket_id = _ticket, environment = "prod" });
        }

        var schedule = new { runbook_id = "rb-door-page", cron = "0 3 1 1 *", environment_profile = "prod-standard", ticket_id = _ticket };
        await _site.SendAsync("operator", $"PUT schedules/{_ticket.ToLowerInvariant()}", schedule);
        await SendAndApproveAsync("operator", $"schedules/{_ticket.ToLowerInvariant()}/run", new { });
    }

    /// <summary>Leaves out the command with which the prompt connects.</summary>
    private async Task<List<string>> ListReadsAsync(string user) =>
    [
        .. (await ListAsync($"executions?ticket_id={_ticket}", user))
            .Where(run => (bool?)run["steps"]![0]!["has_private_output"] == true).Select(run => $"{run["session_id"]}"),
    ];

    private string WriteFolder()
    {
        var folder = Directory.CreateDirectory(Path.Combine(_site.Installation.Data.Root, "door-scripts")).FullName;
        File.WriteAllText(Path.Combine(folder, "read.sh"), $"#!/bin/sh\n{Read}\n");
        File.SetUnixFileMode(Path.Combine(folder, "read.sh"), UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        return folder;
    }

    private async Task SendAndApproveAsync(string user, string path, object body)
    {
        await _site.SendAsync(user, $"POST {path}", body);
        await ApproveUntilEndedAsync();
    }

    private Task ApproveUntilEndedAsync() => ApproveUntilAsync(Poller.UntilAsync(async () =>
    {
        var runs = await ListAsync($"executions?ticket_id={_ticket}");
        runs.Where(run => $"{run["state"]}" is "failed" or "paused")
            .Select(run => $"{run["runbook_id"]}: {run["detail"]} {run["failure"]}").ShouldBeEmpty();
        return runs.TrueForAll(run => $"{run["state"]}" == "completed");
    }));

    private async Task<RouteSweeper> CreateSweeperAsync(List<string> runs)
    {
        var digests = new List<string>();
        foreach (var run in runs)
        {
            var files = JsonNode.Parse(await GetAsync("operator", $"executions/{run}/files"))!["items"]!.AsArray();
            digests.AddRange(files.Select(file => $"{file!["sha256"]}"));
        }

        var investigations = (await ListAsync("investigations?implicit=true")).Select(item => ("investigations", $"{item["investigation_id"]}"));
        var name = _ticket.ToLowerInvariant();
        (string Collection, string Id)[] ids =
        [
            .. runs.Select(run => ("executions", run)), .. investigations, ("hosts", "web-1"), ("schedules", name), ("accounts", name),
            ("runbooks", "rb-door-yaml"), ("runbooks", "rb-door-page"), ("runbooks", "rb-door-folder"),
        ];
        return new(_site.Installation, ids.ToLookup(id => id.Collection, id => id.Id), digests.ShouldHaveSingleItem());
    }
}
