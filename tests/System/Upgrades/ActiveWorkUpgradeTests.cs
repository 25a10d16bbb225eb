using System.Diagnostics;
using Cavra.Actors.SystemTests.Sessions;
using Cavra.Actors.Testing;
using Cavra.Actors.Testing.Ssh;

namespace Cavra.Actors.SystemTests.Upgrades;

/// <summary>
/// Upgrades an installation of an older release that has a running step, a waiting run, a schedule under a standing approval, changes that
/// can be undone and the manual's example worker. The script <c>active-work</c> creates and checks them.
/// </summary>
public sealed class ActiveWorkUpgradeTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("cavra-upgrade-").FullName;

    [FormerVersionFact]
    public async Task Upgrade_WithWorkOfEveryKind_LosesNothing()
    {
        Assert.SkipWhen(SshHostsFactAttribute.SkipReason.Value is not null, SshHostsFactAttribute.SkipReason.Value ?? "");
        var former = FormerVersionFactAttribute.Programs!;
        await using var hosts = await SshHostFixture.StartAsync(new SshHostOptions("web-1"));
        var policy = Path.Combine(_folder, "policy.yaml");
        await File.WriteAllTextAsync(policy, "preset: team\nsettings: {standing_approvals: offer, unknown_changes: one_approval}\n");
        var settings = new Dictionary<string, string>
        {
            ["CAVRA_POLICY__DATA"] = policy,
            ["CAVRA_RUNBOOKS"] = RunningInstallation.NoSamplesPath,
            ["CAVRA_SANDBOX__NETWORK_ALLOW"] = "127.0.0.1",
            ["CAVRA_API__RATE_LIMIT"] = "100000",
            ["CAVRA_API__BURST"] = "100000",
        };
        await using var installation = await RunningInstallation.StartAsync(
            former, Directory.CreateTempSubdirectory("cavra-").FullName, workerCount: 2, startedWorkerCount: 1, settings);
        try
        {
            await RunPhaseAsync(former, "define", hosts.KeyFile, hosts["web-1"].Address);
            await RunPhaseAsync(former, "before");
            installation.WorkerProcesses["local-2"] = StartExampleWorker(installation);

            var started = Stopwatch.GetTimestamp();
            await installation.UpgradeServerAsync();
            TestContext.Current.TestOutputHelper!.WriteLine($"outage: {Stopwatch.GetElapsedTime(started).TotalSeconds:0.0} s");
            await RunPhaseAsync(RunningCluster.BinariesRoot, "during");

            await installation.RestartWorkerAsync("local-1");
            await RunPhaseAsync(RunningCluster.BinariesRoot, "after");
        }
        finally
        {
            await SystemTestCliRunner.RunCommandAsync(installation, _folder, ["demo", "db", "--remove"]);
        }

        Task<string> RunPhaseAsync(string programs, params string[] arguments)
        {
            var cli = Path.Combine(programs, "Cli", RunningCluster.BuildConfiguration, "Cavra.Actors.Cli.dll");
            string[] variables = [$"CAVRA_DATA={installation.Data.Root}", $"CLI={cli}", $"SSH_CONFIG={hosts.SshConfigPath}"];
            var script = Path.Combine(WorkingCopy.Root, "tests/System/Upgrades/active-work");
            return SetupProgramRunner.RunAsync(_folder, "env", [.. variables, $"SHOP_SERVER={installation.Data.DemoDatabaseLink}", script, .. arguments]);
        }
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    private Process StartExampleWorker(RunningInstallation installation)
    {
        var keys = installation.Data.GetWorkerDirectory("local-2");
        var program = Path.Combine(WorkingCopy.Root, "docs/reference/agent-worker.py");
        string[] arguments = ["-B", program, installation.Dev.Agent, $"{keys}/worker.crt", $"{keys}/worker.key", $"{keys}/ca.crt"];
        return Process.Start(new ProcessStartInfo("python3", arguments) { WorkingDirectory = _folder, UseShellExecute = false })!;
    }
}
