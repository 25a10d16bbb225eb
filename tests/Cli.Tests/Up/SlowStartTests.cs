using Cavra.Actors.Cli.Dev.Up;
using Cavra.Actors.Cli.Tests.StandIn;
using Cavra.Actors.Installation.Files;
using Cavra.Actors.Testing;

namespace Cavra.Actors.Cli.Tests.Up;

public sealed class SlowStartTests
{
    [Fact]
    public async Task Server_StillStarting_IsAwaitedForAnHour()
    {
        var time = new ManualTimeProvider();
        using var cli = new CliTestHarness { Time = time };
        var context = cli.CreateContext() with { Delay = (_, _) => Task.Run(() => time.Advance(TimeSpan.FromMinutes(10))) };
        using var server = LocalChildProcess.Start(new("API", ["tail", $"--pid={Environment.ProcessId}", "-f", "/dev/null"], "/dev/null"));

        var failure = await Should.ThrowAsync<CliFailureException>(
            () => InstanceReadinessWaiter.WaitForServerAsync(context, new DataDirectory(cli.Folder), "api", server, CancellationToken.None));
        await server.StopAsync(TimeSpan.FromMinutes(1), CancellationToken.None);

        cli.Out.ShouldContain("still starting (3600 s)");
        failure.Message.ShouldContain("70 minutes");
    }
}
