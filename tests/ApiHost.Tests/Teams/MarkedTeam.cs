using System.Security.Cryptography;
using System.Text.Json.Nodes;
using Cavra.Actors.ApiHost.Tests.Accounts;
using Cavra.Actors.ApiHost.Tests.Support;
using static Cavra.Actors.ApiHost.Tests.Teams.TwoTeams;

namespace Cavra.Actors.ApiHost.Tests.Teams;

/// <summary>Fills the payments team's runs, definitions and triggers with markers.</summary>
internal sealed class MarkedTeam(TwoTeams teams, TestWorker worker) : IAsyncDisposable
{
    /// <summary>In commands, output, diffs, artifacts, inputs, reasons and comments.</summary>
    public const string RunMarker = "zqrunmark";

    /// <summary>In runbooks and targets, which admins can read.</summary>
    public const string DefinitionMarker = "zqdefmark";

    public const string Ticket = "INC-7";

    public List<long> Runs { get; } = [];

    public string ArtifactDigest { get; } = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(RunMarker)));

    /// <summary>The values for <c>{id}</c>, by the path's collection.</summary>
    public Dictionary<string, List<string>> Ids { get; } = new()
    {
        ["runbooks"] = ["rb-pay-edit", "rb-shared"],
        ["hosts"] = ["pay-1", "lb-1"],
        ["kube-clusters"] = ["pay-k8s"],
        ["databases"] = ["pay-db"],
        ["schedules"] = ["pay"],
        ["hooks"] = ["pay"],
        ["credentials"] = ["cred-ssh"],
        ["workers"] = [worker.Id],
    };

    public static async Task<MarkedTeam> CreateAsync(TwoTeams teams)
    {
        var tenant = teams.Tenant;
        var worker = await TestWorker.ConnectAsync(tenant.Host, "w-" + tenant.Name, tenant.Name, hasSsh: true);
        var marked = new MarkedTeam(teams, worker);
        await marked.AddDefinitionsAsync();
        await marked.AddRunsAsync();
        await marked.AddTriggersAsync();
        return marked;
    }

    public ValueTask DisposeAsync() => worker.DisposeAsync();

    private async Task AddDefinitionsAsync()
    {
        const string Inputs = "inputs:\n  - {name: word, type: string, default: a}\n";
        const string Edit = $"name: {DefinitionMarker}, hosts: [pay-1], command: [touch, /tmp/a], irreversible: true, ";
        await Expect(teams.PutHostAsync("pay-1", "payments", user: DefinitionMarker));
        await Expect(SaveRunbookAsync(teams.Member, "rb-pay-edit", "{" + Edit + "preview: {command: [echo, '{{inputs.word}}']}}", Inputs));
        await Expect(SaveRunbookAsync(teams.Member, "rb-pay-report", "{name: Report, command: [echo, '{{inputs.word}}'], keep: [report]}", Inputs));
        await Expect(SaveRunbookAsync(teams.Lead, "rb-shared", "{name: Echo, hosts: [pay-1, lb-1], command: [echo, '{{inputs.word}}']}", Inputs));
        var labels = new { team = "payments", note = DefinitionMarker };
        await Expect(teams.Lead.PutAsync("/api/v1/kube-clusters/pay-k8s", new { environment = "prod", worker_account = true, labels }));
        var password = ArtifactTestSession.CreateBinaryContent("not a password"u8.ToArray());
        await Expect(teams.Lead.SendAsync(HttpMethod.Put, "/api/v1/credentials/cred-db?scope=prod", password));
        await Expect(teams.Lead.PutAsync(
            "/api/v1/databases/pay-db", new { environment = "prod", url = "postgresql://db.invalid/pay", read_credential = "cred-db", labels }));
        var source = $"title: {DefinitionMarker}\nsteps:\n  - {{name: A, command: [uptime]}}\n";
        var proposal = await Expect(teams.Member.PostAsync("/api/v1/runbook-proposals", new { runbook_id = "rb-pay-new", source, reason = "r" }));
        Ids["runbook-proposals"] = [proposal["proposal_id"].ToString()];
    }

    private async Task AddRunsAsync()
    {
        Runs.Add(await RunAsync(teams.Member, "echo " + RunMarker, "pay-1 lb-1", Ticket));
        await CompleteStepAsync(["pay-1", "lb-1"], RunMarker, "failed");
        await StartRunbookAsync("rb-shared");
        await CompleteStepAsync(["pay-1", "lb-1"], RunMarker);
        await StartRunbookAsync("rb-pay-report");
        await CompleteStepAsync([], RunMarker);
        await StartRunbookAsync("rb-pay-edit");
        await CompleteStepAsync(["pay-1"], $"--- a\n+++ b\n@@ -1 +1 @@\n-old\n+{RunMarker}");
        var run = await teams.Lead.WaitForStateAsync(Runs[^1], "waiting_for_approval", "paused", "failed");
        run.GetProperty("state").GetString().ShouldBe("waiting_for_approval", run.ToString());
        await Wait.UntilAsync(async () => (await teams.Lead.GetAsync("/api/v1/approvals")).Text.Contains("-old", StringComparison.Ordinal));

        var bot = await teams.Tenant.CreateAccountClientAsync("pay-bot", "agent");
        Runs.Add(await RunAsync(bot, "echo " + RunMarker, "pay-1"));
        (await RequestAsync(bot, "mkfs /dev/" + RunMarker, "pay-1")).Status.ShouldBe(422);
        Ids["executions"] = [.. Runs.Select(run => $"{run}")];
        Ids["investigations"] = await ListAsync(teams.Member, "investigations?implicit=true", "investigation_id");
        foreach (var collection in new[] { "executions", "investigations" })
        {
            foreach (var id in Ids[collection])
                await Expect(teams.Member.PostAsync($"/api/v1/{collection}/{id}/comments", new { text = RunMarker }));
        }
    }

    private async Task AddTriggersAsync()
    {
        var inputs = new { word = RunMarker };
        await Expect(teams.Member.PutAsync("/api/v1/schedules/pay", new { runbook_id = "rb-shared", cron = "0 3 1 1 *", inputs }));
        var rule = new { name = "r", ticket = "ALERT-1", runbook = "rb-shared", inputs };
        await Expect(teams.Lead.PutAsync("/api/v1/hooks/pay", new { kind = "generic", rules = new[] { rule } }));
    }

    private async Task StartRunbookAsync(string id)
    {
        var request = new { runbook_id = id, ticket_id = $"{RunMarker}-{Runs.Count}", reason = RunMarker, inputs = new { word = RunMarker } };
        Runs.Add((await Expect(teams.Member.PostAsync("/api/v1/executions", request)))["session_id"].GetInt64());
    }

    private async Task ApproveAsync()
    {
        await Wait.UntilAsync(async () => (await ListAsync(teams.Lead, "approvals", "session_id")).Count == 1);
        await Expect(teams.Lead.PostAsync($"/api/v1/executions/{Runs[^1]}/approve", new { step_number = 1, approved = true }));
    }

    // The step without hosts keeps an artifact, which needs an approval.
    private async Task CompleteStepAsync(string[] hosts, string output, string status = "succeeded")
    {
        await worker.AcceptNextAssignmentAsync();
        if (hosts is []) await ApproveAsync();
        var command = await worker.ReceiveFrameAsync("session.command");
        await worker.SendStepStartedAsync(command);
        var frame = TestWorker.CreateOutputFrame(command, 1, output + "\n");
        var result = TestWorker.CreateResultFrame(command, status, status == "failed" ? 1 : 0, lastStreamSeq: 1);
        if (hosts is [var first, ..])
        {
            // A preview reports the digest of its diff.
            object[] outputs = output.StartsWith("---", StringComparison.Ordinal) ? [new { name = "effect", value = ArtifactDigest }] : [];
            frame["host"] = first;
            result["hosts"] = JsonSerializer.SerializeToNode(hosts.Select(host => new { host, state = status, outcome = status, outputs }));
        }
        else
        {
            var path = $"/api/v1/agent/{worker.Id}/sessions/{Runs[^1]}/kept-files/{ArtifactDigest}?size={RunMarker.Length}&offset=";
            foreach (var (offset, chunk) in new[] { (0, ""), (0, RunMarker), (RunMarker.Length, "") })
            {
                var content = ArtifactTestSession.CreateBinaryContent(Encoding.UTF8.GetBytes(chunk));
                await Expect(worker.Http.SendAsync(HttpMethod.Put, path + offset, content));
            }

            result["kept_files"] = new JsonArray(new JsonObject { ["name"] = "report", ["size"] = RunMarker.Length, ["sha256"] = ArtifactDigest });
        }

        await worker.SendFramesAsync(frame, result);
    }
}
