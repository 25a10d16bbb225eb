using Cavra.Actors.Runbooks.StepData;
using Cavra.Actors.Sessions;
using Cavra.Actors.Testing.Ssh;
using Cavra.Actors.WorkerAgent.Execution;
using Cavra.Actors.WorkerAgent.Tests.Sandbox;

namespace Cavra.Actors.WorkerAgent.Tests.Execution;

/// <summary>
/// A preview runs again immediately before its step. The step starts only if the preview still matches what the approver saw.
/// </summary>
[Trait("Tier", "Slow")]
public sealed class PreviewStepTests(SandboxFixture sandbox) : IClassFixture<SandboxFixture>
{
    private const string PreviewValueName = "steps.preview_1.effect";

    [Theory]
    [InlineData("as it was", StepOutcome.Succeeded)]
    [InlineData("something else", StepOutcome.NotRun)]
    public async Task RunStep_OnWorker_RunsOnlyIfPreviewUnchanged(string currentPreview, StepOutcome outcome)
    {
        var step = WithPreview(HostStepFactory.CreateSshStep([], ["sh", "-c", "echo changed"], sandbox.CreateWorkFolder(), []), $"echo {currentPreview}; date +%N", [new(PreviewValueName, ComputePreviewDigest("as it was\n"))]);
        var observer = new RecordingStepObserver();

        var result = await sandbox.CreateExecutor()
            .RunStepAsync(step with { Planned = step.Planned! with { Connector = null, Hosts = default } }, observer, default);

        result.Outcome.ShouldBe(outcome, result.Detail);
        result.Reason.ShouldBe(outcome == StepOutcome.NotRun ? StepReason.DigestMismatch : null);
        observer.GetText("stdout").ShouldBe(outcome == StepOutcome.NotRun ? "" : "changed\n");
        observer.GetText("status").Contains("what would change now:\nsomething else", StringComparison.Ordinal).ShouldBe(outcome == StepOutcome.NotRun);
    }

    [Fact]
    public async Task RunStep_PreviewTooLargeToCompare_DoesNotRun()
    {
        var step = WithPreview(HostStepFactory.CreateSshStep([], ["true"], sandbox.CreateWorkFolder(), []), "yes | head -c 2000000", [new(PreviewValueName, "a")]);

        var result = await sandbox.CreateExecutor().RunStepAsync(
            step with { Planned = step.Planned! with { Connector = null, Hosts = default } }, new RecordingStepObserver(), default);

        result.Outcome.ShouldBe(StepOutcome.NotRun);
        result.Detail!.ShouldContain("too large for a preview comparison");
    }

    [SshHostsFact]
    public async Task RunStep_PreviewChangedOnOneHost_SkipsThatHost()
    {
        await using var sshHosts = await SshHostFixture.StartAsync(2);
        var hosts = sshHosts.All.Select(HostStepFactory.CreatePlannedHost).ToImmutableArray();
        var step = HostStepFactory.CreateSshStep(hosts, ["touch", "/tmp/done"], sandbox.CreateWorkFolder(), await File.ReadAllBytesAsync(sshHosts.KeyFile));
        step = WithPreview(step, "ls /var/tmp", default);
        ImmutableArray<NamedValue> approvedValues = [new(PreviewValueName, ComputePreviewDigest(""))];
        step = step with { Planned = step.Planned! with { HostValues = [.. hosts.Select(h => new HostValues(h.Name, approvedValues))] } };
        (await sshHosts.RunCommandAsync("host-2", "touch /var/tmp/new")).ExitCode.ShouldBe(0);

        var result = await sandbox.CreateExecutor().RunStepAsync(step, new RecordingStepObserver(), default).WaitAsync(HostStepFactory.StepTimeout);

        result.Detail!.ShouldContain("failed on 1 of 2 hosts (host-2)");
        (await sshHosts.RunCommandAsync("host-1", "ls /tmp/done")).ExitCode.ShouldBe(0);
        (await sshHosts.RunCommandAsync("host-2", "ls /tmp/done")).ExitCode.ShouldNotBe(0);
    }

    private static string ComputePreviewDigest(string text) => StepOutputReader.ExtractValue(new("effect", null, null, null) { Ignore = ["^[0-9]+$"] }, text, out _)!;

    private static StepExecution WithPreview(StepExecution step, string previewScript, ImmutableArray<NamedValue> approvedValues) => step with
    {
        Planned = step.Planned! with
        {
            Preview = new PlannedPreview(new StepCommand { Argv = [previewScript], Shell = true }, ["^[0-9]+$"], PreviewValueName),
            Template = new StepTemplate { Needs = [PreviewValueName] },
            Values = approvedValues,
        },
    };
}
