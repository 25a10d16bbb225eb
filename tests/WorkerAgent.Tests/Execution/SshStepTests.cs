using Cavra.Actors.Sessions;
using Cavra.Actors.Testing.Ssh;
using Cavra.Actors.WorkerAgent.Execution;
using Cavra.Actors.WorkerAgent.Sandbox;
using Cavra.Actors.WorkerAgent.Tests.Sandbox;

namespace Cavra.Actors.WorkerAgent.Tests.Execution;

/// <summary>Tests steps on real SSH servers, including misconfigured and failing ones.</summary>
[Trait("Tier", "Slow")]
public sealed class SshStepTests(SandboxFixture sandbox, SshStepTests.Machines machines)
    : IClassFixture<SandboxFixture>,
        IClassFixture<SshStepTests.Machines>
{
    private static readonly TimeSpan Generous = TimeSpan.FromSeconds(90);

    [SshHostsFact]
    public async Task ArgumentList_OnAnyKindOfHost_ArrivesAsItIs()
    {
        const string Odd = "it's \"$HOME\"; id `id` * \\ \n%s ü";
        var (end, output) = await Run(Of("plain", "noisy", "dash", "full"), ["printf", "<%s>", Odd, ""]);

        end.Outcome.ShouldBe(StepOutcome.Succeeded, end.Detail);
        output.Text("plain").ShouldBe($"<{Odd}><>");
        // Banners and startup file output must not appear in the command output. A full disk must not fail the step.
        output.Text("noisy").ShouldBe(output.Text("plain"));
        output.Text("dash").ShouldBe(output.Text("plain"));
        output.Text("full").ShouldBe(output.Text("plain"));
    }

    [SshHostsFact]
    public async Task Secret_ForTheCommand_StandsInNoProcessList()
    {
        var (end, output) = await Run(
            Of("plain"),
            ["test \"$SECRET\" = \"a'b\\\"c\" && echo same; cat /proc/[0-9]*/cmdline | tr '\\0' ' ' | grep -c \"b\\\\\\\"c\""],
            shell: true
        );

        output.Text("plain").ShouldBe("same\n0\n", end.Detail);
        end.Reason.ShouldBe(StepReason.ExitCode);
    }

    [SshHostsFact]
    public async Task Script_NamesItsInterpreter_OnAnyKindOfHost()
    {
        var (end, output) = await Run(
            Of("plain", "dash", "full"),
            ["#!/usr/bin/env bash\nwords=(one \"it's two\")\nread -r line; echo \"${words[1]}$line\"\nexit 0"],
            shell: true
        );

        end.Outcome.ShouldBe(StepOutcome.Succeeded, end.Detail);
        new[] { "plain", "dash", "full" }.Select(output.Text).Distinct().ShouldBe(["it's two\n"]);
    }

    [SshHostsFact]
    public async Task ExitCode255_IsTheCommands_AndAnAbsentHostIsUnreachable()
    {
        var of255 = await Run(Of("plain"), ["exit 255"], shell: true);
        var absent = await Run([Of("plain")[0] with { Port = 1 }], ["true"]);

        (of255.End.Outcome, of255.End.Reason, of255.End.ExitCode).ShouldBe(
            (StepOutcome.Failed, StepReason.ExitCode, 255),
            of255.End.StderrTail + of255.Output.Text("plain")
        );
        (absent.End.Outcome, absent.End.Reason).ShouldBe((StepOutcome.NotRun, StepReason.Unreachable), absent.End.Detail);
    }

    [SshHostsFact]
    public async Task FailedCommand_EndsWithItsLastErrorLine()
    {
        var (end, _) = await Run(Of("plain"), ["echo working; echo 'first' >&2; echo 'no room left' >&2; exit 3"], shell: true);

        end.Detail.ShouldNotBeNull().ShouldEndWith("plain: exit code 3, expected 0: no room left");
    }

    [SshHostsFact]
    public async Task AnotherHostKey_StopsTheStep_AndBothFingerprintsAreNamed()
    {
        var hosts = Of("changed", "plain");
        await machines.Hosts.ChangeHostKey("changed");

        var (end, output) = await Run(hosts, ["echo", "ran"]);

        (end.Outcome, end.Reason).ShouldBe((StepOutcome.NotRun, StepReason.HostKeyChanged));
        end.Detail.ShouldNotBeNull().Split("SHA256:").Length.ShouldBe(3, end.Detail);
        output.Text("plain").ShouldBeEmpty();
    }

    [SshHostsFact]
    public async Task HostThatDies_WhileTheCommandRuns_LeavesItsOutcomeOpen()
    {
        var (end, _) = await Run(Of("dying"), ["echo begun; sleep 600"], shell: true, atFirstOutput: () => machines.Hosts.Kill("dying"));

        end.Reason.ShouldBe(StepReason.ConnectionLost, end.Detail);
        end.Detail.ShouldNotBeNull().ShouldContain("dying");
    }

    [SshHostsFact]
    public async Task HeldStep_FinishesTheHostThatRuns_AndBeginsNoOther()
    {
        var isHeld = false;
        var (end, output) = await Run(
            Of("plain", "dash"),
            ["echo begun; sleep 1; echo ended"],
            shell: true,
            atFirstOutput: () =>
            {
                isHeld = true;
                return Task.CompletedTask;
            },
            isHeld: () => isHeld);

        (end.Outcome, end.Reason, end.Detail).ShouldBe((StepOutcome.Failed, StepReason.Cancelled, "stopped; 1 host has not started"));
        output.Text("plain").ShouldBe("begun\nended\n");
        output.Text("dash").ShouldBeEmpty();
    }

    [SshHostsFact]
    public async Task StoppedStep_LeavesNothingRunningOnTheHost()
    {
        using var stop = new CancellationTokenSource();
        var (end, _) = await Run(
            Of("plain"),
            ["trap '' TERM; echo begun; sleep 6123 & sleep 6123"],
            shell: true,
            atFirstOutput: stop.CancelAsync,
            cancellationToken: stop.Token
        );

        end.Reason.ShouldBe(StepReason.Cancelled);
        end.Detail.ShouldNotBeNull().ShouldContain("were terminated");
        (await machines.Hosts.Run("plain", "cat /proc/[0-9]*/cmdline | tr '\\0' ' ' | grep -c '[s]leep 6123'")).Output.Trim().ShouldBe("0");
    }

    [SshHostsFact]
    public async Task ProcessLeftOnTheHost_Stays_AndNothingOfTheStepDoes()
    {
        var (end, _) = await Run(Of("plain"), ["sleep 6124 >/dev/null 2>&1 & echo $!"], shell: true);

        end.Outcome.ShouldBe(StepOutcome.Succeeded, end.Detail);
        // Check over a new connection. By then, the step's connection has closed, and the processes that wait for it have exited.
        var left = (
            await machines.Hosts.Run("plain", "for p in /proc/[0-9]*; do tr '\\0' ' ' <$p/cmdline; echo; done | grep -E '^/bin/sh $|^sleep '")
        ).Output;
        left.Trim().ShouldBe("sleep 6124");
        await machines.Hosts.Run("plain", "pkill -x sleep");
    }

    private ImmutableArray<PlannedHost> Of(params string[] names) => [.. names.Select(name => HostStep.Planned(machines.Hosts[name]))];

    private async Task<(StepExecutionResult End, Told Output)> Run(
        ImmutableArray<PlannedHost> hosts,
        ImmutableArray<string> argv,
        bool shell = false,
        Func<Task>? atFirstOutput = null,
        Func<bool>? isHeld = null,
        CancellationToken cancellationToken = default
    )
    {
        var output = new Told(atFirstOutput);
        var key = await File.ReadAllBytesAsync(machines.Hosts.KeyFile, CancellationToken.None);
        var step = HostStep.Of(hosts, argv, sandbox.NewWorkFolder(), key) with
        {
            Command = new StepCommand { Argv = argv, Shell = shell },
            SecretEnvironment = [new SecretVariable("SECRET", "a'b\"c"u8.ToArray())],
            IsPauseRequested = isHeld ?? (static () => false),
        };
        var run = sandbox.Executor().RunStepAsync(step, output, cancellationToken);
        return (await run.WaitAsync(Generous, CancellationToken.None), output);
    }

    /// <summary>Provides the SSH hosts for these tests. Creates no hosts if the tests are skipped.</summary>
    public sealed class Machines : IAsyncLifetime
    {
        private SshHosts? _hosts;

        internal SshHosts Hosts => _hosts!;

        public async ValueTask InitializeAsync()
        {
            if (new SshHostsFactAttribute().Skip is not null)
                return;
            _hosts = await SshHosts.Start(
                new SshHostSetup("plain"),
                new SshHostSetup("noisy") { Banner = "Authorised use only\n", ProfileOutput = "Welcome back" },
                new SshHostSetup("dash") { Shell = "/bin/dash" },
                new SshHostSetup("full") { HasFullDisks = true },
                new SshHostSetup("changed"),
                new SshHostSetup("dying"));
        }

        public async ValueTask DisposeAsync()
        {
            if (_hosts is not null)
                await _hosts.DisposeAsync();
        }
    }

    private sealed class Told(Func<Task>? atFirstOutput) : IStepObserver
    {
        private readonly List<OutputChunk> _chunks = [];
        private Func<Task>? _next = atFirstOutput;

        internal string Text(string host) => string.Concat(_chunks.Where(c => c.Host == host && c.Type == "stdout").Select(c => c.Data));

        public Task OnStartingAsync() => Task.CompletedTask;

        public Task WaitForLeaseAsync() => Task.CompletedTask;

        public async ValueTask OnOutputAsync(OutputChunk chunk, CancellationToken cancellationToken)
        {
            _chunks.Add(chunk);
            if (chunk.Type == "stdout" && Interlocked.Exchange(ref _next, null) is { } act)
                await act();
        }
    }
}
