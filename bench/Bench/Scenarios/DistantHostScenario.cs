using System.Diagnostics;
using System.Net;
using System.Net.Http.Json;
using Cavra.Actors.Bench.Probes;
using Cavra.Actors.Bench.Report;
using Cavra.Actors.Testing;
using Cavra.Actors.Testing.Ssh;

namespace Cavra.Actors.Bench.Scenarios;

/// <summary>The <c>latency</c> scenario: counts the round trips of ad hoc commands on a prod host that is 80 ms away, after the login.</summary>
internal sealed class DistantHostScenario : IScenario
{
    private const int Iterations = 5;
    private const int PromptIterations = 30;
    private const double MaxPromptRatio = 1.5;
    private const int SshPort = 2222;
    private const string Host = "far";
    private static readonly Poller RunPoller = new(TimeSpan.FromMinutes(2), TimeSpan.FromMilliseconds(20));

    private static readonly (string Name, string Command, int MaxRoundTrips)[] Commands =
    [
        ("read", "df -P /", 3),
        ("edit with sed", "sudo sed -i '1s/$/x/' /etc/shop.conf", 9),
        ("guarded change", "sudo sed -i '1i# x' /etc/ssh/sshd_config && sudo systemctl reload ssh", 20),
    ];

    public string Name => "latency";

    public string? MissingPrerequisite =>
        BenchPrerequisites.MissingForSshHosts ?? (HostSystemd.IsAvailable ? null : "systemd and control groups of version 1");

    public async Task RunAsync(BenchContext context, CancellationToken cancellationToken)
    {
        await using var hosts = await SshHostFixture.StartAsync(new SshHostOptions(Host) { Sudoers = "Defaults !fqdn\ndeploy ALL=(ALL) NOPASSWD: ALL" });
        await SetupProgramRunner.RunAsync(hosts[Host].Root, Path.Combine(WorkingCopy.Root, "tests/System/Hosts/lockout-host.sh"), "install", "");
        await using var systemd = await HostSystemd.BootAsync(hosts, Host);
        await systemd.RunAsync("echo x >/etc/shop.conf");
        await using var relay = new DelayingRelay(new(IPAddress.Parse(hosts[Host].Address), SshPort), TimeSpan.FromMilliseconds(80));
        var settings = new Dictionary<string, string>
        {
            ["CAVRA_RUNBOOKS"] = RunningInstallation.NoSamplesPath,
            ["CAVRA_SANDBOX__NETWORK_ALLOW"] = "127.0.0.1",
        };
        await using var installation = await RunningInstallation.StartAsync(workerCount: 1, settings, "--policy", "team");
        await AddHostAsync(installation, hosts, relay.Port, cancellationToken);
        await RunCommandAsync(installation, Commands[1].Command, cancellationToken);
        double? readMs = null;
        foreach (var (name, command, max) in Commands)
        {
            var trips = new LatencySamples();
            var times = new LatencySamples();
            for (var round = 0; round < Iterations; round++)
            {
                relay.TakeRoundTrips();
                var clock = Stopwatch.StartNew();
                await RunCommandAsync(installation, command, cancellationToken);
                times.Add([clock.Elapsed.TotalMilliseconds]);
                trips.Add([relay.TakeRoundTrips()]);
            }

            readMs ??= times.GetPercentile(50);
            context.AddMeasurement(Name, $"{name}, median", trips.GetPercentile(50), "round trips", $"<= {max}", trips.GetPercentile(50) <= max);
            context.AddMeasurement(Name, $"{name}, time in reads", times.GetPercentile(50) / readMs.Value, "x");
        }
        await ComparePromptAsync(context, installation, hosts, relay.Port, cancellationToken);
    }

    /// <summary>Alternates a read at the prompt with the same read over a shared <c>ssh</c> connection.</summary>
    private async Task ComparePromptAsync(
        BenchContext context, RunningInstallation installation, SshHostFixture hosts, int port, CancellationToken cancellationToken)
    {
        const string Read = "uname -s";
        var data = installation.Data.Root;
        await File.WriteAllTextAsync(Path.Combine(data, "known"), $"[127.0.0.1]:{port} {hosts[Host].HostKey}\n", cancellationToken);
        string[] ssh = ["-F", "none", "-i", hosts.KeyFile, "-oUserKnownHostsFile=known", "-S", "shared", "-p", $"{port}", "deploy@127.0.0.1"];
        await SetupProgramRunner.RunAsync(data, "sh", ["-c", "ssh -M -oControlPersist=30 \"$@\" true >/dev/null 2>&1", "sh", .. ssh]);
        var start = new ProcessStartInfo(await PackagedPrograms.BuildCliAsync(cancellationToken), ["shell", Host, "--ticket", "FAR-1"])
        {
            UseShellExecute = false,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            Environment = { ["CAVRA_DATA"] = data },
        };
        using var shell = Process.Start(start)!;
        var atPrompt = new LatencySamples();
        var overSsh = new LatencySamples();
        for (var round = 0; round < PromptIterations; round++)
        {
            var clock = Stopwatch.StartNew();
            // The prompt prints its help only once the read has ended.
            await shell.StandardInput.WriteAsync($"{Read}\n:help\n");
            await ReadUntilAsync(shell.StandardOutput, "Linux", cancellationToken);
            await ReadUntilAsync(shell.StandardOutput, "A ticket", cancellationToken);
            atPrompt.Add([clock.Elapsed.TotalMilliseconds]);
            clock.Restart();
            await SetupProgramRunner.RunAsync(data, "ssh", [.. ssh, Read]);
            overSsh.Add([clock.Elapsed.TotalMilliseconds]);
        }
        shell.StandardInput.Close();
        await shell.WaitForExitAsync(cancellationToken);
        var ratio = atPrompt.GetPercentile(50) / overSsh.GetPercentile(50);
        context.AddMeasurement(Name, "read over a shared ssh connection, median", overSsh.GetPercentile(50), "ms");
        context.AddMeasurement(Name, "read at the prompt, against that", ratio, "x", $"<= {MaxPromptRatio}", ratio <= MaxPromptRatio);
    }

    private static async Task ReadUntilAsync(StreamReader output, string start, CancellationToken cancellationToken)
    {
        var line = "";
        while (!line.StartsWith(start, StringComparison.Ordinal))
        {
            line = await output.ReadLineAsync(cancellationToken).AsTask().WaitAsync(TimeSpan.FromMinutes(1), cancellationToken)
                ?? throw new InvalidOperationException("the shell has ended");
        }
    }

    private static async Task AddHostAsync(RunningInstallation installation, SshHostFixture hosts, int port, CancellationToken cancellationToken)
    {
        using var admin = installation.CreateClient("admin");
        using var key = new ByteArrayContent(await File.ReadAllBytesAsync(hosts.KeyFile, cancellationToken));
        key.Headers.ContentType = new("application/octet-stream");
        using var stored = await admin.PutAsync(new Uri("/api/v1/credentials/cred-key?scope=prod", UriKind.Relative), key, cancellationToken);
        stored.EnsureSuccessStatusCode();
        string[] hostKeys = [hosts[Host].HostKey];
        var host = new { address = "127.0.0.1", port, user = "deploy", environment = "prod", key_credential = "cred-key", host_keys = hostKeys };
        using var added = await admin.PutAsJsonAsync($"/api/v1/hosts/{Host}", host, cancellationToken);
        added.EnsureSuccessStatusCode();
        using var chosen = await admin.PostAsJsonAsync("/api/v1/policy/preset", new { preset = "team" }, cancellationToken);
        chosen.EnsureSuccessStatusCode();
    }

    private static async Task RunCommandAsync(RunningInstallation installation, string command, CancellationToken cancellationToken)
    {
        using var client = installation.CreateClient();
        using var approver = installation.CreateClient("approver");
        string[] hosts = [Host];
        using var started = await client.PostAsJsonAsync("/api/v1/commands", new { command, hosts, ticket_id = "FAR-1" }, cancellationToken);
        var run = await started.EnsureSuccessStatusCode().Content.ReadFromJsonAsync<JsonElement>(cancellationToken);
        var path = $"/api/v1/executions/{run.GetProperty("session_id")}";
        await RunPoller.UntilAsync(async () =>
        {
            var state = (await client.GetFromJsonAsync<JsonElement>(path + "?view=brief", cancellationToken)).GetProperty("state").GetString();
            if (state == "waiting_for_approval")
                (await approver.PostAsJsonAsync(path + "/approve", new { step_number = 1, approved = true }, cancellationToken)).Dispose();
            return state is "failed" or "paused" ? throw new InvalidOperationException($"`{command}` is {state}") : state == "completed";
        });
    }
}
