using Cavra.Actors.Sessions;
using Cavra.Actors.Testing.Ssh;
using Cavra.Actors.WorkerAgent.Execution;
using Cavra.Actors.WorkerAgent.Sandbox;
using Cavra.Actors.WorkerAgent.Tests.Sandbox;

namespace Cavra.Actors.WorkerAgent.Tests.Execution;

/// <summary>Tests steps on real SSH servers, including misconfigured and failing ones.</summary>
[Trait("Tier", "Slow")]
public sealed class SshStepTests(SandboxFixture sandbox, SshStepTests.SshStepHostsFixture hostFixture)
    : IClassFixture<SandboxFixture>,
        IClassFixture<SshStepTests.SshStepHostsFixture>
{
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(90);

    [SshHostsFact]
    public async Task SshStep_SpecialCharactersInArguments_ArriveUnchanged()
    {
        const string SpecialCharacters = "it's \"$HOME\"; id `id` * \\ \n%s ü";
        var (result, output) = await RunStepAsync(CreatePlannedHosts("plain", "noisy", "dash", "full"), ["printf", "<%s>", SpecialCharacters, ""]);

        result.Outcome.ShouldBe(StepOutcome.Succeeded, result.Detail);
        output.GetStdout("plain").ShouldBe($"<{SpecialCharacters}><>");
        // Banners and startup file output must not appear in the command output. A full disk must not fail the step.
        output.GetStdout("noisy").ShouldBe(output.GetStdout("plain"));
        output.GetStdout("dash").ShouldBe(output.GetStdout("plain"));
        output.GetStdout("full").ShouldBe(output.GetStdout("plain"));
    }

    [SshHostsFact]
    public async Task SshStep_Secret_IsNotVisibleInProcessList()
    {
        var (result, output) = await RunStepAsync(
            CreatePlannedHosts("plain"),
            ["test \"$SECRET\" = \"a'b\\\"c\" && echo same; cat /proc/[0-9]*/cmdline | tr '\\0' ' ' | grep -c \"b\\\\\\\"c\""],
            shell: true
        );

        output.GetStdout("plain").ShouldBe("same\n0\n", result.Detail);
        result.Reason.ShouldBe(StepReason.ExitCode);
    }

    [SshHostsFact]
    public async Task SshStep_ScriptWithShebang_UsesThatInterpreter()
    {
        var (result, output) = await RunStepAsync(
            CreatePlannedHosts("plain", "dash", "full"),
            ["#!/usr/bin/env bash\nwords=(one \"it's two\")\nread -r line; echo \"${words[1]}$line\"\nexit 0"],
            shell: true
        );

        result.Outcome.ShouldBe(StepOutcome.Succeeded, result.Detail);
        new[] { "plain", "dash", "full" }.Select(output.GetStdout).Distinct().ShouldBe(["it's two\n"]);
    }

    [SshHostsFact]
    public async Task SshStep_ExitCode255_IsDistinguishedFromUnreachableHost()
    {
        var exit255 = await RunStepAsync(CreatePlannedHosts("plain"), ["exit 255"], shell: true);
        var unreachable = await RunStepAsync([CreatePlannedHosts("plain")[0] with { Port = 1 }], ["true"]);

        (exit255.End.Outcome, exit255.End.Reason, exit255.End.ExitCode).ShouldBe(
            (StepOutcome.Failed, StepReason.ExitCode, 255),
            exit255.End.StderrTail + exit255.Output.GetStdout("plain")
        );
        (unreachable.End.Outcome, unreachable.End.Reason).ShouldBe((StepOutcome.NotRun, StepReason.Unreachable), unreachable.End.Detail);
    }

    [SshHostsFact]
    public async Task SshStep_CommandFails_DetailEndsWithLastStderrLine()
    {
        var (result, _) = await RunStepAsync(CreatePlannedHosts("plain"), ["echo working; echo 'first' >&2; echo 'no room left' >&2; exit 3"], shell: true);

        result.Detail.ShouldNotBeNull().ShouldEndWith("plain: exit code 3, expected 0: no room left");
    }

    [SshHostsFact]
    public async Task SshStep_HostKeyChanged_StopsAndReportsBothFingerprints()
    {
        var hosts = CreatePlannedHosts("changed", "plain");
        await hostFixture.Hosts.ChangeHostKeyAsync("changed");

        var (result, output) = await RunStepAsync(hosts, ["echo", "ran"]);

        (result.Outcome, result.Reason).ShouldBe((StepOutcome.NotRun, StepReason.HostKeyChanged));
        result.Detail.ShouldNotBeNull().Split("SHA256:").Length.ShouldBe(3, result.Detail);
        output.GetStdout("plain").ShouldBeEmpty();
    }

    [SshHostsFact]
    public async Task SshStep_HostDiesDuringCommand_ReportsConnectionLost()
    {
        var (result, _) = await RunStepAsync(CreatePlannedHosts("dying"), ["echo begun; sleep 600"], shell: true, onFirstOutput: () => hostFixture.Hosts.KillHostAsync("dying"));

        result.Reason.ShouldBe(StepReason.ConnectionLost, result.Detail);
        result.Detail.ShouldNotBeNull().ShouldContain("dying");
    }

    [SshHostsFact]
    public async Task SshStep_PauseRequested_FinishesCurrentHostOnly()
    {
        var isPaused = false;
        var (result, output) = await RunStepAsync(
            CreatePlannedHosts("plain", "dash"),
            ["echo begun; sleep 1; echo ended"],
            shell: true,
            onFirstOutput: () =>
            {
                isPaused = true;
                return Task.CompletedTask;
            },
            isPauseRequested: () => isPaused);

        (result.Outcome, result.Reason, result.Detail).ShouldBe((StepOutcome.Failed, StepReason.Cancelled, "stopped; 1 host has not started"));
        output.GetStdout("plain").ShouldBe("begun\nended\n");
        output.GetStdout("dash").ShouldBeEmpty();
    }

    [SshHostsFact]
    public async Task SshStep_Cancelled_LeavesNoProcessesOnHost()
    {
        using var cancellation = new CancellationTokenSource();
        var (result, _) = await RunStepAsync(
            CreatePlannedHosts("plain"),
            ["trap '' TERM; echo begun; sleep 6123 & sleep 6123"],
            shell: true,
            onFirstOutput: cancellation.CancelAsync,
            cancellationToken: cancellation.Token
        );

        result.Reason.ShouldBe(StepReason.Cancelled);
        result.Detail.ShouldNotBeNull().ShouldContain("were terminated");
        (await hostFixture.Hosts.RunCommandAsync("plain", "cat /proc/[0-9]*/cmdline | tr '\\0' ' ' | grep -c '[s]leep 6123'")).Output.Trim().ShouldBe("0");
    }

    [SshHostsFact]
    public async Task SshStep_BackgroundProcess_IsTheOnlyProcessLeftOnHost()
    {
        var (result, _) = await RunStepAsync(CreatePlannedHosts("plain"), ["sleep 6124 >/dev/null 2>&1 & echo $!"], shell: true);

        result.Outcome.ShouldBe(StepOutcome.Succeeded, result.Detail);
        // Check over a new connection. By then, the step's connection has closed, and the processes that wait for it have exited.
        var remaining = (
            await hostFixture.Hosts.RunCommandAsync("plain", "for p in /proc/[0-9]*; do tr '\\0' ' ' <$p/cmdline; echo; done | grep -E '^/bin/sh $|^sleep '")
        ).Output;
        remaining.Trim().ShouldBe("sleep 6124");
        await hostFixture.Hosts.RunCommandAsync("plain", "pkill -x sleep");
    }

    private ImmutableArray<PlannedHost> CreatePlannedHosts(params string[] names) =>
        [.. names.Select(name => HostStepFactory.CreatePlannedHost(hostFixture.Hosts[name]))];

    private async Task<(StepExecutionResult End, PerHostOutputObserver Output)> RunStepAsync(
        ImmutableArray<PlannedHost> hosts,
        ImmutableArray<string> argv,
        bool shell = false,
        Func<Task>? onFirstOutput = null,
        Func<bool>? isPauseRequested = null,
        CancellationToken cancellationToken = default
    )
    {
        var output = new PerHostOutputObserver(onFirstOutput);
        var key = await File.ReadAllBytesAsync(hostFixture.Hosts.KeyFile, CancellationToken.None);
        var step = HostStepFactory.CreateSshStep(hosts, argv, sandbox.CreateWorkFolder(), key) with
        {
            Command = new StepCommand { Argv = argv, Shell = shell },
            SecretEnvironment = [new SecretVariable("SECRET", "a'b\"c"u8.ToArray())],
            IsPauseRequested = isPauseRequested ?? (static () => false),
        };
        var execution = sandbox.CreateExecutor().RunStepAsync(step, output, cancellationToken);
        return (await execution.WaitAsync(WaitTimeout, CancellationToken.None), output);
    }

    /// <summary>Provides the SSH hosts for these tests. Creates no hosts if the tests are skipped.</summary>
    public sealed class SshStepHostsFixture : IAsyncLifetime
    {
        private SshHostFixture? _hosts;

        internal SshHostFixture Hosts => _hosts!;

        public async ValueTask InitializeAsync()
        {
            if (new SshHostsFactAttribute().Skip is not null)
                return;
            _hosts = await SshHostFixture.StartAsync(
                new SshHostOptions("plain"),
                new SshHostOptions("noisy") { Banner = "Authorised use only\n", ProfileOutput = "Welcome back" },
                new SshHostOptions("dash") { Shell = "/bin/dash" },
                new SshHostOptions("full") { HasFullDisks = true },
                new SshHostOptions("changed"),
                new SshHostOptions("dying"));
        }

        public async ValueTask DisposeAsync()
        {
            if (_hosts is not null)
                await _hosts.DisposeAsync();
        }
    }

    private sealed class PerHostOutputObserver(Func<Task>? onFirstOutput) : IStepObserver
    {
        private readonly List<OutputChunk> _chunks = [];
        private Func<Task>? _pendingCallback = onFirstOutput;

        internal string GetStdout(string host) => string.Concat(_chunks.Where(c => c.Host == host && c.Type == "stdout").Select(c => c.Data));

        public Task OnStartingAsync() => Task.CompletedTask;

        public Task WaitForLeaseAsync() => Task.CompletedTask;

        public async ValueTask OnOutputAsync(OutputChunk chunk, CancellationToken cancellationToken)
        {
            _chunks.Add(chunk);
            if (chunk.Type == "stdout" && Interlocked.Exchange(ref _pendingCallback, null) is { } callback)
                await callback();
        }
    }
}
