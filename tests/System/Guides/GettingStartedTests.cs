using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Cavra.Actors.Cli.Dev.Demo.Database;
using Cavra.Actors.Testing;

namespace Cavra.Actors.SystemTests.Guides;

/// <summary>Runs the commands of the README and the tutorial unchanged, in bash and through the <c>./cavra</c> script.</summary>
[Trait("Tier", "Slow")]
public sealed partial class GettingStartedTests(TutorialInstallationFixture fixture) : IClassFixture<TutorialInstallationFixture>, IAsyncDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("cavra-tutorial-").FullName;
    private readonly RunningInstallation _installation = fixture.Installation;
    private readonly RetryingSessionClient _client = new(fixture.Installation);

    [Fact]
    public async Task Tutorial_CommandsInOrder_RestoreEveryChangeAndVerifyEvidence()
    {
        var page = await PreparePageAsync("docs/getting-started.md");
        var blocks = CreateShellBlockRegex().Matches(page).Select(block => block.Groups["lines"].Value.TrimEnd().Split('\n')).ToList();
        blocks[1].ShouldBe(FirstChangeTour.Commands.Select(command => "./cavra " + command));
        await RunLineAsync(blocks[1][0]);
        var original = await ReadOrdersAsync();

        await RunLinesAsync(blocks[1][1..3]);
        (await ReadOrdersAsync()).ShouldNotBe(original);
        (await RunLineAsync("./cavra run show FIX-1")).ShouldMatch(@"(?s)approved changes.*\+ +42 +new");
        (await RunLineAsync("./cavra sql shop 'SELECT status FROM orders WHERE id = 42' --ticket FIX-1")).ShouldContain("new");
        await RunLinesAsync(blocks[1][3..]);
        (await ReadOrdersAsync()).ShouldBe(original);

        (await RunShellAsync(ReadTranscript(page)[0])).ShouldContain("count\n0\n");
        (await ReadOrdersAsync()).ShouldBe(original);

        await RunLinesAsync(blocks.Skip(2).SelectMany(lines => lines));
        JsonNode.Parse(await RunLineAsync("./cavra run show FIX-2 -o json"))!["reason"]!.ToString().ShouldBe("rolled_back");
        (await ReadOrdersAsync()).ShouldBe(original);
    }

    [Fact]
    public async Task Readme_Transcript_ShowsRealOutput()
    {
        var commands = ReadTranscript(await PreparePageAsync("README.md"));

        commands.Count.ShouldBeGreaterThan(2);
        foreach (var lines in commands)
        {
            var output = CreateRunIdRegex().Replace(await RunLineAsync(lines[0] + " 2>&1"), "run");
            foreach (var line in lines.Skip(1)) output.ShouldContain(CreateRunIdRegex().Replace(line, "run"));
        }

        await RunLineAsync("./cavra runbook validate rb-tune-nginx.yaml");
    }

    public async ValueTask DisposeAsync()
    {
        await RunLineAsync("./cavra demo db --remove");
        _client.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    /// <summary>Returns each command of the page's console block, with the lines that follow it.</summary>
    private static List<string[]> ReadTranscript(string page) =>
        [.. page.Split("```console\n$ ")[1].Split("\n```")[0].Split("\n$ ").Select(command => command.Split('\n'))];

    /// <summary>Saves the page's runbook where its commands expect it, and returns the page's text.</summary>
    private async Task<string> PreparePageAsync(string page)
    {
        var text = await File.ReadAllTextAsync(Path.Combine(WorkingCopy.Root, page));
        File.CreateSymbolicLink(Path.Combine(_folder, "cavra"), Path.Combine(WorkingCopy.Root, "cavra"));
        var runbook = CreateRunbookBlockRegex().Match(text);
        await File.WriteAllTextAsync(Path.Combine(_folder, runbook.Groups["id"].Value + ".yaml"), runbook.Groups["text"].Value);
        return text;
    }

    /// <summary>Types the transcript's lines, and approves the queue and its undo.</summary>
    private async Task<string> RunShellAsync(string[] transcript)
    {
        await File.WriteAllLinesAsync(Path.Combine(_folder, "typed"), transcript.Skip(1).Select(line => line.Split("> ", 2)[1]));
        var shell = RunLineAsync(transcript[0] + " <typed");
        var queue = await WaitForRequestAsync();
        await RunLineAsync($"./cavra approve {queue}");
        await RunLineAsync($"./cavra approve {await WaitForRequestAsync(afterRun: queue)}");
        return await shell;
    }

    private async Task RunLinesAsync(IEnumerable<string> lines)
    {
        foreach (var line in lines)
        {
            // The tutorial tells the reader to repeat this command until it shows the request.
            if (line.StartsWith("./cavra approvals", StringComparison.Ordinal)) await WaitForRequestAsync();
            await RunLineAsync(line);
        }
    }

    /// <summary>Runs one line and throws unless it exits with 0.</summary>
    private Task<string> RunLineAsync(string line) =>
        SetupProgramRunner.RunAsync(_folder, "env", $"CAVRA_DATA={_installation.Data.Root}", "bash", "-c", line);

    /// <summary>Reads the table with <c>psql</c>, without Cavra.</summary>
    private Task<string> ReadOrdersAsync() => RunLineAsync($"""
        cd -P '{_installation.Data.DemoDatabaseLink}'
        psql -XAt -h "$PWD" -p "$(sed -n 4p postmaster.pid)" -U postgres shop -c 'TABLE orders ORDER BY id'
        """);

    private Task<long> WaitForRequestAsync(long afterRun = 0) =>
        new Poller(TimeSpan.FromMinutes(2), TimeSpan.FromMilliseconds(200)).ReadUntilAsync(FindWaitingRunAsync, run => run > afterRun);

    private async Task<long> FindWaitingRunAsync()
    {
        using var response = await _client.SendWithoutRetryAsync(HttpMethod.Get, "/api/v1/approvals?state=open", null);
        var requests = JsonNode.Parse(await response.Content.ReadAsStringAsync())!["items"]!.AsArray();
        return requests.Max(request => (long?)request!["session_id"]) ?? 0;
    }

    [GeneratedRegex("(?ms)^```yaml\n(?<text>runbook_id: (?<id>[a-z-]+).*?)^```", RegexOptions.ExplicitCapture, 10_000)]
    private static partial Regex CreateRunbookBlockRegex();

    [GeneratedRegex(@"run \d+", RegexOptions.ExplicitCapture, 10_000)]
    private static partial Regex CreateRunIdRegex();

    [GeneratedRegex("(?ms)^```sh\n(?<lines>.*?)^```", RegexOptions.ExplicitCapture, 10_000)]
    private static partial Regex CreateShellBlockRegex();
}
