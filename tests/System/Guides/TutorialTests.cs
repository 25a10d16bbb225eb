using System.Diagnostics;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Cavra.Actors.Cli.Dev.Demo.Database;
using Cavra.Actors.Installation.Files;
using Cavra.Actors.Testing;
using Cavra.Actors.Testing.Facts;
using Cavra.Actors.Testing.Receivers;
using Cavra.Actors.Testing.Ssh;

namespace Cavra.Actors.SystemTests.Guides;

/// <summary>
/// Follows the README and both parts of the tutorial on one instance, in bash and through <c>./cavra</c>. A refused command fails the test.
/// </summary>
public sealed partial class TutorialTests : IAsyncDisposable
{
    private static readonly Poller RunPoller = new(TimeSpan.FromMinutes(2), TimeSpan.FromMilliseconds(200));
    private readonly string _folder = Directory.CreateTempSubdirectory("cavra-tutorial-").FullName;
    private Process? _up;
    private RetryingSessionClient _client = null!;

    private DataDirectory Data => new(Path.Combine(_folder, "data"));

    [SshHostsFact]
    public async Task Tutorial_FromFirstLineToLast_WorksOnOneInstance()
    {
        TestPrerequisites.RequireSandbox();
        await using var receiver = await NotificationProviderStandIn.StartAsync();
        await StartInstanceAsync(receiver);

        await FollowReadmeAsync();
        await FollowGettingStartedAsync();
        await FollowFirstWeekAsync(receiver);
    }

    public async ValueTask DisposeAsync()
    {
        if (_up is not null)
        {
            await RunLineAsync("./cavra down && ./cavra reset --yes");
            _up.Dispose();
        }

        _client?.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    /// <summary>Starts the built CLI, because the launcher would replace the programs of other tests if a source file had changed.</summary>
    private async Task StartInstanceAsync(NotificationProviderStandIn receiver)
    {
        File.SetUnixFileMode(_folder, (UnixFileMode)0b111_101_101);
        File.CreateSymbolicLink(Path.Combine(_folder, "cavra"), Path.Combine(WorkingCopy.Root, "cavra"));
        var cli = Path.Combine(RunningCluster.BinariesRoot, "Cli", RunningCluster.BuildConfiguration, "Cavra.Actors.Cli.dll");
        var log = Path.Combine(_folder, "up.log");
        await File.WriteAllTextAsync(log, "");
        string[] variables = [$"CAVRA_DATA={Data.Root}", "CAVRA_API_PORT=0", "CAVRA_AGENT_PORT=0", $"CAVRA_CONNECTORS__ALLOW_PRIVATE={receiver.Target}"];
        _up = Process.Start("env", [.. variables, "sh", "-c", "exec dotnet \"$0\" up >>\"$1\" 2>&1", cli, log]);
        await RunPoller.ReadUntilAsync(() => File.ReadAllTextAsync(log), text => text.Contains("is running.", StringComparison.Ordinal));
        var dev = DevFile.Read(Data.DevFilePath)!;
        _client = new(identity => new HttpClient
        {
            BaseAddress = new(dev.Api),
            DefaultRequestHeaders = { Authorization = new("Bearer", dev.Tokens[identity]) },
        });
    }

    private async Task FollowGettingStartedAsync()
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

    private async Task FollowReadmeAsync()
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

    /// <summary>Returns each command of the page's console block, with the lines that follow it.</summary>
    private static List<string[]> ReadTranscript(string page) =>
        [.. page.Split("```console\n$ ")[1].Split("\n```")[0].Split("\n$ ").Select(command => command.Split('\n'))];

    /// <summary>Saves the page's runbook where its commands expect it, and returns the page's text.</summary>
    private async Task<string> PreparePageAsync(string page)
    {
        var text = await File.ReadAllTextAsync(Path.Combine(WorkingCopy.Root, page));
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
        SetupProgramRunner.RunAsync(_folder, "env", $"CAVRA_DATA={Data.Root}", "bash", "-c", line);

    /// <summary>Reads the table with <c>psql</c>, without Cavra.</summary>
    private Task<string> ReadOrdersAsync() => RunLineAsync($"""
        cd -P '{Data.DemoDatabaseLink}'
        psql -XAt -h "$PWD" -p "$(sed -n 4p postmaster.pid)" -U postgres shop -c 'TABLE orders ORDER BY id'
        """);

    private Task<long> WaitForRequestAsync(long afterRun = 0) => RunPoller.ReadUntilAsync(FindWaitingRunAsync, run => run > afterRun);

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
