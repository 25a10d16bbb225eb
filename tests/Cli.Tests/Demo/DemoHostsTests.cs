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
        var data = DataDirectory.From(null, cli.Folder);
        int Process(string host) => MachineProcess.Find(Path.Combine(data.Demo, host));
        try
        {
            (await Run(cli, "demo", "hosts")).ShouldBe(0, cli.Error);
            var former = Process("web-2");
            await MachineProcess.EndAsync(Path.Combine(data.Demo, "web-1"), CancellationToken.None);
            await MachineProcess.EndAsync(Path.Combine(data.Demo, "db-1"), CancellationToken.None);
            Directory.Move(Path.Combine(data.Demo, "db-1"), Path.Combine(data.Demo, "db-1.new"));

            (await Run(cli, "demo", "hosts")).ShouldBe(0, cli.Error);

            Process("web-1").ShouldNotBe(0);
            Process("db-1").ShouldNotBe(0);
            Process("web-2").ShouldBe(former);

            var key = MachineFiles.HostKeyOf(Path.Combine(data.Demo, "web-1"));
            (await Run(cli, "down")).ShouldBe(0, cli.Error);
            cli.Out.ShouldContain("stopped the demo hosts");
            foreach (var host in DemoHosts.All) Process(host.Name).ShouldBe(0);
            MachineNetwork.Find(data.Demo).ShouldBeNull();
            (await Run(cli, "demo", "hosts")).ShouldBe(0, cli.Error);
            MachineFiles.HostKeyOf(Path.Combine(data.Demo, "web-1")).ShouldBe(key);
        }
        finally
        {
            (await Run(cli, "demo", "hosts", "--remove")).ShouldBe(0, cli.Error);
        }

        cli.Out.ShouldContain("removed the demo hosts");
        foreach (var host in DemoHosts.All) Process(host.Name).ShouldBe(0);
        Directory.Exists(data.Demo).ShouldBeFalse();
        MachineNetwork.Find(data.Demo).ShouldBeNull();
    }

    [SshHostsFact]
    public async Task DirectoryCopiedAndThenMoved_OnlyItsOwnHostsAreRemoved()
    {
        using var cli = new CliRun();
        var data = DataDirectory.From(null, cli.Folder);
        var moved = new DataDirectory(Path.Combine(cli.Folder, "moved"));
        try
        {
            (await Run(cli, "demo", "hosts")).ShouldBe(0, cli.Error);
            var host = MachineProcess.Find(Path.Combine(data.Demo, "web-1"));
            using (var cp = Process.Start("cp", ["-a", data.Root, Path.Combine(cli.Folder, "copy")])) await cp.WaitForExitAsync();

            (await Run(cli.With("CAVRA_DATA", "copy"), "demo", "hosts", "--remove")).ShouldBe(0, cli.Error);
            MachineProcess.Find(Path.Combine(data.Demo, "web-1")).ShouldBe(host);

            Directory.Move(data.Root, moved.Root);
            MachineProcess.Find(Path.Combine(moved.Demo, "web-1")).ShouldBe(host);
        }
        finally
        {
            (await Run(cli.With("CAVRA_DATA", "moved"), "demo", "hosts", "--remove")).ShouldBe(0, cli.Error);
        }

        foreach (var host in DemoHosts.All) MachineProcess.Find(Path.Combine(moved.Demo, host.Name)).ShouldBe(0);
        MachineNetwork.Find(data.Demo).ShouldBeNull();
    }

    // Longer than other commands may take: five machines start.
    private static Task<int> Run(CliRun cli, params string[] args) => CommandLine.RunAsync(args, cli.Context()).WaitAsync(TimeSpan.FromMinutes(5));

    [Fact]
    public async Task NoHosts_RemovalSaysSo()
    {
        using var cli = new CliRun();

        (await cli.RunAsync("demo", "hosts", "--remove")).ShouldBe(0, cli.Error);

        cli.Out.ShouldContain("there are no demo hosts");
    }
}
