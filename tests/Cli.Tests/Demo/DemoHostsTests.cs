using System.Diagnostics;
using Cavra.Actors.Cli.Dev.Demo;
using Cavra.Actors.Cli.Dev.Demo.Machines;
using Cavra.Actors.Cli.Tests.StandIn;
using Cavra.Actors.Installation.Files;
using Cavra.Actors.Testing.Ssh;

namespace Cavra.Actors.Cli.Tests.Demo;

[Trait("Tier", "Slow")]
public sealed class DemoHostsTests
{
    [SshHostsFact]
    public async Task HostEndedAndAnotherHalfMade_SecondCallRepairsThemAndLeavesTheRest_AndDownKeepsTheirKeys()
    {
        using var cli = new CliRun();
        var data = DataDirectory.FromConfiguredPath(null, cli.Folder);
        int Process(string host) => DemoHostProcessManager.FindProcessId(Path.Combine(data.DemoDirectory, host));
        try
        {
            (await Run(cli, "demo", "hosts")).ShouldBe(0, cli.Error);
            var former = Process("web-2");
            await DemoHostProcessManager.KillHostAsync(Path.Combine(data.DemoDirectory, "web-1"), CancellationToken.None);
            await DemoHostProcessManager.KillHostAsync(Path.Combine(data.DemoDirectory, "db-1"), CancellationToken.None);
            Directory.Move(Path.Combine(data.DemoDirectory, "db-1"), Path.Combine(data.DemoDirectory, "db-1.new"));

            (await Run(cli, "demo", "hosts")).ShouldBe(0, cli.Error);

            Process("web-1").ShouldNotBe(0);
            Process("db-1").ShouldNotBe(0);
            Process("web-2").ShouldBe(former);

            var key = DemoHostRootBuilder.ReadHostKey(Path.Combine(data.DemoDirectory, "web-1"));
            (await Run(cli, "down")).ShouldBe(0, cli.Error);
            cli.Out.ShouldContain("stopped the demo hosts");
            foreach (var host in DemoHostManager.All) Process(host.Name).ShouldBe(0);
            DemoHostNetwork.FindByDirectory(data.DemoDirectory).ShouldBeNull();
            (await Run(cli, "demo", "hosts")).ShouldBe(0, cli.Error);
            DemoHostRootBuilder.ReadHostKey(Path.Combine(data.DemoDirectory, "web-1")).ShouldBe(key);
        }
        finally
        {
            (await Run(cli, "demo", "hosts", "--remove")).ShouldBe(0, cli.Error);
        }

        cli.Out.ShouldContain("removed the demo hosts");
        foreach (var host in DemoHostManager.All) Process(host.Name).ShouldBe(0);
        Directory.Exists(data.DemoDirectory).ShouldBeFalse();
        DemoHostNetwork.FindByDirectory(data.DemoDirectory).ShouldBeNull();
    }

    [SshHostsFact]
    public async Task DirectoryCopiedAndThenMoved_OnlyItsOwnHostsAreRemoved()
    {
        using var cli = new CliRun();
        var data = DataDirectory.FromConfiguredPath(null, cli.Folder);
        var moved = new DataDirectory(Path.Combine(cli.Folder, "moved"));
        try
        {
            (await Run(cli, "demo", "hosts")).ShouldBe(0, cli.Error);
            var host = DemoHostProcessManager.FindProcessId(Path.Combine(data.DemoDirectory, "web-1"));
            using (var cp = Process.Start("cp", ["-a", data.Root, Path.Combine(cli.Folder, "copy")])) await cp.WaitForExitAsync();

            (await Run(cli.With("CAVRA_DATA", "copy"), "demo", "hosts", "--remove")).ShouldBe(0, cli.Error);
            DemoHostProcessManager.FindProcessId(Path.Combine(data.DemoDirectory, "web-1")).ShouldBe(host);

            Directory.Move(data.Root, moved.Root);
            DemoHostProcessManager.FindProcessId(Path.Combine(moved.DemoDirectory, "web-1")).ShouldBe(host);
        }
        finally
        {
            (await Run(cli.With("CAVRA_DATA", "moved"), "demo", "hosts", "--remove")).ShouldBe(0, cli.Error);
        }

        foreach (var host in DemoHostManager.All) DemoHostProcessManager.FindProcessId(Path.Combine(moved.DemoDirectory, host.Name)).ShouldBe(0);
        DemoHostNetwork.FindByDirectory(data.DemoDirectory).ShouldBeNull();
    }

    // Use a longer timeout than other commands, because five demo hosts must start.
    private static Task<int> Run(CliRun cli, params string[] args) => CliApplication.RunAsync(args, cli.Context()).WaitAsync(TimeSpan.FromMinutes(5));

    [Fact]
    public async Task NoHosts_RemovalSaysSo()
    {
        using var cli = new CliRun();

        (await cli.RunAsync("demo", "hosts", "--remove")).ShouldBe(0, cli.Error);

        cli.Out.ShouldContain("there are no demo hosts");
    }
}
