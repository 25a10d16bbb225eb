using System.Diagnostics;
using System.Net.Http.Json;
using System.Security.Cryptography;
using System.Text.Json.Nodes;
using Cavra.Actors.Bench.Report;
using Cavra.Actors.Testing;
using Cavra.Actors.Testing.Ssh;

namespace Cavra.Actors.Bench.Scenarios;

/// <summary>
/// The <c>playbook</c> scenario: runs a playbook of eight <c>command</c> tasks on three hosts, alternating between Cavra and
/// <c>ansible-playbook</c> with pipelining. Each run starts without open SSH connections. Cavra's time includes planning and an immediate
/// approval. A second runbook has the same playbook in a folder of the size that installed collections have.
/// </summary>
internal sealed class PlaybookScenario : IScenario
{
    internal const int HostCount = 3;
    private const int TaskCount = 8;
    private const int Rounds = 7;
    private const int LargeFolderFileCount = 5000;
    private const int LargeFolderFileBytes = 8 * 1024;
    internal const double MaxRatio = 1.05;
    private const string CredentialName = "cred-bench-ssh";

    public string Name => "playbook";

    public string? MissingPrerequisite => BenchPrerequisites.MissingForPlaybooks;

    public async Task RunAsync(BenchContext context, CancellationToken cancellationToken)
    {
        await using var hosts = await SshHostFixture.StartAsync(HostCount);
        var folder = Directory.CreateTempSubdirectory("cavra-bench-playbook-").FullName;
        try
        {
            await using var installation = await BenchInstallation.StartAsync(noop: false, samples: false);
            await AddHostsAsync(installation, hosts, cancellationToken);
            await ApplyRunbookAsync(installation, folder, "small", extraFileCount: 0, cancellationToken);
            await ApplyRunbookAsync(installation, folder, "large", LargeFolderFileCount, cancellationToken);
            await BenchInstallation.WaitForWorkersAsync(installation, 1);
            await CompareAsync(context, installation, hosts, folder, cancellationToken);
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }
    }

    private async Task CompareAsync(
        BenchContext context, RunningInstallation installation, SshHostFixture hosts, string folder, CancellationToken cancellationToken)
    {
        // The first round fills the page cache and the worker's folder cache.
        await MeasureRoundsAsync(1);
        await WarmUpAsync(installation, context.WarmUpDuration, cancellationToken);
        var warm = await MeasureRoundsAsync(Rounds);

        EnsureTasksRan(hosts, (1 + Rounds) * 3);
        var ratio = GetMedian(warm, round => round.Small / round.Bare);
        context.AddMeasurement(Name, "ansible-playbook, median", GetMedian(warm, round => round.Bare.TotalMilliseconds), "ms");
        context.AddMeasurement(Name, "Cavra, median", GetMedian(warm, round => round.Small.TotalMilliseconds), "ms");
        context.AddMeasurement(Name, "time over ansible-playbook", ratio, "x", $"<= {MaxRatio}", ratio <= MaxRatio);
        context.AddMeasurement(Name, "folder of 5,000 files, median", GetMedian(warm, round => round.Large.TotalMilliseconds), "ms");
        context.AddMeasurement(Name, "folder of 5,000 files, time over ansible-playbook", GetMedian(warm, round => round.Large / round.Bare), "x");

        async Task<List<RoundTimes>> MeasureRoundsAsync(int count)
        {
            var rounds = new List<RoundTimes>();
            while (rounds.Count < count)
            {
                rounds.Add(new(
                    await MeasureSessionAsync(installation, "small", cancellationToken),
                    await MeasureAnsibleAsync(hosts, folder, cancellationToken),
                    await MeasureSessionAsync(installation, "large", cancellationToken)));
            }

            return rounds;
        }
    }

    internal static void EnsureTasksRan(SshHostFixture hosts, int playbookRuns)
    {
        var expected = playbookRuns * TaskCount;
        if (hosts.All.FirstOrDefault(host => Directory.GetFiles(Path.Combine(host.Root, "tmp"), "task-*").Length != expected) is { } skipped)
            throw new InvalidOperationException($"{skipped.Name} did not run exactly {expected} tasks");
    }

    /// <summary>Runs other work first, as the other scenarios do, because a new server spends much of its time on JIT compilation.</summary>
    private static async Task WarmUpAsync(RunningInstallation installation, TimeSpan duration, CancellationToken cancellationToken)
    {
        await BenchInstallation.PutRunbookAsync(
            installation, "rb-bench-warm-up", LiveEventsScenario.BuildSingleStepRunbook("rb-bench-warm-up", """["/usr/bin/uname"]"""));
        for (var clock = Stopwatch.StartNew(); clock.Elapsed < duration;)
        {
            var session = await BenchSessionClient.StartSessionAsync(installation, "rb-bench-warm-up", cancellationToken: cancellationToken);
            await BenchSessionClient.WaitForSessionEndAsync(installation, session, cancellationToken);
        }
    }

    private static double GetMedian(List<RoundTimes> rounds, Func<RoundTimes, double> getValue)
    {
        var samples = new LatencySamples();
        samples.Add([.. rounds.Select(getValue)]);
        return samples.GetPercentile(50);
    }

    internal static async Task<TimeSpan> MeasureSessionAsync(RunningInstallation installation, string name, CancellationToken cancellationToken)
    {
        using var approver = installation.CreateClient("approver");
        var clock = Stopwatch.StartNew();
        var session = await BenchSessionClient.StartSessionAsync(installation, $"rb-bench-{name}", cancellationToken: cancellationToken);
        await WaitForApprovalRequestAsync(approver, session, cancellationToken);
        using var vote = JsonContent.Create(new JsonObject { ["step_number"] = 1, ["approved"] = true, ["notes"] = "benchmark" });
        await SendOrThrowAsync(approver, HttpMethod.Post, $"/api/v1/executions/{session}/approve", vote, cancellationToken);
        var finalEvent = await BenchSessionClient.WaitForSessionEndAsync(installation, session, cancellationToken);
        return finalEvent == "session.completed" ? clock.Elapsed : throw new InvalidOperationException($"run {session} ended with {finalEvent}");
    }

    private static async Task WaitForApprovalRequestAsync(HttpClient http, long session, CancellationToken cancellationToken)
    {
        for (var since = 0L; ;)
        {
            var path = new Uri($"/api/v1/executions/{session}/events?since={since}&wait=25", UriKind.Relative);
            var page = JsonNode.Parse(await http.GetStringAsync(path, cancellationToken))!;
            if (page["events"]!.AsArray().Any(e => (string?)e!["event"] == "approval.requested"))
                return;
            since = (bool)page["end"]! ? throw new InvalidOperationException($"run {session} ended before its approval") : (long)page["next"]!;
        }
    }

    internal static async Task<TimeSpan> MeasureAnsibleAsync(SshHostFixture hosts, string folder, CancellationToken cancellationToken)
    {
        var sockets = Directory.CreateDirectory(Path.Combine(folder, "sockets")).FullName;
        Dictionary<string, string> settings = new()
        {
            ["ANSIBLE_HOME"] = Path.Combine(folder, "home"),
            ["ANSIBLE_PIPELINING"] = "True",
            ["ANSIBLE_PYTHON_INTERPRETER"] = "auto_silent",
            ["ANSIBLE_SSH_COMMON_ARGS"] = $"-F {hosts.SshConfigPath}",
            ["ANSIBLE_SSH_CONTROL_PATH_DIR"] = sockets,
        };
        var inventory = string.Concat(hosts.All.Select(host => host.Name + ","));
        var clock = Stopwatch.StartNew();
        await RunProgramAsync(Path.Combine(folder, "small"), "ansible-playbook", ["-i", inventory, "site.yml"], settings, cancellationToken);
        var elapsed = clock.Elapsed;
        foreach (var socket in Directory.GetFiles(sockets))
            await RunProgramAsync(folder, "ssh", ["-F", "/dev/null", "-S", socket, "-O", "exit", "unused"], [], cancellationToken);
        return elapsed;
    }

    internal static async Task ApplyRunbookAsync(
        RunningInstallation installation, string folder, string name, int extraFileCount, CancellationToken cancellationToken)
    {
        var playbooks = Directory.CreateDirectory(Path.Combine(folder, name)).FullName;
        // Each task leaves a file on its host, which proves that it ran.
        var tasks = string.Concat(Enumerable.Repeat("    - command: mktemp /tmp/task-XXXXXXXX\n", TaskCount));
        await File.WriteAllTextAsync(Path.Combine(playbooks, "site.yml"), $"- hosts: all\n  gather_facts: false\n  tasks:\n{tasks}", cancellationToken);
        for (var n = 0; n < extraFileCount; n++)
        {
            var directory = Directory.CreateDirectory(Path.Combine(playbooks, "files", $"{n / 20}")).FullName;
            await File.WriteAllTextAsync(Path.Combine(directory, $"{n}"), RandomNumberGenerator.GetHexString(LargeFolderFileBytes), cancellationToken);
        }

        await File.WriteAllTextAsync(Path.Combine(folder, "runbook.yaml"), $$$"""
            runbook_id: rb-bench-{{{name}}}
            title: A playbook of eight commands
            environments: [dev]
            steps:
              - {name: Play, connector: ansible, folder: {{{name}}}, command: [site.yml], hosts: all, rollout: {at_once: 100%}}
            """, cancellationToken);
        var cli = Path.Combine(RunningCluster.BinariesRoot, "Cli", RunningCluster.BuildConfiguration, "Cavra.Actors.Cli.dll");
        Dictionary<string, string> settings = new() { ["CAVRA_API"] = installation.Dev.Api, ["CAVRA_TOKEN"] = installation.Dev.Tokens["admin"] };
        await RunProgramAsync(folder, "dotnet", [cli, "runbook", "apply", "runbook.yaml"], settings, cancellationToken);
    }

    internal static async Task AddHostsAsync(RunningInstallation installation, SshHostFixture hosts, CancellationToken cancellationToken)
    {
        using var admin = installation.CreateClient("admin");
        using var key = new ByteArrayContent(await File.ReadAllBytesAsync(hosts.KeyFile, cancellationToken));
        key.Headers.ContentType = new("application/octet-stream");
        await SendOrThrowAsync(admin, HttpMethod.Put, $"/api/v1/credentials/{CredentialName}?scope=dev", key, cancellationToken);
        using var inventory = JsonContent.Create(new JsonArray([.. hosts.All.Select(host => (JsonNode)new JsonObject
        {
            ["name"] = host.Name,
            ["address"] = host.Address,
            ["user"] = host.User,
            ["environment"] = "dev",
            ["key_credential"] = CredentialName,
            ["host_keys"] = new JsonArray(host.HostKey),
        })]));
        inventory.Headers.ContentType = new("application/octet-stream");
        await SendOrThrowAsync(admin, HttpMethod.Post, "/api/v1/hosts/import?source=bench", inventory, cancellationToken);
    }

    private static async Task SendOrThrowAsync(HttpClient http, HttpMethod method, string path, HttpContent body, CancellationToken cancellationToken)
    {
        using var request = new HttpRequestMessage(method, new Uri(path, UriKind.Relative)) { Content = body };
        using var response = await http.SendAsync(request, cancellationToken);
        if (response.IsSuccessStatusCode) return;
        throw new InvalidOperationException($"{method} {path}: {(int)response.StatusCode} {await response.Content.ReadAsStringAsync(cancellationToken)}");
    }

    private static async Task RunProgramAsync(
        string folder, string program, string[] arguments, Dictionary<string, string> settings, CancellationToken cancellationToken)
    {
        var startInfo = new ProcessStartInfo(program, arguments)
        {
            UseShellExecute = false,
            WorkingDirectory = folder,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        foreach (var (name, value) in settings) startInfo.Environment[name] = value;
        using var process = Process.Start(startInfo)!;
        var (output, error) = (process.StandardOutput.ReadToEndAsync(cancellationToken), process.StandardError.ReadToEndAsync(cancellationToken));
        await process.WaitForExitAsync(cancellationToken);
        if (process.ExitCode != 0)
            throw new InvalidOperationException($"{program} exited with code {process.ExitCode}: {await error}{await output}");
    }

    private sealed record RoundTimes(TimeSpan Small, TimeSpan Bare, TimeSpan Large);
}
