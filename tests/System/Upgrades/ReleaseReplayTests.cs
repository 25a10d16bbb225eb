using Cavra.Actors.Testing;
using Cavra.Actors.Testing.Ssh;

namespace Cavra.Actors.SystemTests.Upgrades;

/// <summary>
/// Runs the same CLI script on an older release and, after an upgrade of its data, on this one. The older release is the oracle for exit
/// codes, output and effects. <c>.ci/upgrade</c> builds it.
/// </summary>
public sealed class ReleaseReplayTests : IDisposable
{
    private const string Scripts = "tests/System/Upgrades/Replay";
    private readonly string _folder = Directory.CreateTempSubdirectory("cavra-replay-").FullName;

    [FormerVersionFact]
    public async Task ScriptsRunbooksAndSchedules_AfterUpgrade_BehaveAsBeforeWithBothClis()
    {
        Assert.SkipWhen(SshHostsFactAttribute.SkipReason.Value is not null, SshHostsFactAttribute.SkipReason.Value ?? "");
        var former = FormerVersionFactAttribute.Programs!;
        await using var hosts = await SshHostFixture.StartAsync(
            new SshHostOptions("web-1") { HasWebServer = true, Sudoers = "deploy ALL=(root) NOPASSWD: ALL" }, new SshHostOptions("dev-1"));
        var settings = new Dictionary<string, string> { ["CAVRA_RUNBOOKS"] = RunningInstallation.NoSamplesPath };
        await using var installation = await RunningInstallation.StartAsync(
            former, Directory.CreateTempSubdirectory("cavra-").FullName, workerCount: 1, startedWorkerCount: 1, settings);
        await RunScriptAsync(former, "define", hosts.KeyFile, hosts["web-1"].Address, hosts["dev-1"].Address);
        var before = await RunScriptAsync(former, "work");
        TestContext.Current.TestOutputHelper!.WriteLine(string.Join('\n', before[false]));
        before[false].ShouldContain("evidence verify: exit code 0");
        before[false].ShouldContain("command: exit code 0, changed, 600");
        before[false].ShouldContain("ended: failed rolled_back");

        await installation.UpgradeServerAsync();
        await installation.RestartWorkerAsync("local-1");

        foreach (var cli in new[] { former, RunningCluster.BinariesRoot })
        {
            var after = await RunScriptAsync(cli, "work");
            string.Join('\n', after[false]).ShouldBe(string.Join('\n', before[false]), cli);
            before[true].Except(after[true]).ShouldBeEmpty($"JSON fields can only be added ({cli})");
        }

        // Returns the lines by whether they describe a JSON field.
        async Task<ILookup<bool, string>> RunScriptAsync(string programs, string name, params string[] arguments)
        {
            var cli = Path.Combine(programs, "Cli", RunningCluster.BuildConfiguration, "Cavra.Actors.Cli.dll");
            string[] variables = [$"CAVRA_DATA={installation.Data.Root}", $"CLI={cli}", $"SSH_CONFIG={hosts.SshConfigPath}"];
            var output = await SetupProgramRunner.RunAsync(_folder, "env", [.. variables, FindScript(former, name), .. arguments]);
            return output.Split('\n').ToLookup(line => line.StartsWith("field ", StringComparison.Ordinal));
        }
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    /// <summary>Prefers the older release's own script, which no later commit can have adapted. Releases up to 1.0.0 have none.</summary>
    private static string FindScript(string former, string name)
    {
        var own = Path.Combine(former, "../..", Scripts, name);
        return File.Exists(own) ? own : Path.Combine(WorkingCopy.Root, Scripts, name);
    }
}
