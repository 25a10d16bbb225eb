using System.Net.Http.Json;
using System.Text.Json.Nodes;
using Cavra.Actors.Cli;
using Cavra.Actors.Testing;

namespace Cavra.Actors.SystemTests.Hosts;

/// <summary>Tests what the inspection before an approval shows, and to whom.</summary>
public sealed partial class HostRollbackSystemTests
{
    private const string InspectedFiles = """
        rm -rf /srv/seen; mkdir -p /srv/seen/app; cd /srv/seen; chown nobody app
        echo mode=old | tee a.conf b.conf >app/app.conf; head -c 2M /dev/zero >big.log
        umask 077; printf 'neighbor\nmode=old\n' | tee private.conf >.pgpass; ln -s .pgpass link.cnf
        """;

    private static readonly string[] Callers = ["terminal", "script", "json", "shell", "console", "mcp"];

    [Theory]
    [InlineData("sudo sed -i s/old/new/ /srv/seen/app/app.conf", "none", "+mode=new")]
    [InlineData("sudo sed -i s/old/new/ /srv/seen/[ab].conf", "exact", "+mode=new")]
    [NightlyData("echo more | sudo tee -a /srv/seen/a.conf", "exact", "+more")]
    [NightlyData("sudo rm /srv/seen/big.log", "none", "space is freed")]
    [NightlyData("sudo systemctl restart consumer", "state", "service consumer")]
    public async Task Inspection_EveryCaller_GetsTheSameEffectAndOutcome(string command, string reversal, string shown)
    {
        const string ListFiles = "cd /srv/seen; find . -type f -exec sha256sum {} + | sort";
        var expected = await _site.RunOnWebAsync($"({InspectedFiles}); {command.Replace("sudo ", "", StringComparison.Ordinal)} >/dev/null; {ListFiles}");
        var effects = new HashSet<string>();
        foreach (var caller in Callers)
        {
            await _site.RunOnWebAsync(InspectedFiles);
            var ticket = $"SAME-{Guid.NewGuid():N}";
            var call = SubmitAsCallerAsync(caller, command, ticket);
            var request = await WaitForRequestAsync(ticket);
            var run = request["session_id"]!.GetValue<long>();

            (await _site.RunCliAsync("approvals", $"{run}")).ShouldContain(shown, customMessage: caller);
            effects.Add(request["steps"]![0]!["effect"]!.ToJsonString());
            var session = await _site.ApproveAsync(run, "completed");
            await call;

            (await _site.RunOnWebAsync(ListFiles)).ShouldBe(expected, caller);
            (session["undoable_until"] is null).ShouldBe(reversal == "none", caller);
            if (caller != "script")
                session["steps"]!.AsArray().Count.ShouldBe(1, caller);
        }

        JsonNode.Parse(effects.ShouldHaveSingleItem())!["reversal"]!.ToString().ShouldBe(reversal);
    }

    [Theory]
    [InlineData("private.conf", null, true)]
    [InlineData("private.conf", true, true)]
    [InlineData(".pgpass", null, false)]
    [InlineData("link.cnf", null, false)]
    public async Task Inspection_PrivateFile_ShowsAtMostTheChangedLinesToApprovers(string file, bool? diff, bool isShown)
    {
        await _site.RunOnWebAsync(InspectedFiles);
        var run = await SubmitCommandAsync($"sudo sed -i s/old/new/ /srv/seen/{file}", "web-1", new() { ["diff"] = diff });
        await _site.WaitForAsync(run, "waiting_for_approval");

        var review = await _site.RunCliAsync("approvals", $"{run}", "--as", "approver");

        review.Contains("-mode=old", StringComparison.Ordinal).ShouldBe(isShown, review);
        review.ShouldNotContain("neighbor");
        (await _site.RunCliAsync("approvals", $"{run}", "--as", "operator")).ShouldNotContain("mode=old");
        await _site.RunOnWebAsync("echo unrelated >>/srv/seen/private.conf");
        await _site.ApproveAsync(run, "completed");
        string.Concat(await _site.Client.WaitForEndAsync(run)).ShouldNotContain("mode=old");
    }

    [Theory]
    [InlineData("echo note >>/srv/seen/a.conf", "completed", "mode=new\n1\n2\n3\nnote")]
    [InlineData("echo other=old >>/srv/seen/a.conf", "failed", "mode=old\n1\n2\n3\nother=old")]
    public async Task Inspection_FileChangesDuringApproval_OnlyTheApprovedDiffIsApplied(string interference, string state, string content)
    {
        await _site.RunOnWebAsync(InspectedFiles + "; seq 3 >>a.conf");
        var run = await SubmitCommandAsync("sudo sed -i s/old/new/ /srv/seen/a.conf", "web-1");
        await _site.WaitForAsync(run, "waiting_for_approval");
        await _site.RunOnWebAsync(interference);

        await _site.ApproveAsync(run, state);

        if (state == "completed")
        {
            (await _site.RunOnWebAsync("cat /srv/seen/a.conf")).ShouldBe(content);
            await _site.ApproveAsync(await _site.UndoAsync(run), "completed");
        }

        (await _site.RunOnWebAsync("cat /srv/seen/a.conf")).ShouldBe(content.Replace("new", "old", StringComparison.Ordinal));
    }

    private async Task<JsonNode> WaitForRequestAsync(string ticket)
    {
        using var approver = _site.Installation.CreateClient("approver");
        JsonNode? request = null;
        await new Poller(TimeSpan.FromMinutes(1), TimeSpan.FromMilliseconds(100)).UntilAsync(async () =>
        {
            var page = await approver.GetFromJsonAsync<JsonNode>("/api/v1/approvals");
            request = page!["items"]!.AsArray().FirstOrDefault(item => item!["ticket_id"]!.ToString() == ticket);
            return request is not null;
        });
        return request!;
    }

    private Task SubmitAsCallerAsync(string caller, string command, string ticket) => caller switch
    {
        "terminal" => TypeAtTerminalAsync("do", "--ticket", ticket, "--hosts", "web-1", command),
        "script" => _site.RunCliAsync("do", "--ticket", ticket, "--hosts", "web-1", command),
        "json" => _site.RunCliAsync("do", "--ticket", ticket, "--hosts", "web-1", "-o", "json", command),
        "shell" => SubmitInShellAsync(command, ticket),
        // The request of the console's command box.
        "console" => SubmitCommandAsync(command, "web-1", new() { ["diff"] = true, ["ticket_id"] = ticket }, "attended, inline-previews"),
        _ => SubmitAsAgentAsync(command, ticket),
    };

    private async Task SubmitInShellAsync(string command, string ticket)
    {
        await using var terminal = new TmuxTerminal();
        await terminal.StartAsync(_site.Installation, "true", "shell", "web-1", "--ticket", ticket);
        await terminal.EnterAsync(command, "$");
        await terminal.EnterAsync(":submit", "$");
    }

    private async Task SubmitAsAgentAsync(string command, string ticket)
    {
        using var http = _site.Installation.CreateClient();
        http.DefaultRequestHeaders.Add("Accept", "application/json, text/event-stream");
        using var response = await http.PostAsJsonAsync("/mcp", JsonNode.Parse($$"""
            {"jsonrpc": "2.0", "id": 1, "method": "tools/call", "params": {"name": "run_commands", "arguments":
              {"reason": "repair", "ticket_id": "{{ticket}}", "commands": [{"hosts": ["web-1"], "command": "{{command}}"}]} } }
            """));
        response.EnsureSuccessStatusCode();
    }

    private async Task TypeAtTerminalAsync(params string[] arguments)
    {
        var data = _site.Installation.Data.Root;
        var exitCode = await CliApplication.RunAsync(arguments, new CliContext
        {
            Out = TextWriter.Null,
            Error = TextWriter.Null,
            In = TextReader.Null,
            IsTerminal = true,
            CanPrompt = true,
            GetVariable = name => name == "CAVRA_DATA" ? data : null,
            CurrentDirectory = data,
        });
        exitCode.ShouldBe(0);
    }

    /// <summary>Both hosts are one machine, so they share all storage.</summary>
    [Theory]
    [InlineData("echo new >/srv/shared.conf", "completed")]
    [InlineData("echo other >/srv/shared.conf", "failed")]
    public async Task Inspection_SharedFileHasChanged_RunsOnlyIfItHasTheApprovedResult(string change, string state)
    {
        await _site.RunOnWebAsync("mkdir -p /srv; echo old >/srv/shared.conf");
        var run = await SubmitCommandAsync("sudo sed -i s/old/new/ /srv/shared.conf", "signed, web-1");
        await _site.WaitForAsync(run, "waiting_for_approval");
        await _site.RunOnWebAsync(change);

        (await _site.ApproveAsync(run, state)).ToJsonString().Contains("digest_mismatch", StringComparison.Ordinal).ShouldBe(state == "failed");
    }

    [Theory]
    [InlineData("sudo sed -i s/old/new/ /srv/shared.conf")]
    [NightlyData("sudo cp /srv/shared.new /srv/shared.conf")]
    public async Task Inspection_QueueChangesASharedFile_CompletesOnEveryHost(string edit)
    {
        await _site.RunOnWebAsync("mkdir -p /srv; echo old >/srv/shared.conf; echo new >/srv/shared.new");
        var check = new JsonObject { ["command"] = "grep new /srv/shared.conf", ["hosts"] = new JsonArray("signed, web-1") };
        var run = await SubmitCommandAsync(edit, "signed, web-1", new() { ["then"] = new JsonArray(check), ["host_by_host"] = true });

        var session = await _site.ApproveAsync(run, "completed");

        session["steps"]!.AsArray().Count.ShouldBe(4, "each host has its own steps");
    }
}
