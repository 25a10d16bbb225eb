using System.Diagnostics;
using System.IO.Compression;
using System.Text.Json.Nodes;
using Cavra.Actors.SystemTests.Credentials;
using Cavra.Actors.Testing;
using Cavra.Actors.Testing.Facts;

namespace Cavra.Actors.SystemTests.Sessions;

/// <summary>Tests that the blocks of a Markdown runbook behave like one terminal session, on a real server and worker.</summary>
[Collection(DefaultInstallationCollection.Name)]
public sealed class MarkdownTerminalSystemTests(DefaultInstallationFixture fixture)
{
    /// <summary>Set <c>CAVRA_TEST_PAGES</c> to compare more pages.</summary>
    [Fact]
    public async Task Run_GeneratedBlocks_PrintsWhatOneBashSessionPrints()
    {
        var pages = int.Parse(Environment.GetEnvironmentVariable("CAVRA_TEST_PAGES") ?? (NightlyRun.IsActive ? "40" : "2"), CultureInfo.InvariantCulture);
        for (var seed = 1; seed <= pages; seed++)
        {
            var blocks = new ShellBlockGenerator(new Random(seed)).GenerateBlocks(12);
            var page = BuildPage($"rb-generated-{seed}", [.. blocks]);

            var events = await fixture.Client.WaitForEndAsync(await StartPageAsync($"rb-generated-{seed}", page));

            GetEventType(events[^1]).ShouldBe("session.completed", $"{string.Join('\n', events.TakeLast(4))}\n{page}");
            GetOutput(events).ShouldBe(await RunInBashAsync(blocks.Select(b => b.Script)), page);
        }
    }

    [Fact]
    public async Task Run_SecretFromEarlierBlock_ReachesLaterBlockButIsNeverStoredOrShown()
    {
        const string password = "klmnopqrstuvwxyz";
        var run = await StartPageAsync("rb-sealed", BuildPage(
            "rb-sealed",
            ("sh", "ADMIN_PW=$(printf abcdefghijklmnop | tr a-p k-z)\nexport ZONE=$(echo fra) DSN=\"db:$ADMIN_PW\""),
            ("bash", "# critical: true\nprintf %s \"$ADMIN_PW\" | tr k-z a-p; echo \" $ADMIN_PW\"; env | grep -c cavra_ || true")));

        await fixture.Client.ReadEventsUntilAsync(run, e => e["payload"]?["to"]?.ToString() == "waiting_for_approval");
        var waiting = await fixture.Client.GetSessionAsync(run);
        await fixture.Client.ApproveStepAsync(run, 2);
        var events = await fixture.Client.WaitForEndAsync(run);

        waiting["steps"]![1]!["fields"]!.AsArray().Single(f => f!["name"]!.ToString() == "terminal")!["value"]!.ToString()
            .ShouldBe("ADMIN_PW=***\nexport DSN=***\nexport ZONE=fra");
        GetOutput(events).ShouldBe("abcdefghijklmnop ***\n0\n");
        (string.Concat(events.Select(e => e.ToJsonString())) + waiting.ToJsonString()).ShouldNotContain(password);
    }

    [Fact]
    public async Task Run_ServerAndWorkerRestartBetweenBlocks_CarriesValuesThatWereNeverStoredInClear()
    {
        const string value = "mnopqrstuvwx";
        var (installation, signal) = (fixture.Processes, Path.Combine(fixture.MarkerDirectory, "server-is-down"));
        var journal = Path.Combine(installation.Data.GetWorkerDirectory("local-1"), "data", "journal");
        var run = await StartPageAsync("rb-restart", BuildPage(
            "rb-restart",
            ("bash", $"# writable: [{fixture.MarkerDirectory}]\nuntil [ -e {signal} ]; do sleep 0.1; done\n"
                + "export ZONE=$(printf abcdefghijkl | tr a-l m-x)\nrestarted=(\"$ZONE\" '')"),
            ("bash", "# critical: true\nprintf '%s,' \"$ZONE\" \"${restarted[@]}\" | tr m-x a-l")));
        await fixture.Client.WaitForEventAsync(run, "execution.step.started");

        // The block ends while the server is down, so only the worker's journal has its variables.
        RunningInstallation.SendSignal(installation.ApiProcess, "KILL");
        await installation.ApiProcess.WaitForExitAsync(TestContext.Current.CancellationToken);
        await File.WriteAllTextAsync(signal, "", TestContext.Current.CancellationToken);
        await new Poller(TimeSpan.FromSeconds(60), TimeSpan.FromMilliseconds(50)).UntilAsync(
            async () => (await ReadLockedFileAsync(journal)).Contains("\"restarted\",\"stored_value\"", StringComparison.Ordinal),
            "the result to be journaled");
        RunningInstallation.SendSignal(installation.WorkerProcesses["local-1"], "KILL");
        await installation.WorkerProcesses["local-1"].WaitForExitAsync(TestContext.Current.CancellationToken);
        await installation.StartApiAsync();
        installation.StartWorker("local-1");
        var waiting = await fixture.Client.ReadEventsUntilAsync(run, e => GetEventType(e) == "approval.notified");
        using var http = installation.CreateClient("approver");
        var approval = await http.GetStringAsync($"/api/v1/approvals?session_id={run}", TestContext.Current.CancellationToken);
        var replayed = await http.GetStringAsync($"/api/v1/executions/{run}?at={waiting[^1]["event_id"]}", TestContext.Current.CancellationToken);
        await fixture.Client.ApproveStepAsync(run, 2);

        GetOutput(await fixture.Client.WaitForEndAsync(run)).ShouldBe("abcdefghijkl,abcdefghijkl,,");
        approval.ShouldContain($"export ZONE={value}");
        replayed.ShouldContain($"export ZONE={value}");
        (await VaultInstallationFixture.DumpDatabaseAsync(installation) + await ReadLockedFileAsync(journal)).ShouldNotContain(value);
        (await ReadEvidenceAsync(run)).Split(value).Length.ShouldBe(3, "only the approval shows the value, in two variables");
    }

    [Fact]
    public async Task Run_ZshBlock_RunsInZsh()
    {
        TestPrograms.RequireInUsr("zsh");
        var run = await StartPageAsync("rb-zsh", BuildPage("rb-zsh", ("zsh", "# critical: true\nwords=(one two); echo \"$words[1] $ZSH_NAME\"")));

        await fixture.Client.WaitForEventAsync(run, "approval.notified");
        await fixture.Client.ApproveStepAsync(run, 1);

        GetOutput(await fixture.Client.WaitForEndAsync(run)).ShouldBe("one zsh\n");
    }

    [Fact]
    public async Task Run_SourcedFile_CarriesVariablesButNotFunctions()
    {
        var run = await StartPageAsync("rb-sourced", BuildPage(
            "rb-sourced",
            ("bash", "echo 'export ZONE=fra; declare -A map=([a]=1); ls() { echo replaced; }; export -f ls' >env.sh\n. ./env.sh\nexit 0"),
            ("bash", "printenv ZONE; ls")));

        for (var step = 1; step <= 2; step++)
        {
            var remaining = step;
            await fixture.Client.ReadEventsUntilAsync(run, e => e["payload"]?["to"]?.ToString() == "waiting_for_approval" && --remaining == 0);
            await fixture.Client.ApproveStepAsync(run, step);
            await fixture.Client.ApproveStepAsync(run, step, voter: "approver2");
        }

        GetOutput(await fixture.Client.WaitForEndAsync(run)).ShouldBe("fra\nenv.sh\n");
    }

    [Theory]
    [InlineData("subscript", "n=$(printf 'a[$%s]' '(echo injected >&2)')", "$n ... array subscript")]
    [InlineData("large", "n=$(seq 9000)", "$n ... 16 KiB")]
    [InlineData("replaced", "n=$(echo 1)\nexec true", "$n ... step 1 ... completion")]
    public async Task Run_ValueCannotBeCarried_FailsBeforeStepThatNeedsIt(string name, string script, string expected)
    {
        var run = await StartPageAsync($"rb-{name}", BuildPage($"rb-{name}", ("bash", script), ("bash", "echo $((n + 1))")));

        var events = await fixture.Client.WaitForEndAsync(run);

        GetEventType(events[^1]).ShouldBe("session.failed");
        (await fixture.Client.GetSessionAsync(run))["steps"]![1]!["detail"]!.ToString().ShouldMention(expected);
    }

    private static string BuildPage(string id, params (string Shell, string Script)[] blocks) => $"---\nrunbook: {{id: {id}}}\n---\n# Page\n\n"
        + string.Concat(blocks.Select(b => $"```{b.Shell} run\n# confidence_score: 1\n{b.Script}\n```\n\n"));

    private async Task<long> StartPageAsync(string id, string page)
    {
        await fixture.Client.PutRunbookAsync(id, page);
        return await fixture.Client.StartSessionAsync(id.ToUpperInvariant(), id, "dev-flex");
    }

    private async Task<string> ReadEvidenceAsync(long run)
    {
        using var http = fixture.Processes.CreateClient("auditor");
        await using var bundle = new ZipArchive(new MemoryStream(await http.GetByteArrayAsync($"/api/v1/executions/{run}/evidence")));
        var text = new StringBuilder();
        foreach (var member in bundle.Entries)
        {
            using var reader = new StreamReader(await member.OpenAsync());
            text.Append(await reader.ReadToEndAsync());
        }

        return text.ToString();
    }

    // .NET refuses to open a file that another process has locked.
    private static async Task<string> ReadLockedFileAsync(string path)
    {
        using var cat = Process.Start(new ProcessStartInfo("cat", [path]) { RedirectStandardOutput = true, UseShellExecute = false })!;
        return await cat.StandardOutput.ReadToEndAsync(TestContext.Current.CancellationToken);
    }

    private static string GetEventType(JsonNode sessionEvent) => sessionEvent["event"]!.GetValue<string>();

    private static string GetOutput(List<JsonNode> events) => string.Concat(events
        .Where(e => GetEventType(e) == "execution.step.output" && e["payload"]!["chunk_type"]!.ToString() == "stdout")
        .Select(e => e["payload"]!["data"]!.GetValue<string>()));

    private static async Task<string> RunInBashAsync(IEnumerable<string> scripts)
    {
        var folder = Directory.CreateTempSubdirectory("cavra-bash-");
        try
        {
            var start = new ProcessStartInfo("env", ["-i", "PATH=/usr/bin:/bin", "LANG=C.UTF-8", "bash", "-euc", string.Join('\n', scripts)])
            {
                WorkingDirectory = folder.CreateSubdirectory("work").FullName,
                RedirectStandardOutput = true,
                UseShellExecute = false,
            };
            using var bash = Process.Start(start)!;
            var output = await bash.StandardOutput.ReadToEndAsync(TestContext.Current.CancellationToken);
            await bash.WaitForExitAsync(TestContext.Current.CancellationToken);
            bash.ExitCode.ShouldBe(0);
            return output;
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }
}
