using System.Diagnostics;
using System.IO.Compression;
using System.Net.Http.Json;
using System.Text.Json.Nodes;
using Cavra.Actors.SystemTests.Sessions;

namespace Cavra.Actors.SystemTests.Investigations;

/// <summary>Tests guided mode with a real server, worker and CLI. See docs/guides/markdown-runbooks.md.</summary>
[Collection(DefaultInstallationCollection.Name)]
public sealed class GuidedModeTests(DefaultInstallationFixture fixture)
{
    private const string Prompt = "or ? for more: ";

    /// <summary>Set <c>CAVRA_TEST_PAGES</c> to compare more documents.</summary>
    [Fact]
    public async Task RunBlocks_GeneratedDocument_PrintsWhatOneBashSessionPrints()
    {
        var pages = int.Parse(Environment.GetEnvironmentVariable("CAVRA_TEST_PAGES") ?? "1", CultureInfo.InvariantCulture);
        for (var seed = 1; seed <= pages; seed++)
        {
            List<(string Shell, string Script)> blocks =
            [
                ("bash", "twice() { echo \"$1$1\"; }\nmkdir kept && cd kept && echo file >a\nfalse\nexport LATE=1\ngrep -q missing a"),
                ("bash", "twice \"$(cat a)\"; printenv LATE; cd .."),
                // A literal value for API_TOKEN would be masked when the document is attached.
                .. new ShellBlockGenerator(new Random(seed)).GenerateBlocks(6)
                    .Select(b => (b.Shell, b.Script.Replace("API_TOKEN", "ADMIN_PW", StringComparison.Ordinal))),
            ];
            var page = string.Concat(blocks.Select(b => $"```{b.Shell}\n{b.Script}\n```\n\n"));
            var opened = await SendAsync("/api/v1/investigations", new() { ["ticket_id"] = $"GUIDED-{seed}", ["environment_profile"] = "dev-flex", ["page"] = page });
            var path = $"/api/v1/investigations/{opened["investigation_id"]}";

            var output = "";
            foreach (var block in (await SendAsync($"{path}/notebook", null))["cells"]!.AsArray().Select(c => c!["block"]!))
            {
                var run = await SendAsync($"{path}/commands", new() { ["block"] = block["id"]!.ToString(), ["command"] = block["command"]!.ToString() });
                output += await ApproveAndGetOutputAsync(run["session_id"]!.GetValue<long>());
            }

            output.ShouldBe(await RunInBashAsync(string.Join('\n', blocks.Select(b => b.Script))), page);
        }
    }

    [Fact]
    public async Task Approve_BlockUsesValueThatVoterChose_IsRefusedAndEvidenceShowsValue()
    {
        const string page = "```bash\nNAME=chosen; OLD_TOKEN=$(echo hidden-value | rev)\n```\n\n```bash\nTARGET=/work/$NAME\n```\n\n"
            + "```bash\ntouch \"$TARGET\" \"$OLD_TOKEN\"\n```\n\n```bash\nTARGET=/work/other\n```\n\n```bash\ntouch \"$TARGET\"\n```";
        var cancellation = TestContext.Current.CancellationToken;
        using var supplier = fixture.Processes.CreateClient("operator_approver");
        using var auditor = fixture.Processes.CreateClient("auditor");
        var opened = await SendAsync("/api/v1/investigations", new() { ["ticket_id"] = "GUIDED-OWN", ["environment_profile"] = "dev-flex", ["page"] = page });
        var path = $"/api/v1/investigations/{opened["investigation_id"]}";
        var requests = (await SendAsync($"{path}/notebook", null))["cells"]!.AsArray().Select(c => c!["block"]!)
            .Select(block => new JsonObject { ["block"] = block["id"]!.ToString(), ["command"] = block["command"]!.ToString() }).ToList();
        async Task<long> StartAsync(int index) => (await SendAsync($"{path}/commands", requests[index]))["session_id"]!.GetValue<long>();
        async Task<(long Run, string Response)> StartAndVoteAsSupplierAsync(int index)
        {
            var run = await StartAsync(index);
            await fixture.Client.WaitForEventAsync(run, "approval.notified");
            using var vote = await supplier.PostAsJsonAsync($"/api/v1/executions/{run}/approve", new { step_number = 1, approved = true }, cancellation);
            return (run, await vote.Content.ReadAsStringAsync(cancellation));
        }

        using var first = await supplier.PostAsJsonAsync($"{path}/commands", requests[0], cancellation);
        await ApproveAndGetOutputAsync(JsonNode.Parse(await first.Content.ReadAsStringAsync(cancellation))!["session_id"]!.GetValue<long>());
        await ApproveAndGetOutputAsync(await StartAsync(1));
        var both = await StartAndVoteAsSupplierAsync(2);
        await ApproveAndGetOutputAsync(both.Run);
        var derived = await StartAndVoteAsSupplierAsync(4);
        await ApproveAndGetOutputAsync(derived.Run);
        await ApproveAndGetOutputAsync(await StartAsync(3));
        var replaced = await StartAndVoteAsSupplierAsync(4);

        both.Response.ShouldContain("self_approval");
        derived.Response.ShouldContain("a value that you chose ($TARGET)");
        (await fixture.Client.WaitForEndAsync(replaced.Run))[^1]["event"]!.ToString().ShouldBe("session.completed", replaced.Response);
        await using var bundle = new ZipArchive(await auditor.GetStreamAsync($"/api/v1/executions/{both.Run}/evidence", cancellation));
        var approval = (await JsonNode.ParseAsync(await bundle.GetEntry("approvals.json")!.OpenAsync(cancellation), cancellationToken: cancellation))![0]!;
        approval["values_supplied_by"]!.AsArray().Select(p => p!.ToString()).ShouldBe(["operator_approver", "operator"], ignoreOrder: true);
        approval["steps"]![0]!["fields"]!.AsArray().Single(f => f!["name"]!.ToString() == "terminal")!["value"]!.ToString()
            .ShouldBe("OLD_TOKEN=***\nTARGET=/work/chosen");
    }

    [Fact]
    public async Task RunBlock_SecretVariableMatchesDenyRuleInProd_DoesNotRun()
    {
        // The owner does not exist, so the command would change nothing even if it ran.
        const string page = "```bash\nOLD_TOKEN=$(echo /xetc | tr -d x)\n```\n\n```bash\nchown -R no-such-user \"$OLD_TOKEN\"\n```";
        var opened = await SendAsync(
            "/api/v1/investigations", new() { ["ticket_id"] = "GUIDED-SEALED", ["environment_profile"] = "prod-standard", ["page"] = page });
        var path = $"/api/v1/investigations/{opened["investigation_id"]}";
        var requests = (await SendAsync($"{path}/notebook", null))["cells"]!.AsArray().Select(c => c!["block"]!)
            .Select(b => new JsonObject { ["block"] = b["id"]!.ToString(), ["command"] = b["command"]!.ToString(), ["rollback"] = "true" }).ToList();
        await ApproveAndGetOutputAsync((await SendAsync($"{path}/commands", requests[0]))["session_id"]!.GetValue<long>());

        var run = (await SendAsync($"{path}/commands", requests[1]))["session_id"]!.GetValue<long>();
        await fixture.Client.WaitForEventAsync(run, "approval.notified");
        await fixture.Client.ApproveStepAsync(run, 1, voter: "approver");
        var failure = (await fixture.Client.ReadEventsUntilAsync(run, e => e["event"]?.ToString() == "execution.step.failed"))[^1]["payload"]!;

        (await fixture.Client.WaitForEndAsync(run))[^1]["event"]!.ToString().ShouldBe("session.failed");
        failure["outcome"]!.ToString().ShouldBe("not_run");
        failure["detail"]!.ToString().ShouldContain("rule destructive.root");
    }

    [Fact]
    public async Task Investigate_OnTerminal_AsksOnceHidesSecretAndResumes()
    {
        var file = WritePage("# Check\n\nPick a zone.\n\n```bash\nzone=<zone>\n```\n\n```bash\nreboot\n```\n\n"
            + "```bash\necho before $zone <zone> <password>; printf %s <password> | wc -c\n```\n\nAll done.");
        using (var first = new GuidedCliProcess(fixture.Processes, true, "investigate", "GUIDED-TTY", "-e", "dev", "--with", file, "--guided"))
        {
            await first.AnswerAsync("Value for <zone>", "fra\n");
            await first.AnswerAsync(Prompt, "r\n");
            await first.AnswerAsync("Target (", "worker\n");
            await first.AnswerAsync(Prompt, "r\n");
            await first.AnswerAsync(Prompt, "s\n");
            await first.AnswerAsync("Value for <password>", "\u0003");
            (await first.WaitForExitAsync()).ShouldBe(4, first.Output);
            first.Output.ShouldContain("Pick a zone.");
        }

        using var second = new GuidedCliProcess(fixture.Processes, true, "investigate", "GUIDED-TTY", "--guided");
        await second.AnswerAsync("press Enter to decide later): ", "open-sesame\n");
        await second.AnswerAsync(Prompt, "e\n");
        await second.AnswerAsync(Prompt, "r\n");
        await second.AnswerAsync("Target (", "worker\n");
        await second.AnswerAsync(Prompt, "r\n");

        (await second.WaitForExitAsync()).ShouldBe(0, second.Output);
        second.Output.ShouldContain("after fra fra ***\n11\n", Case.Sensitive);
        second.Output.ShouldContain("2 succeeded, 1 skipped");
        second.Output.ShouldNotContain("open-sesame", Case.Sensitive);
    }

    [Theory]
    [InlineData("none", "", 4, "Nothing was run")]
    [InlineData("stray", "y\nr\n", 2, "unknown answer for block 1")]
    [InlineData("failure", "r\nr\n", 1, "Block 1 failed with exit code 2")]
    public async Task Investigate_WithoutTerminal_StopsInsteadOfGuessing(string name, string input, int exitCode, string message)
    {
        var file = WritePage("```sh\nls /missing\n```\n\n```sh\nuptime\n```");
        using var cli = new GuidedCliProcess(fixture.Processes, false, "investigate", $"GUIDED-{name}", "-e", "dev", "--with", file, "--guided");

        await cli.PipeAsync(input);

        (await cli.WaitForExitAsync()).ShouldBe(exitCode, cli.Output);
        cli.Output.ShouldContain(message);
        cli.Output.ShouldNotContain("Block 2");
    }

    private string WritePage(string text)
    {
        var file = Path.Combine(fixture.MarkerDirectory, $"{Guid.NewGuid():n}.md");
        File.WriteAllText(file, text);
        return file;
    }

    private async Task<JsonNode> SendAsync(string path, JsonObject? body)
    {
        using var response = await fixture.Client.SendWithoutRetryAsync(body is null ? HttpMethod.Get : HttpMethod.Post, path, body);
        var text = await response.Content.ReadAsStringAsync(TestContext.Current.CancellationToken);
        response.IsSuccessStatusCode.ShouldBeTrue(text);
        return JsonNode.Parse(text)!;
    }

    private async Task<string> ApproveAndGetOutputAsync(long run)
    {
        var events = await fixture.Client.ReadEventsUntilAsync(run, e => e["payload"]?["to"]?.ToString() == "waiting_for_approval");
        string[] voters = events[^1]["payload"]?["to"]?.ToString() != "waiting_for_approval" ? []
            : (await fixture.Client.GetSessionAsync(run))["steps"]![0]!["approval_policy"]!.ToString().StartsWith('2') ? ["approver", "approver2"]
            : ["approver"];
        foreach (var voter in voters)
            await fixture.Client.ApproveStepAsync(run, 1, voter: voter);
        return string.Concat((await fixture.Client.WaitForEndAsync(run)).Select(e => e["payload"])
            .Where(payload => payload?["chunk_type"]?.ToString() == "stdout").Select(payload => payload!["data"]!.ToString()));
    }

    private async Task<string> RunInBashAsync(string script)
    {
        using var bash = Process.Start(new ProcessStartInfo("env", ["-i", "PATH=/usr/bin:/bin", "LANG=C.UTF-8", "bash", "-c", script])
        {
            WorkingDirectory = Directory.CreateDirectory(Path.Combine(fixture.MarkerDirectory, $"{Guid.NewGuid():n}", "work")).FullName,
            UseShellExecute = false,
            RedirectStandardOutput = true,
        })!;
        return await bash.StandardOutput.ReadToEndAsync(TestContext.Current.CancellationToken);
    }
}
