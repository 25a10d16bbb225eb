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
    private const string Found = "steps.preview_1.effect";

    [Theory]
    [InlineData("as it was", StepOutcome.Succeeded)]
    [InlineData("something else", StepOutcome.NotRun)]
    public async Task StepOnTheWorker_RunsOnlyWhileThePreviewIsTheSame(string now, StepOutcome outcome)
    {
        var step = With(HostStep.Of([], ["sh", "-c", "echo changed"], sandbox.NewWorkFolder(), []), $"echo {now}; date +%N", [new(Found, Digest("as it was\n"))]);
        var said = new RecordingObserver();

        var end = await sandbox.Executor()
            .RunStepAsync(step with { Planned = step.Planned! with { Connector = null, Hosts = default } }, said, default);

        end.Outcome.ShouldBe(outcome, end.Detail);
        end.Reason.ShouldBe(outcome == StepOutcome.NotRun ? StepReason.DigestMismatch : null);
        said.Text("stdout").ShouldBe(outcome == StepOutcome.NotRun ? "" : "changed\n");
        said.Text("status").Contains("what would change now:\nsomething else", StringComparison.Ordinal).ShouldBe(outcome == StepOutcome.NotRun);
    }

    [Fact]
    public async Task PreviewThatCannotBeComparedAsAWhole_StopsTheStep()
    {
        var step = With(HostStep.Of([], ["true"], sandbox.NewWorkFolder(), []), "yes | head -c 2000000", [new(Found, "a")]);

        var end = await sandbox.Executor().RunStepAsync(
            step with { Planned = step.Planned! with { Connector = null, Hosts = default } }, new RecordingObserver(), default);

        end.Outcome.ShouldBe(StepOutcome.NotRun);
        end.Detail!.ShouldContain("too much to compare");
    }

    [SshHostsFact]
    public async Task HostThatChangedSince_IsLeftAlone()
    {
        await using var machines = await SshHosts.Start(2);
        var hosts = machines.All.Select(HostStep.Planned).ToImmutableArray();
        var step = HostStep.Of(hosts, ["touch", "/tmp/done"], sandbox.NewWorkFolder(), await File.ReadAllBytesAsync(machines.KeyFile));
        step = With(step, "ls /var/tmp", default);
        ImmutableArray<NamedValue> seen = [new(Found, Digest(""))];
        step = step with { Planned = step.Planned! with { HostValues = [.. hosts.Select(h => new HostValues(h.Name, seen))] } };
        (await machines.Run("host-2", "touch /var/tmp/new")).ExitCode.ShouldBe(0);

        var end = await sandbox.Executor().RunStepAsync(step, new RecordingObserver(), default).WaitAsync(HostStep.Limit);

        end.Detail!.ShouldContain("failed on 1 of 2 hosts (host-2)");
        (await machines.Run("host-1", "ls /tmp/done")).ExitCode.ShouldBe(0);
        (await machines.Run("host-2", "ls /tmp/done")).ExitCode.ShouldNotBe(0);
    }

    private static string Digest(string text) => StepOutputReader.ExtractValue(new("effect", null, null, null) { Ignore = ["^[0-9]+$"] }, text, out _)!;

    private static StepExecution With(StepExecution step, string preview, ImmutableArray<NamedValue> seen) => step with
    {
        Planned = step.Planned! with
        {
            Preview = new PlannedPreview(new StepCommand { Argv = [preview], Shell = true }, ["^[0-9]+$"], Found),
            Template = new StepTemplate { Needs = [Found] },
            Values = seen,
        },
    };
}
