using System.Diagnostics;
using Cavra.Actors.Policy;
using Cavra.Actors.Policy.Sandbox;
using Cavra.Actors.Redaction;
using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Execution;
using Cavra.Actors.WorkerAgent.Journal;
using Cavra.Actors.WorkerAgent.Sandbox;
using Cavra.Actors.WorkerAgent.Tests.Sandbox;

namespace Cavra.Actors.WorkerAgent.Tests.Execution;

public sealed class StepExecutionTests(SandboxFixture sandbox) : IClassFixture<SandboxFixture>
{
    [Fact]
    public async Task Step_EndsWithZero_Succeeds()
    {
        var observer = new RecordingObserver();
        var end = await Run(Step("echo out; echo err >&2; pwd"), observer);
        end.Outcome.ShouldBe(StepOutcome.Succeeded, end.Detail);
        end.ExitCode.ShouldBe(0);
        observer.Text("stdout").ShouldBe("out\n/work\n");
        observer.Text("stderr").ShouldBe("err\n");
        observer.Chunks.Select(chunk => chunk.SequenceNumber).ShouldBe(Enumerable.Range(1, observer.Chunks.Count).Select(i => (long)i));
        end.LastStreamSeq.ShouldBe(observer.Chunks.Count);
        end.StdoutTail.ShouldBe("out\n/work\n");
    }

    [Fact]
    public async Task Error_ThatWasPrintedLast_IsShownLast()
    {
        for (var round = 0; round < 5; round++)
        {
            var observer = new RecordingObserver();
            await Run(Step("i=0; while [ $i -lt 500 ]; do echo $i; i=$((i+1)); done; echo fatal >&2; exit 1"), observer);
            (observer.Chunks[^1].Type, observer.Chunks[^1].Data).ShouldBe(("stderr", "fatal\n"));
        }
    }

    [Fact]
    public async Task Argv_WithShellCharacters_IsNotParsed()
    {
        var observer = new RecordingObserver();
        await Run(Step("") with { Command = new StepCommand { Argv = ["printf", "%s|", "a b", "$(id)", "; ls", "*", "-n", ""] } }, observer);
        observer.Text("stdout").ShouldBe("a b|$(id)|; ls|*|-n||");
    }

    [Theory]
    [InlineData("#!/bin/bash -e\n[[ a == a ]] && words=(one two) && echo ${words[1]}", "two\n")]
    [InlineData("#!/usr/bin/env perl\nprint join('|', @ARGV), qq(1\\n);", "1\n")]
    [InlineData("# no first line\necho $0", "/bin/sh\n")]
    public async Task Script_IsRunByTheInterpreterOfItsFirstLine(string script, string output)
    {
        var observer = new RecordingObserver();
        var command = new StepCommand { Argv = [script], Shell = true };
        var planned = new PlannedStep
        {
            Number = 1,
            Name = "s",
            Phase = StepPhase.Main,
            Command = command,
            SandboxProfile = "dev-flex",
            Digest = "",
            Decision = new()
            {
                Verdict = Verdict.Allow,
                Reason = "",
                Revision = "",
            },
        };

        var end = await Run(Step(script) with { Planned = planned }, observer);

        end.Outcome.ShouldBe(StepOutcome.Succeeded, end.Detail);
        observer.Text("stdout").ShouldBe(output);
    }

    [Theory]
    [InlineData("nohup sleep 301 >/dev/null 2>&1 & echo started", "sleep")]
    [InlineData("(sleep 302 & sleep 303 &) >/dev/null 2>&1; exit 4", "sleep, sleep")]
    [InlineData("sleep 304 & exec sleep 0.01", "sleep")]
    public async Task Process_LeftInTheBackground_IsNamedWhenTheSandboxEndsIt(string script, string names)
    {
        var observer = new RecordingObserver();
        await Run(Step(script), observer);
        observer.Text("status").ShouldContain($"background processes were terminated when the step finished: {names}.");
    }

    [Theory]
    [InlineData("true")]
    [InlineData("sleep 0.01 & wait")]
    [InlineData("bash -c 'echo text > >(cat >written)'")]
    public async Task Command_ThatLeavesNothing_SaysNothingOfIt(string script)
    {
        for (var time = 0; time < 10; time++)
        {
            var observer = new RecordingObserver();
            await Run(Step(script), observer);
            observer.Text("status").ShouldBeEmpty();
        }
    }

    [Theory]
    [InlineData("exit 3", 3)]
    [InlineData("kill -9 $$", 137)]
    public async Task Step_EndsOtherwise_FailsWithItsExitCode(string script, int code)
    {
        var end = await Run(Step(script), new RecordingObserver());
        (end.Outcome, end.Reason, end.ExitCode).ShouldBe((StepOutcome.Failed, StepReason.ExitCode, code));
    }

    [Fact]
    public async Task Command_ThatDoesNotExist_FailsWith127()
    {
        var observer = new RecordingObserver();
        var end = await Run(Step("") with { Command = new StepCommand { Argv = ["no-such-program"] } }, observer);
        (end.Outcome, end.Reason, end.ExitCode).ShouldBe((StepOutcome.Failed, StepReason.ExitCode, 127));
        observer.Text("stderr").ShouldContain("no-such-program");
    }

    [Theory]
    [InlineData(1, null, "exit 1", null)]
    [InlineData(0, "^done [0-9]+$", "echo one; echo done 5", null)]
    [InlineData(0, "^done$", "echo one; echo done 5", StepReason.ExpectationFailed)]
    [InlineData(0, "(", "echo one", StepReason.ExpectationFailed)]
    public async Task Expect_IsJudged(int code, string? pattern, string script, StepReason? reason)
    {
        var end = await Run(Step(script) with { Expect = new StepExpectation(code, pattern) }, new RecordingObserver());
        (end.Outcome, end.Reason).ShouldBe((reason is null ? StepOutcome.Succeeded : StepOutcome.Failed, reason));
    }

    /// <summary>Expectations are evaluated against the unredacted output, so masking cannot change the outcome of a step.</summary>
    [Fact]
    public async Task Expect_OfWordsThatAreMasked_IsMet()
    {
        using var redactor = new Redactor(RedactionRules.BuiltIn);
        using var secret = redactor.RegisterSecret("cred-dev", "postgres"u8);
        var observer = new RecordingObserver();

        var end = await Run(
            Step("echo postgresql is active") with
            {
                Expect = new StepExpectation(0, "^postgresql is active$"),
                Redactor = redactor,
            },
            observer
        );

        end.Outcome.ShouldBe(StepOutcome.Succeeded, end.Detail);
        observer.Text("stdout").ShouldNotContain("postgres");
    }

    [Fact]
    public async Task MemoryLimit_EndsAProcess_IsSaid()
    {
        Assert.SkipUnless(sandbox.HasCgroups, "needs a writable cgroup hierarchy");
        const string Script =
            "for i in 1 2 3; do perl -e '$x = \"x\" x (40 * 1024 ** 2); sleep 5' & all=\"$all $!\"; done; for one in $all; do wait $one || exit; done";
        var step = Step(Script);
        step = step with { Profile = step.Profile with { Limits = step.Profile.Limits with { MemoryBytes = 64 * 1024 * 1024 } } };

        var end = await Run(step, new RecordingObserver());

        end.Detail.ShouldNotBeNull().ShouldContain("memory");
    }

    [Fact]
    public async Task E10_Timeout_KillsDoubleForkedGrandchildren()
    {
        var marker = Marker();
        var step = Step($"(setsid sh -c 'while :; do sleep {marker}; done' &) ; sleep {marker}") with { Timeout = TimeSpan.FromMilliseconds(400) };
        var end = await Run(step, new RecordingObserver());
        (end.Outcome, end.Reason, end.ExitCode).ShouldBe((StepOutcome.Failed, StepReason.Timeout, (int?)null));
        Processes(marker).ShouldBeEmpty();
    }

    [Fact]
    public async Task E10_GrandchildKeepsThePipesOpen_StepEndsWithTheCommand()
    {
        var marker = Marker();
        var end = await Run(Step($"(setsid sleep {marker} &) ; echo main is done"), new RecordingObserver());
        end.Outcome.ShouldBe(StepOutcome.Succeeded, end.Detail);
        Processes(marker).ShouldBeEmpty();
    }

    [Fact]
    public async Task Stop_WhileRunning_KillsTheTree()
    {
        var marker = Marker();
        using var stop = new CancellationTokenSource();
        var observer = new RecordingObserver { OnOutput = (_, _) => { stop.Cancel(); return ValueTask.CompletedTask; } };
        var end = await Run(Step($"echo up; sleep {marker}"), observer, stop.Token);
        (end.Outcome, end.Reason).ShouldBe((StepOutcome.Failed, StepReason.Cancelled));
        Processes(marker).ShouldBeEmpty();
    }

    [Fact]
    public async Task Stop_BeforeTheStart_NeverRuns()
    {
        using var stop = new CancellationTokenSource();
        var step = Step("touch /work/ran");
        var observer = new RecordingObserver { OnStarting = () => { stop.Cancel(); return Task.CompletedTask; } };
        var end = await Run(step, observer, stop.Token);
        (end.Outcome, end.Reason).ShouldBe((StepOutcome.NotRun, StepReason.Cancelled));
        File.Exists(Path.Combine(step.WorkFolder, "ran")).ShouldBeFalse();
    }

    [Fact]
    public async Task Journal_CannotTakeTheStart_StepNeverRuns()
    {
        var step = Step("touch /work/ran");
        var observer = new RecordingObserver { OnStarting = () => throw new StepJournalException("disk full") };
        var end = await Run(step, observer);
        (end.Outcome, end.Reason).ShouldBe((StepOutcome.NotRun, StepReason.SandboxError));
        end.Detail.ShouldBe("journal: disk full");
        File.Exists(Path.Combine(step.WorkFolder, "ran")).ShouldBeFalse();
    }

    [Fact]
    public async Task WorkFolder_IsKeptBetweenSteps()
    {
        var first = Step("echo kept >/work/note");
        await Run(first, new RecordingObserver());
        var observer = new RecordingObserver();
        await Run(Step("cat note") with { WorkFolder = first.WorkFolder }, observer);
        observer.Text("stdout").ShouldBe("kept\n");
    }

    [Fact]
    public async Task Profile_WithAMissingControl_IsRefusedByName()
    {
        var machine = new MachineSandboxSupport(sandbox.Machine.DetectedControls.SetItem(SandboxControlNames.Mac, (false, "none")));
        var executor = sandbox.Executor(machine: machine);
        var end = await executor.RunStepAsync(Step("true", "prod-critical"), new RecordingObserver(), CancellationToken.None);
        (end.Outcome, end.Reason).ShouldBe((StepOutcome.NotRun, StepReason.SandboxError));
        end.Detail.ShouldBe("sandbox.mac: none");
        (await executor.RunStepAsync(Step("true", "prod-standard"), new RecordingObserver(), CancellationToken.None)).Outcome.ShouldBe(StepOutcome.Succeeded);
    }

    [Fact]
    public async Task Network_UnderProdCritical_IsRefused()
    {
        var end = await Run(Step("true", "prod-critical") with { Network = ["db-1:5432"] }, new RecordingObserver());
        (end.Outcome, end.Reason).ShouldBe((StepOutcome.NotRun, StepReason.SandboxError));
    }

    private static string Marker() => "9" + Random.Shared.Next(100_000, 999_999).ToString(System.Globalization.CultureInfo.InvariantCulture);

    private static List<string> Processes(string marker) =>
        [.. Process.GetProcesses().Select(process => CommandLine(process.Id)).Where(line => line.Contains(marker, StringComparison.Ordinal))];

    private static string CommandLine(int pid)
    {
        try
        {
            return Encoding.UTF8.GetString(File.ReadAllBytes($"/proc/{pid}/cmdline"));
        }
        catch (IOException)
        {
            return "";
        }
    }

    private StepExecution Step(string script, string profile = "dev-flex") => new()
    {
        Command = new StepCommand { Argv = [script], Shell = true },
        Profile = SandboxProfile.FindByName(profile)!,
        WorkFolder = sandbox.NewWorkFolder(),
        Timeout = TimeSpan.FromMinutes(1),
    };

    private Task<StepExecutionResult> Run(StepExecution step, RecordingObserver observer, CancellationToken cancellationToken = default) =>
        sandbox.Executor().RunStepAsync(step, observer, cancellationToken).WaitAsync(SandboxFixture.Generous, CancellationToken.None);
}
