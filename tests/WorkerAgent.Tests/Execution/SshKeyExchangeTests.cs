using Cavra.Actors.Sessions;
using Cavra.Actors.Testing.Facts;
using Cavra.Actors.Testing.Ssh;
using Cavra.Actors.WorkerAgent.Execution;
using Cavra.Actors.WorkerAgent.Tests.Sandbox;

namespace Cavra.Actors.WorkerAgent.Tests.Execution;

/// <summary>The SSH server's own log shows which algorithm each login used.</summary>
[Trait("Tier", "Slow")]
public sealed class SshKeyExchangeTests(SandboxFixture sandbox) : IClassFixture<SandboxFixture>
{
    [SshHostsFact]
    public async Task RunStep_HostWithKeyExchange_NegotiatesOnlyThoseAlgorithms()
    {
        await using var hosts = await SshHostFixture.StartAsync(new SshHostOptions("picky")
        {
            ExtraSshdConfig = "LogLevel DEBUG1\nKexAlgorithms curve25519-sha256,ecdh-sha2-nistp256,ecdh-sha2-nistp384",
        });
        var key = await File.ReadAllBytesAsync(hosts.KeyFile, CancellationToken.None);
        StepExecution CreateStep(string algorithms, string command) => HostStepFactory.CreateSshStep(
            [HostStepFactory.CreatePlannedHost(hosts["picky"]) with { KeyExchange = algorithms }], [command], sandbox.CreateWorkFolder(), key);
        string ReadLastAlgorithm() =>
            File.ReadLines(hosts["picky"].Root + "/var/log/auth.log").Last(line => line.Contains("kex: algorithm:", StringComparison.Ordinal));

        var result = await RunAsync(CreateStep("ecdh-sha2-nistp384,curve25519-sha256", "true"));
        result.Outcome.ShouldBe(StepOutcome.Succeeded, result.Detail);
        ReadLastAlgorithm().ShouldContain("ecdh-sha2-nistp384");

        result = await RunAsync(CreateStep("ecdh-sha2-nistp521", "true"));
        (result.Outcome, result.Reason).ShouldBe((StepOutcome.NotRun, StepReason.Unreachable));
        result.Detail.ShouldMention("key_exchange ... (ecdh-sha2-nistp521)");

        result = await RunAsync(CreateStep("unknown-to-this-client", "true"));
        result.Detail!.ShouldContain("the worker's OpenSSH client does not support");

        TestPrograms.RequireInUsr("ansible-playbook");
        var folder = sandbox.CreateWorkFolder();
        Directory.CreateDirectory(folder);
        await File.WriteAllTextAsync(
            Path.Combine(folder, "site.yml"), "- hosts: all\n  gather_facts: false\n  tasks:\n    - raw: \"true\"\n", CancellationToken.None);
        result = await RunAsync(HostStepFactory.ConvertToPlaybook(CreateStep("ecdh-sha2-nistp256", "site.yml"), folder));
        result.Outcome.ShouldBe(StepOutcome.Succeeded, result.Detail);
        ReadLastAlgorithm().ShouldContain("ecdh-sha2-nistp256");
    }

    private Task<StepExecutionResult> RunAsync(StepExecution step) =>
        sandbox.CreateExecutor().RunStepAsync(step, new RecordingStepObserver(), CancellationToken.None).WaitAsync(HostStepFactory.StepTimeout);
}
