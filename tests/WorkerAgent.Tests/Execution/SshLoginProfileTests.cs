using Cavra.Actors.Sessions;
using Cavra.Actors.Testing.Ssh;
using Cavra.Actors.WorkerAgent.Execution;
using Cavra.Actors.WorkerAgent.Sandbox;
using Cavra.Actors.WorkerAgent.Tests.Sandbox;

namespace Cavra.Actors.WorkerAgent.Tests.Execution;

[Trait("Tier", "Slow")]
public sealed class SshLoginProfileTests(SandboxFixture sandbox) : IClassFixture<SandboxFixture>
{
    /// <summary>Besides exporting variables, the profile does everything that must not affect a step.</summary>
    private const string Profile = """
        export PATH="$HOME/tools:$PATH" REGION="it's
        fra" TOKEN=profile SEEN="${TOKEN:-nothing}"
        echo welcome; echo warning >&2
        read -r answer
        sleep 600 &
        umask 077; cd /tmp; hidden=1; pwd() { echo function; }; trap 'echo bye' EXIT; set -u
        """;

    [SshHostsTheory]
    [InlineData("/bin/bash")]
    [InlineData("/bin/dash")]
    public async Task RunStep_LoginProfile_GetsOnlyItsExportedVariables(string shell)
    {
        await using var hosts = await SshHostFixture.StartAsync(new SshHostOptions("app") { Shell = shell, Sudoers = "deploy ALL=(ALL) NOPASSWD: ALL" });
        var home = Path.Combine(hosts["app"].Root, "home/deploy");
        (await hosts.RunCommandAsync("app", "mkdir tools && echo 'echo found' >tools/tool && chmod +x tools/tool")).ExitCode.ShouldBe(0);
        await File.WriteAllTextAsync(Path.Combine(home, ".profile"), Profile);
        const string Show = "echo \"$REGION|$SEEN|$TOKEN|$hidden|$(pwd)\"";

        (await RunAsync(hosts, Show, loadsProfile: false)).Output.ShouldBe("||secret||/home/deploy\n");
        (await RunAsync(hosts, Show)).Output.ShouldBe("it's\nfra|nothing|secret||/home/deploy\n");
        (await RunAsync(hosts, "tool", isScript: false)).Output.ShouldBe("found\n");
        (await RunAsync(hosts, "whoami", isScript: false, become: "root")).Output.ShouldBe("root\n");

        await File.WriteAllTextAsync(Path.Combine(home, ".profile"), "exit 0");
        var (result, _) = await RunAsync(hosts, "touch ran");

        result.Outcome.ShouldBe(StepOutcome.NotRun);
        result.Detail.ShouldMention("login profile");
        File.Exists(Path.Combine(home, "ran")).ShouldBeFalse();
    }

    private async Task<(StepExecutionResult Result, string Output)> RunAsync(
        SshHostFixture hosts, string command, bool loadsProfile = true, bool isScript = true, string? become = null)
    {
        var step = HostStepFactory.CreateSshStep([HostStepFactory.CreatePlannedHost(hosts["app"]) with { LoginProfile = loadsProfile }], [command],
            sandbox.CreateWorkFolder(), await File.ReadAllBytesAsync(hosts.KeyFile, CancellationToken.None));
        step = step with
        {
            Command = step.Command with { Shell = isScript },
            Planned = step.Planned! with { Become = become },
            SecretEnvironment = [new SecretVariable("TOKEN", "secret"u8.ToArray())],
        };
        var observer = new RecordingStepObserver();
        var result = await sandbox.CreateExecutor().RunStepAsync(step, observer, CancellationToken.None).WaitAsync(HostStepFactory.StepTimeout);
        return (result, observer.GetText("stdout") + observer.GetText("stderr"));
    }
}
