using System.IO.Compression;
using System.Text.Json.Nodes;
using Cavra.Actors.Cli;
using Cavra.Actors.SystemTests.Notifications;
using Cavra.Actors.Testing;

namespace Cavra.Actors.SystemTests.Privacy;

/// <summary>
/// Works with planted values, and searches what viewers, channels and evidence bundles receive. <c>./migrate</c> prints what it gets, and records
/// it on the host, which shows that the real values arrived.
/// </summary>
public sealed partial class PlantedSecretTests : IClassFixture<PlantedSecretFixture>
{
    private const string Word = PlantedSecretFixture.Word;
    private const string Query = "psql -h /tmp postgres -Atc 'select * from people'";

    // Base64 encodes a word in three ways, depending on its offset. The characters that also depend on its neighbors are left out.
    private static readonly string[] WordForms = [Word, "d2FscnVz", "dhbHJ1c", "3YWxydX"];

    private static readonly Poller Poller = new(TimeSpan.FromMinutes(2), TimeSpan.FromMilliseconds(200));
    private static int _testCount = 100;

    private readonly string _ticket = $"PLANT-{Interlocked.Increment(ref _testCount)}";
    private readonly PlantedSecretFixture _site;
    private int _votes;

    public PlantedSecretTests(PlantedSecretFixture site)
    {
        Assert.SkipWhen(PlantedSecretFixture.SkipReason is not null, PlantedSecretFixture.SkipReason ?? "");
        _site = site;
    }

    [Theory]
    [InlineData("P=$(grep RELAY .env | cut -d= -f2)\nq=${P%-*}-x\n./migrate\n./migrate $q\nsed -i \"s/old/$P/\" app.conf", "x", 2)]
    [InlineData($"ROWS=$({Query})\nread -r l < <(sudo cat licence)\n./migrate $l ${{ROWS##*|}}", "licence bob", 3)]
    [InlineData("touch a\nL=`sudo cat licence`\nM=$(echo $L | tr c k)\n:submit\nmkdir $M\n./migrate $M", "likenke", 2)]
    [InlineData("set -a && source .env && cd . && ./migrate ${PARTNER##*/}\n./migrate", "path mail mail", 1)]
    [InlineData("echo $(sudo cat licence) >>app.conf && echo $(sudo cat licence)\n. <(cat settings) && ./migrate", "region", 2)]
    [NightlyData("export $(grep RELAY .env | xargs) && ./migrate", "mail", 1)]
    [NightlyData("sudo -i\ncd /srv/shop\nL=$(cat licence)\n./migrate $L", "licence", 2)]
    public async Task Shell_UsesPrivateValues_NobodyElseSeesThem(string lines, string used, int votes)
    {
        await TypeAsync($"cd /srv/shop\n{lines}\n:submit\n", "shell", "web-1");

        await AssertUsedButUnseenAsync(used, votes);
    }

    [Fact]
    public async Task Queue_OnTwoHosts_KeepsEarlierAndQueuedValuesPrivate()
    {
        await TypeAsync("cd /srv/shop\nL=$(sudo cat licence)\n./migrate\nP=$(sed -n s/RELAY=//p .env)\n./migrate $L $P\n:submit\n", "shell", "web-*");

        await AssertUsedButUnseenAsync("licence mail licence mail", votes: 2);
    }

    [Fact]
    public async Task Queue_PrivateReadsBehindAChange_AreShownOnlyToTheRequester()
    {
        await _site.Hosts.RunCommandAsync("web-1", "echo narwhal-note >/srv/shop/note");
        string[] reads = ["sudo cat licence", "grep RELAY .env | cut -d= -f2", Query, "cat note"];

        var screen = await TypeAsync($"cd /srv/shop\ntouch a\n{string.Join('\n', reads)}\n:submit\n", "shell", "web-1");

        (await AssertUnseenAsync(searchesEvidence: false)).ShouldContain("narwhal-note");
        screen.ShouldMatch($"(?s){Word}-licence.*{Word}-mail.*{Word}-ann");
    }

    [Fact]
    public async Task Read_OfAPrivateValue_NeedsNoVote_AndOnlyItsOwnerSeesIt()
    {
        var screen = await TypeAsync("cd /srv/shop\nL=$(sudo cat licence)\necho $L | tr c k\n./migrate $L\n:submit\n", "shell", "web-1");

        screen.ShouldContain($"{Word}-likenke");
        await AssertUsedButUnseenAsync("licence", votes: 2);
    }

    [Fact]
    public async Task Line_WithAPrivateValue_NeedsNoMoreApproversThanWithAPublicOne()
    {
        string[] lines =
        [
            "echo $V", "ls /srv/$V", "grep $V app.conf", "sudo tail /var/log/$V", "./migrate $V", "rm /srv/shop/$V", "sudo rm -r /srv/shop/$V",
            "sudo sed -i s/a/$V/ /etc/app.conf", "echo $V | sudo tee -a /etc/app.conf", "sudo systemctl restart $V", "sudo chown -R $V /srv/shop",
            "PGPASSWORD=$V psql -c 'select 1'", "psql -c \"update people set a = 1 where b = '$V'\"", "docker restart $V", "sudo mv a /srv/$V",
            "touch a\nsudo systemctl stop $V", "touch a\nW=$V.old\nsudo chmod -R 700 /srv/$W", "touch a\ncat $V", "/opt/$V/run", "sudo cp a /etc/$V",
            "sudo find /srv/shop/$V -name '*.log' -delete", "sudo truncate -s 0 /var/log/$V", $"./migrate --{new string('x', 39)} $V", "date $V",
        ];
        var decisions = new List<string>();
        foreach (var assignment in new[] { "V=$(echo narwhal-licence)", "V=$(sudo cat licence)" })
        {
            var run = (long)(await _site.SendAsync("operator", "POST commands", CreateRequest(assignment, after: null)))["session_id"]!;
            await TypeAsync("", "run", "watch", $"{run}");
            foreach (var line in lines)
            {
                var preview = await _site.SendAsync("operator", "POST commands/preview", CreateRequest(line, run));
                var step = preview["steps"]!.AsArray()[^1]!;
                var quorums = preview["steps"]!.AsArray().Select(each => $"{each!["gate"]?["quorum"]}");
                AssertHasNoWord(line, preview.ToJsonString());
                decisions.Add($"{line}: {step["verdict"]} {string.Join(',', quorums)} {preview["problems"]}");
            }
        }

        decisions[lines.Length..].Except(decisions[..lines.Length]).ShouldBeEmpty(string.Join('\n', decisions[..lines.Length]));
    }

    [Theory]
    [InlineData("cd /srv/shop && . ./settings && RELAY=$(sudo cat licence) ./migrate", "licence region", 1)]
    [NightlyData("find /srv/shop -name '*.tmp' -delete; /srv/shop/migrate $(sudo cat /srv/shop/licence)", "licence", 2)]
    [NightlyData("sudo bash -c 'cd /srv/shop; source settings; ./migrate'", "region", 2)]
    [InlineData($"{Query} | while IFS='|' read -r id name; do /srv/shop/migrate $name; done", "ann bob", 1)]
    public async Task Command_UsesPrivateValues_NobodyElseSeesThem(string command, string used, int votes)
    {
        await TypeAsync("", "do", "--hosts", "web-1", command);

        await AssertUsedButUnseenAsync(used, votes);
    }

    [Fact]
    public async Task GuidedMode_UsesPrivateValues_NobodyElseSeesThem()
    {
        string[] blocks = ["cd /srv/shop\nL=$(sudo cat licence)", "M=$L-2", "touch /srv/shop/$M", ". ./settings\n./migrate", "./migrate $M"];
        var page = string.Concat(blocks.Select(block => $"```sh\n{block}\n```\n\n"));
        var opened = await _site.SendAsync("operator", "POST investigations", new { ticket_id = _ticket, environment_profile = "prod-standard", page });
        var path = $"investigations/{opened["investigation_id"]}";

        foreach (var block in JsonNode.Parse(await GetAsync("operator", $"{path}/notebook"))!["cells"]!.AsArray().Select(cell => cell!["block"]!))
        {
            var request = new { block = $"{block["id"]}", command = $"{block["command"]}", hosts = new JsonArray("web-1") };
            var run = await _site.SendAsync("operator", $"POST {path}/commands", request);
            await TypeAsync("", "run", "watch", $"{run["session_id"]}");
        }

        await AssertUsedButUnseenAsync("region licence-2 region", votes: 4);
    }

    [Fact]
    public async Task Runbook_SourcesACredentialFile_NobodyElseSeesItsValues()
    {
        using var client = new RetryingSessionClient(_site.Installation);
        await client.PutRunbookAsync("rb-planted", """
            hosts: web-1
            steps:
              - {name: A, terminal: t, shell: true, irreversible: true, command: 'cd /srv/shop; L=$(sed -n s/RELAY=//p .env); ./migrate $L'}
              - {name: B, terminal: t, shell: true, irreversible: true, command: '. ./.env; ./migrate $L ${PARTNER##*/}'}
            """);

        await TypeAsync("", "run", "watch", $"{await client.StartSessionAsync(_ticket, "rb-planted", "prod-standard")}");

        await AssertUsedButUnseenAsync("mail mail path", votes: 2);
    }

    [Fact]
    public async Task PrivateRead_IsOverdueAndRejected_NoMessageQuotesIt()
    {
        var request = new { command = $"sudo grep {Word}-ann /srv/shop/log", hosts = new JsonArray("stage"), ticket_id = _ticket };
        var run = $"{(await _site.SendAsync("operator", "POST commands", request))["session_id"]}";

        await Poller.UntilAsync(() => ListWebhookEvents(run).Contains("approval.expired"));
        await _site.Slack.WaitForCallAsync(SlackSetup.Channel, "chat.postMessage", "overdue");
        await _site.RunCliAsync("reject", run, "--comment", "not-today");
        await _site.Slack.WaitForCallAsync(SlackSetup.Channel, "chat.postMessage", "not-today");

        (await ReadChannelsAsync()).ShouldContain("due soon");
        await AssertUnseenAsync();
    }

    [Fact]
    public async Task PrivateEdit_IsOverdueAndRejected_NoMessageQuotesIt()
    {
        // Viewers see a change as it was typed, so this one must not have the word that other tests look for.
        var request = new { command = "sudo sed -i s/beluga/new/ /srv/shop/licence", hosts = new JsonArray("stage"), ticket_id = _ticket };
        var run = $"{(await _site.SendAsync("operator", "POST commands", request))["session_id"]}";

        await Poller.UntilAsync(() => ListWebhookEvents(run).Contains("approval.expired"));
        await _site.RunCliAsync("reject", run, "--comment", "not-now");
        await _site.Slack.WaitForCallAsync(SlackSetup.Channel, "chat.postMessage", "not-now");
        await _site.RunCliAsync("run", "cancel", run, "--reason", "rejected");

        (await ReadChannelsAsync()).ShouldNotContain("beluga");
        ListWebhookEvents(run).ShouldContain("approval.reminder");
    }

    private static void AssertHasNoWord(string place, string text)
    {
        var index = WordForms.Max(form => text.IndexOf(form, StringComparison.OrdinalIgnoreCase));
        index.ShouldBe(-1, $"{place}: {text[Math.Max(0, index - 300)..(index + 1)]}");
    }

    /// <summary>Lists only the events that have a title, which receivers can rely on.</summary>
    private List<string> ListWebhookEvents(string run) =>
    [
        .. _site.Receiver.Requests.Where(request => request.Path == "/any/webhook").Select(request => JsonNode.Parse(request.Body)!)
            .Where(body => $"{body["session_id"]}" == run && body["title"] is not null).Select(body => $"{body["event"]}"),
    ];

    private JsonObject CreateRequest(string lines, long? after)
    {
        var commands = Array.ConvertAll(lines.Split('\n'), line => new JsonObject
        {
            ["command"] = line,
            ["hosts"] = new JsonArray("web-1"),
            ["shell"] = new JsonObject { ["name"] = "one", ["directory"] = "/srv/shop", ["after_run"] = after },
        });
        commands[0]["ticket_id"] = _ticket;
        commands[0]["then"] = new JsonArray([.. commands[1..]]);
        return commands[0];
    }

    // Only `cavra do` fails if its redirected output is masked.
    private Task<string> TypeAsync(string input, params string[] arguments) => TypeAsync(arguments[0] == "do" ? 1 : 0, input, arguments);

    private async Task<string> TypeAsync(int exitCode, string input, params string[] arguments)
    {
        using var output = new StringWriter(CultureInfo.InvariantCulture);
        var root = _site.Installation.Data.Root;
        var context = new CliContext
        {
            Out = output,
            Error = output,
            In = new StringReader(input),
            GetVariable = name => name switch
            {
                "CAVRA_DATA" or "HOME" => root,
                "PATH" => PlantedSecretFixture.SearchPath,
                _ => null,
            },
            CurrentDirectory = root,
        };
        var cli = CliApplication.RunAsync(arguments[0] == "run" ? arguments : [arguments[0], "--ticket", _ticket, .. arguments[1..]], context);
        await ApproveUntilAsync(cli);
        TestContext.Current.TestOutputHelper!.WriteLine(output.ToString());
        (await cli).ShouldBe(exitCode);
        return output.ToString();
    }

    /// <summary>Approves each request once its channels have heard of it.</summary>
    private async Task ApproveUntilAsync(Task work)
    {
        await Poller.UntilAsync(async () =>
        {
            foreach (var request in await ListAsync("approvals"))
            {
                await ReadChannelsAsync();
                var voter = request["votes"]!.AsArray().Count == 0 ? "approver" : "approver2";
                var vote = new { step_number = (int)request["step_numbers"]![0]!, approved = true };
                await _site.SendAsync(voter, $"POST executions/{request["session_id"]}/approve", vote);
                await Poller.UntilAsync(async () => !(await ListAsync("approvals")).Exists(other => IsSameRequest(other, request)));
                _votes++;
            }

            return work.IsCompleted;
        });
        await work;

        static bool IsSameRequest(JsonNode one, JsonNode other) => $"{one["approval_id"]}{one["votes"]}" == $"{other["approval_id"]}{other["votes"]}";
    }

    private async Task AssertUsedButUnseenAsync(string used, int votes)
    {
        var recorded = await _site.Hosts.RunCommandAsync("web-1", $"cd /srv/shop; grep -o '{Word}-[^ ]*' used | cut -d- -f2- | xargs; rm -f used");

        recorded.Output.Trim().ShouldBe(used);
        (await AssertUnseenAsync()).ShouldMention("migrate ... using ***");
        _votes.ShouldBe(votes);
    }

    /// <summary>Returns everything that the viewer has received, and the evidence of the runs that the viewer can see.</summary>
    /// <param name="searchesEvidence">False if a step has printed the word, which auditors may read.</param>
    private async Task<string> AssertUnseenAsync(bool searchesEvidence = true)
    {
        List<string> paths = [$"executions?ticket_id={_ticket}", "approvals?state=all", "hosts/web-1/history"];
        string[] investigationParts = ["", "/notebook", "/draft", "/findings"];
        foreach (var investigation in await ListAsync("investigations"))
            paths.AddRange(investigationParts.Select(part => $"investigations/{investigation["investigation_id"]}{part}"));
        string[] runParts = ["", "/events?limit=200", "/steps", "/hosts", "/why", "/steps/1/output", "/steps/1/output?stream=stderr"];
        foreach (var run in await ListAsync(paths[0]))
            paths.AddRange(runParts.Select(part => $"executions/{run["session_id"]}{part}"));
        var seen = new StringBuilder();
        foreach (var path in paths)
        {
            var text = await GetAsync("viewer", path);
            AssertHasNoWord(path, text);
            seen.Append(text);
        }

        foreach (var run in searchesEvidence ? await ListAsync(paths[0], "viewer") : [])
            await SearchEvidenceAsync($"executions/{run["session_id"]}/evidence", seen);
        AssertHasNoWord("channels", await ReadChannelsAsync());
        AssertHasNoWord("deliveries", await GetAsync("admin", "notifications"));
        return seen.ToString();
    }

    private async Task SearchEvidenceAsync(string path, StringBuilder seen)
    {
        using var auditor = _site.Installation.CreateClient("auditor");
        await using var bundle = new ZipArchive(await auditor.GetStreamAsync($"/api/v1/{path}"));
        foreach (var entry in bundle.Entries)
        {
            using var reader = new StreamReader(await entry.OpenAsync());
            var text = await reader.ReadToEndAsync();
            AssertHasNoWord($"{path}/{entry.FullName}", text);
            seen.Append(text);
        }
    }

    private async Task<string> ReadChannelsAsync()
    {
        // The notice that a run has no worker is queued minutes ahead.
        await Poller.UntilAsync(async () =>
            (await ListAsync("notifications?state=pending&limit=200", "admin")).TrueForAll(item => $"{item["event"]}" == "session.queued"));
        return string.Concat(_site.Receiver.Requests.Select(request => request.Body).Concat(_site.Slack.Calls.Select(call => call.ToJsonString())));
    }

    private async Task<List<JsonNode>> ListAsync(string path, string user = "approver") =>
        [.. JsonNode.Parse(await GetAsync(user, path))!["items"]!.AsArray().OfType<JsonNode>().Where(item => $"{item["ticket_id"]}" == _ticket)];

    private async Task<string> GetAsync(string user, string path)
    {
        using var http = _site.Installation.CreateClient(user);
        using var response = await http.GetAsync($"/api/v1/{path}");
        var text = await response.Content.ReadAsStringAsync();
        ((int)response.StatusCode).ShouldNotBe(400, text);
        return text;
    }
}
