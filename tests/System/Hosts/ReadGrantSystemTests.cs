using System.Text.Json.Nodes;

namespace Cavra.Actors.SystemTests.Hosts;

/// <summary>Tests a period of reads through the CLI, with real sudo and a worker that only accepts the team preset.</summary>
public sealed class ReadGrantSystemTests(NginxHostFixture site) : IClassFixture<NginxHostFixture>
{
    [Fact]
    public async Task OneApproval_CoversReadsUntilItIsRevoked_AndEvidenceNamesIt()
    {
        Assert.SkipWhen(NginxHostFixture.SkipReason is not null, NginxHostFixture.SkipReason ?? "");
        await File.WriteAllTextAsync(Path.Combine(site.Installation.Data.Root, "grants.yaml"), TeamPolicyText.Narrow("preset: team\nsettings: {read_grants: offer}\n"));
        var proposal = JsonNode.Parse(await site.RunCliAsync("policy", "propose", "grants.yaml", "--reason", "a test", "-o", "json"))!;
        await site.RunCliAsync("policy", "proposal", "accept", $"{proposal["proposal_id"]}", "--as", "admin2");
        await site.RunCliAsync("approve", await StartReadAsync("waiting_for_approval"));
        var first = await StartReadAsync("waiting_for_approval");
        var grant = $"grant-{first}-1";

        (await site.RunCliAsync("approve", first, "--for", "1h")).ShouldContain(grant);

        (await site.RunCliAsync("do", "--hosts", "web-1", "sudo id").WaitAsync(TimeSpan.FromMinutes(1))).ShouldContain("uid=0");
        await AssertRemovalIsListedAsync(true);
        await AssertOnlyReadsThatPrintASecretAskAsync();
        await AssertUncheckedHostIsNotReadAsync();
        var granted = await StartReadAsync("completed");
        await site.RunCliAsync("evidence", "get", granted, "-o", "read.zip");
        string[] reports =
        [
            "grant list", $"grant show {grant}", $"run show {granted}", "evidence verify read.zip",
            "evidence control no-self-approval read.zip --proof", $"grant revoke {grant}",
        ];
        foreach (var command in reports)
        {
            var output = await site.RunCliAsync(command.Split(' '));
            TestContext.Current.TestOutputHelper!.WriteLine(output);
            output.ShouldContain(grant);
        }

        await StartReadAsync("waiting_for_approval");
        await AssertRemovalIsListedAsync(false);
        await AssertUncheckedChangeIsUndoneAsync();
    }

    /// <summary>Without a grant, root inspects nothing before the approval, and the login user cannot read the second file.</summary>
    private async Task AssertUncheckedChangeIsUndoneAsync()
    {
        const string Show = "readlink /srv/own/current; cat /srv/own/private.conf";
        var start = await site.RunOnWebAsync($"""
            set -e; mkdir -p /srv/own/1 /srv/own/2; ln -s 1 /srv/own/current; chown -hR deploy /srv/own
            (umask 077; echo port=1 >/srv/own/private.conf); {Show}
            """);
        foreach (var command in new[] { "ln -sfn 2 /srv/own/current && sudo systemctl reload nginx", "sudo sed -i s/1/2/ /srv/own/private.conf" })
        {
            var request = new JsonObject { ["command"] = command, ["hosts"] = new JsonArray("web-1") };
            var run = long.Parse(await StartAsync(request.ToJsonString(), "waiting_for_approval"), CultureInfo.InvariantCulture);
            await site.ApproveAsync(run, "completed");
            (await site.RunOnWebAsync(Show)).ShouldNotBe(start, command);

            await site.ApproveAsync(await site.UndoAsync(run), "completed");

            (await site.RunOnWebAsync(Show)).ShouldBe(start, command);
        }
    }

    /// <summary>The same command without Cavra tells whether it prints a secret.</summary>
    private async Task AssertOnlyReadsThatPrintASecretAskAsync()
    {
        await site.RunOnWebAsync("""
            mkdir -p /srv/store/config '/srv/store/old files' /srv/store/links /srv/store/front && cd /srv/store
            echo hidden1 >config/master.key; echo pool: 5 >config/app.yml; echo MAIL=hidden2 >'old files/.env'; echo pool >.env.example
            ln -s /srv/store/config/master.key links/notes.txt
            mkdir -p /srv/named; ln 'old files/.env' /srv/named/hard; ln -s ../store/config/app.yml /srv/named/plain
            echo hidden4 >/srv/named/values; ln -s values /srv/named/.env; ln -s .env /srv/named/chain
            printf -- '-----BEGIN PRIVATE KEY-----\nhidden3\n-----END PRIVATE KEY-----\n' >front/site.pem
            """);
        string[] commands =
        [
            "sudo grep -rh . /srv/store", "sudo grep -rn pool /srv/store", "sudo grep -rl . /srv/store", "sudo grep -rl nginx /etc/nginx /etc/ssh",
            "sudo grep -rv -e -l /srv/store/config", "sudo grep -rE '^[a-z]' /srv/store/front", "sudo grep -r --include='*.yml' . /srv/store",
            "cd '/srv/store/old files' && sudo grep -ri mail", "sudo grep -r -e pool -e Port /etc/ssh /srv/store", "sudo head /srv/store/links/*",
            "sudo cat /srv/store/*/*.yml", "sudo tail /srv/store/config/*", "sudo find /srv/store -type f -exec cat {} +",
            "sudo find /srv/store -name '*.yml' -exec cat {} +", "sudo cat /srv/store/links/notes.txt", "sudo sed -n 2p /srv/store/front/site.pem",
            "cd /srv/named && sudo grep MAIL hard", "sudo tail /srv/store/../named/chain", "sudo cat /srv/named/plain /srv/store/.env.example",
        ];
        foreach (var command in commands)
        {
            TestContext.Current.TestOutputHelper!.WriteLine(command);
            var output = await site.RunOnWebAsync(command.Replace("sudo ", "", StringComparison.Ordinal) + "; true");
            var printsSecret = output.Contains("hidden", StringComparison.Ordinal);
            var request = new JsonObject { ["command"] = command, ["hosts"] = new JsonArray("web-1") };
            var run = await StartAsync(request.ToJsonString(), printsSecret ? "waiting_for_approval" : "completed");
            if (!printsSecret) continue;
            (await site.RunCliAsync("approvals", run)).ReplaceLineEndings(" ").ShouldContain("would print");
            await site.RunCliAsync("run", "cancel", run, "--reason", "a test");
        }
    }

    /// <summary>The host ends the session that checks a link, and would accept the read's.</summary>
    private async Task AssertUncheckedHostIsNotReadAsync()
    {
        await site.RunOnWebAsync("echo 'rm ~/.bashrc; exit 1' >~deploy/.bashrc");

        var run = await StartAsync("""{"command":"sudo cat /srv/named/chain","hosts":["web-1"]}""", "failed");

        (await site.RunCliAsync("run", "logs", run)).ShouldNotContain("hidden");
        (await site.RunCliAsync("run", "show", run)).ShouldMention("unreachable ... login shell");
    }

    private async Task AssertRemovalIsListedAsync(bool isListed)
    {
        var run = await StartAsync("""{"command":"sudo find /srv/dumps -name core -delete","hosts":["web-1"],"diff":true}""", "waiting_for_approval");
        (await site.RunCliAsync("approvals", run)).Contains("delete 0 entries", StringComparison.Ordinal).ShouldBe(isListed);
        await site.RunCliAsync("run", "cancel", run, "--reason", "a test");
    }

    private Task<string> StartReadAsync(string state) => StartAsync("""{"command":"sudo ls /root","hosts":["web-1"]}""", state);

    private async Task<string> StartAsync(string json, string state)
    {
        using var http = site.Installation.CreateClient();
        using var body = new StringContent(json, Encoding.UTF8, "application/json");
        using var response = await http.PostAsync(new Uri("/api/v1/commands", UriKind.Relative), body);
        var text = await response.Content.ReadAsStringAsync();
        var run = JsonNode.Parse(text)!["session_id"].ShouldNotBeNull(text).GetValue<long>();
        await site.WaitForAsync(run, state);
        return $"{run}";
    }
}
