using Cavra.Actors.WorkerAgent.Sandbox.Units;

namespace Cavra.Actors.WorkerAgent.Tests.Sandbox.Units;

/// <summary>Tests which operations a step can perform on a real systemd through its <c>systemctl</c> shim.</summary>
[Trait("Tier", "Slow")]
public sealed class ServiceBrokerTests(SandboxFixture sandbox, ServiceManager manager) : IClassFixture<SandboxFixture>, IClassFixture<ServiceManager>
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(90);

    [ServiceManagerFact]
    public async Task NamedUnit_IsStartedReloadedRestartedAndStopped()
    {
        (await Ask("start", "web")).Code.ShouldBe(0);
        (await Ask("is-active", "web")).ShouldBe((0, "active\n", ""));
        (await Ask("status", "web")).Output.ShouldContain("Active: active (running)");
        var first = (await Ask("show", "--property", "MainPID", "--value", "web")).Output;

        (await Ask("reload", "web")).ShouldBe((0, "", ""));
        (await Ask("show", "--property", "MainPID", "--value", "web")).Output.ShouldBe(first);
        (await Ask("restart", "web.service")).ShouldBe((0, "", ""));
        (await Ask("show", "--property", "MainPID", "--value", "web")).Output.ShouldNotBe(first);

        (await Ask("stop", "web")).ShouldBe((0, "", ""));
        (await Ask("is-active", "web")).Output.ShouldBe("inactive\n");
    }

    [ServiceManagerFact]
    public async Task OtherUnit_IsOnlyLookedAt()
    {
        var (code, _, error) = await Ask("start", "db");

        code.ShouldBe(4);
        error.ShouldContain("db");
        (await Ask("is-active", "db")).Output.ShouldBe("inactive\n");
        (await Ask("start", "web", "db")).Code.ShouldBe(4);
        (await Ask("is-active", "db")).Output.ShouldBe("inactive\n");
    }

    [ServiceManagerFact]
    public async Task UnitThatDoesNotStart_SaysSo_AndIsListedAsFailed()
    {
        var (code, _, error) = await Ask("start", "broken");

        code.ShouldBe(1);
        error.ShouldContain("Job for broken.service failed");
        (await Ask("list-units", "--failed", "--no-legend", "--plain")).Output.ShouldStartWith("broken.service");
    }

    /// <summary>Runs the step's <c>systemctl</c> in a sandbox with the broker attached.</summary>
    private async Task<(int? Code, string Output, string Error)> Ask(params string[] arguments)
    {
        var request = sandbox.Request("dev-flex", ["bash", "-c", SystemctlBroker.ClientScript, "systemctl", .. arguments]);
        var process = await sandbox.Launcher.StartSandboxAsync(request, CancellationToken.None);
        process.AttachedServices.Add(await SystemctlBroker.StartForSandboxAsync(process.InitPid!.Value, manager.Client, ["web", "broken"]));
        process.Release();
        using var output = new StreamReader(process.Output);
        using var error = new StreamReader(process.Error);
        var texts = await Task.WhenAll(output.ReadToEndAsync(), error.ReadToEndAsync()).WaitAsync(Limit);
        return ((await process.Completion.WaitAsync(Limit)).ExitCode, texts[0], texts[1]);
    }
}
