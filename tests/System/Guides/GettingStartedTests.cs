using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Cavra.Actors.Testing;

namespace Cavra.Actors.SystemTests.Guides;

/// <summary>Runs the commands of the README and the tutorial unchanged, in bash and through the <c>./cavra</c> script.</summary>
[Trait("Tier", "Slow")]
public sealed partial class GettingStartedTests(TutorialInstallationFixture fixture) : IClassFixture<TutorialInstallationFixture>, IDisposable
{
    /// <summary>The fixture starts the instance, and other tests cover the sample data.</summary>
    private static readonly string[] SkippedCommands = ["./cavra up", "./cavra test", "./cavra demo history"];

    private readonly string _folder = Directory.CreateTempSubdirectory("cavra-tutorial-").FullName;
    private readonly RunningInstallation _installation = fixture.Installation;
    private readonly RetryingSessionClient _client = new(fixture.Installation);

    [Fact]
    public async Task Readme_CommandsInOrder_CompleteOneRunAndRollBackAnother()
    {
        var runs = await RunPageAsync("README.md");

        runs.Select(DescribeOutcome).ShouldBe(["rb-host-health completed", "rb-failing-rollback failed"]);
        runs[1]["reason"]!.ToString().ShouldBe("rolled_back");
        await RunLineAsync("./cavra runbook validate rb-tune-nginx.yaml");
    }

    [Fact]
    public async Task Tutorial_CommandsInOrder_ApproveRollBackAndVerifyEvidence()
    {
        var runs = await RunPageAsync("docs/getting-started.md");

        runs.Select(DescribeOutcome).ShouldBe(["rb-host-health completed", "rb-resize-pool completed", "rb-resize-pool failed"]);
        runs[2]["reason"]!.ToString().ShouldBe("rolled_back");
        runs[2]["steps"]!.AsArray().Select(s => s!["state"]!.ToString()).ShouldBe(["succeeded", "rolled_back", "failed"]);
        (await RunLineAsync("./cavra run output \"$RUN\" --step 2")).ShouldContain("pool_size=10");
        File.Exists(Path.Combine(_folder, "evidence.zip")).ShouldBeTrue();
    }

    [Fact]
    public async Task ReadmeTranscript_WithTutorialRunbook_ShowsRealOutput()
    {
        await PreparePageAsync("docs/getting-started.md");
        await RunLineAsync("./cavra runbook apply rb-resize-pool.yaml");
        var readme = await File.ReadAllTextAsync(Path.Combine(WorkingCopy.Root, "README.md"));
        var commands = readme.Split("```console\n$ ")[1].Split("\n```")[0].Split("\n$ ").Select(command => command.Split('\n')).ToList();

        commands.Count.ShouldBeGreaterThan(2);
        foreach (var lines in commands)
        {
            if (lines[0].StartsWith("./cavra approve ", StringComparison.Ordinal))
                await _client.WaitForEventAsync(await GetLatestSessionIdAsync(), "approval.requested");
            var output = CreateVaryingTextRegex().Replace(await RunLineAsync(lines[0] + " 2>&1"), "");
            foreach (var line in lines.Skip(1)) output.ShouldContain(CreateVaryingTextRegex().Replace(line, ""));
        }
    }

    public void Dispose()
    {
        _client.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    private static string DescribeOutcome(JsonNode run) => $"{run["runbook_id"]} {run["state"]}";

    /// <summary>Saves the page's runbook where its commands expect it, and returns the page's text.</summary>
    private async Task<string> PreparePageAsync(string page)
    {
        var text = await File.ReadAllTextAsync(Path.Combine(WorkingCopy.Root, page));
        File.CreateSymbolicLink(Path.Combine(_folder, "cavra"), Path.Combine(WorkingCopy.Root, "cavra"));
        var runbook = CreateRunbookBlockRegex().Match(text);
        await File.WriteAllTextAsync(Path.Combine(_folder, runbook.Groups["id"].Value + ".yaml"), runbook.Groups["text"].Value);
        return text;
    }

    /// <summary>Runs every line of the page's shell blocks and returns the final state of the runs that they started.</summary>
    private async Task<JsonNode[]> RunPageAsync(string page)
    {
        var text = await PreparePageAsync(page);
        List<long> runs = [];
        foreach (var line in CreateShellBlockRegex().Matches(text)
            .SelectMany(b => b.Groups["lines"].Value.Split('\n', StringSplitOptions.RemoveEmptyEntries)))
        {
            if (SkippedCommands.Any(c => line.StartsWith(c, StringComparison.Ordinal))) continue;
            // The tutorial tells the reader to repeat this command until the request is listed.
            if (line is "./cavra approvals") await _client.WaitForEventAsync(runs[^1], "approval.requested");
            await RunLineAsync(line);
            if (line.Contains("./cavra run start ", StringComparison.Ordinal)) runs.Add(await GetLatestSessionIdAsync());
        }

        return await Task.WhenAll(runs.Select(_client.GetSessionAsync));
    }

    /// <summary>Runs one line and throws unless it exits with 0. <c>RUN</c> carries over to the next line, as it does in a terminal.</summary>
    private Task<string> RunLineAsync(string line) =>
        SetupProgramRunner.RunAsync(
            _folder,
            "env",
            $"CAVRA_DATA={_installation.Data.Root}",
            "bash",
            "-c",
            $"set -e -o pipefail\n[[ ! -f run-id ]] || RUN=$(<run-id)\n{line}\necho \"$RUN\" >run-id");

    private async Task<long> GetLatestSessionIdAsync()
    {
        using var response = await _client.SendWithoutRetryAsync(HttpMethod.Get, "/api/v1/executions?limit=1", null);
        return JsonNode.Parse(await response.Content.ReadAsStringAsync())!["items"]![0]!["session_id"]!.GetValue<long>();
    }

    [GeneratedRegex("(?ms)^```yaml\n(?<text>runbook_id: (?<id>[a-z-]+).*?)^```", RegexOptions.ExplicitCapture, 10_000)]
    private static partial Regex CreateRunbookBlockRegex();

    // Times, durations and run IDs.
    [GeneratedRegex(@"\d\d:\d\d:\d\d|, [\d.]+ m?s|run \d+", RegexOptions.ExplicitCapture, 10_000)]
    private static partial Regex CreateVaryingTextRegex();

    [GeneratedRegex("(?ms)^```sh\n(?<lines>.*?)^```", RegexOptions.ExplicitCapture, 10_000)]
    private static partial Regex CreateShellBlockRegex();
}
