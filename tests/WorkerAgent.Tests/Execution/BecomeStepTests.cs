using Cavra.Actors.Hosts.Scripts.Ssh;
using Cavra.Actors.Sessions;
using Cavra.Actors.Testing.Ssh;
using Cavra.Actors.WorkerAgent.Execution;
using Cavra.Actors.WorkerAgent.Sandbox;
using Cavra.Actors.WorkerAgent.Tests.Sandbox;

namespace Cavra.Actors.WorkerAgent.Tests.Execution;

/// <summary>Tests steps that run as root or another user, on real hosts with real sudo and doas.</summary>
[Trait("Tier", "Slow")]
public sealed class BecomeStepTests(SandboxFixture sandbox, BecomeStepTests.BecomeHostsFixture hostFixture)
    : IClassFixture<SandboxFixture>,
        IClassFixture<BecomeStepTests.BecomeHostsFixture>
{
    private const string Password = "it's \"geheim\" $HOME";
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(90);

    [SshHostsFact]
    public async Task Become_ArgvCommand_RunsAsTargetUserWithExactArguments()
    {
        const string SpecialCharacters = "it's \"$HOME\"; `id` * \\";
        (await RunStepAsync("open", ["id", "-un"])).Output.ShouldBe("root\n");
        (await RunStepAsync("password", ["id", "-un"])).Output.ShouldBe("root\n");
        (await RunStepAsync("tty", ["id", "-un"])).Output.ShouldBe("root\n");
        (await RunStepAsync("doas", ["id", "-un"])).Output.ShouldBe("root\n");
        (await RunStepAsync("open", ["printf", "<%s>", SpecialCharacters, ""])).Output.ShouldBe($"<{SpecialCharacters}><>");
        (await RunStepAsync("open", ["id", "-un"], account: "nobody")).Output.ShouldBe("nobody\n");
        (await RunStepAsync("open", ["id", "-un"], account: "deploy")).Output.ShouldBe("deploy\n");
        (await RunStepAsync("narrow", ["id", "-u"])).Output.ShouldBe("0\n");
    }

    [SshHostsFact]
    public async Task Become_Script_RunsAsRootWithEmptyStdin()
    {
        const string Script = "id -un; read -r line; echo \"[$line]\"; exit 3";
        foreach (var host in new[] { "open", "password", "doas", "tty" })
        {
            var (result, output) = await RunStepAsync(host, [Script], shell: true);
            (result.ExitCode, output).ShouldBe((3, "root\n[]\n"), host + ": " + result.Detail);
        }

        (await RunStepAsync("password", ["#!/bin/bash\nwords=(a b); echo \"${words[1]} $EUID\""], shell: true)).Output.ShouldBe("b 0\n");
    }

    [SshHostsTheory]
    [InlineData("open")]
    [InlineData("password")]
    [InlineData("doas")]
    public async Task Become_CredentialVariable_ReachesCommandsAndScripts(string host)
    {
        (await RunStepAsync(host, ["printenv", "SECRET"], hasSecret: true)).Output.ShouldBe("a'b\"c\n");
        (await RunStepAsync(host, ["printf %s \"$SECRET\""], shell: true, hasSecret: true)).Output.ShouldBe("a'b\"c");
    }

    [SshHostsFact]
    public async Task Become_SudoPassword_IsNotExposedOnHost()
    {
        const string SearchScript =
            "cat /proc/[0-9]*/cmdline /proc/[0-9]*/environ 2>/dev/null | tr '\\0' '\\n' | grep -c gehei[m]; ls -A /tmp; cat /dev/stdin";
        var (result, output) = await RunStepAsync("password", [SearchScript], shell: true);

        result.Outcome.ShouldBe(StepOutcome.Succeeded, result.Detail);
        output.Split('\n')[0].ShouldBe("0");
        output.ShouldNotContain("geheim");
        (await hostFixture.Hosts.RunCommandAsync("password", "ls -A /tmp; grep -rs geheim /tmp /var /run /home | head")).Output.ShouldBeEmpty();
    }

    [SshHostsTheory]
    [InlineData("none", "/usr/sbin/useradd", "deploy ALL=(root) NOPASSWD: /usr/sbin/useradd eve\\,x")]
    [InlineData("narrow", "useradd", "deploy ALL=(root) NOPASSWD: /usr/sbin/useradd eve\\,x")]
    [InlineData("narrow", "whoami", "deploy ALL=(root) NOPASSWD: /usr/bin/whoami eve\\,x")]
    [InlineData("plain", "useradd", "deploy ALL=(root) NOPASSWD: /usr/sbin/useradd eve\\,x")]
    [InlineData("wrong", "useradd", "deploy ALL=(root) NOPASSWD: /usr/sbin/useradd eve\\,x")]
    public async Task Become_HostDeniesCommand_SuggestsSudoersRule(string host, string program, string expectedRule)
    {
        var (result, _) = await RunStepAsync(host, [program, "eve,x"]);

        (result.Outcome, result.Reason).ShouldBe((StepOutcome.NotRun, StepReason.BecomeRefused), result.Detail + result.StderrTail);
        result.Detail.ShouldNotBeNull().ShouldContain("Nothing was changed");
        result.Detail.ShouldEndWith(expectedRule);
    }

    [SshHostsTheory]
    [InlineData("none")]
    [InlineData("narrow")]
    [InlineData("plain")]
    [InlineData("wrong")]
    public async Task Become_HostDeniesScript_DoesNotRunScript(string host)
    {
        var (result, _) = await RunStepAsync(host, ["touch /tmp/ran"], shell: true);

        (result.Outcome, result.Reason).ShouldBe((StepOutcome.NotRun, StepReason.BecomeRefused), result.Detail);
        result.Detail.ShouldNotBeNull().ShouldContain("full access as root");
        result.Detail.ShouldNotContain("NOPASSWD");
        (await hostFixture.Hosts.RunCommandAsync(host, "ls -A /tmp")).Output.ShouldBeEmpty();
    }

    /// <summary>A user who copies the suggested sudoers rule must allow only that exact command.</summary>
    [SshHostsTheory]
    [InlineData("restart", "nginx")]
    [InlineData("a b", "c")]
    [InlineData("a,b:c=d", "#x")]
    [InlineData("*")]
    [InlineData("[a]x?", "\\*", "a\\b")]
    [InlineData("^a$")]
    [InlineData("!x", "$HOME", "(x) {a} ~ &|;<>`'\"")]
    [InlineData("", " a  b", "c")]
    [InlineData]
    public async Task FormatRule_InstalledInSudoers_AllowsOnlyThatCommand(params string[] arguments)
    {
        var rule = SudoRuleFormatter.FormatRule(BecomeMethod.Sudo, "deploy", "root", "/usr/bin/printf", arguments).ShouldNotBeNull();
        await File.WriteAllTextAsync(Path.Combine(hostFixture.Hosts["lines"].Root, "etc/sudoers"), rule + "\n");
        async Task<StepReason?> RunPrintfAsync(params string[] printfArguments) => (await RunStepAsync("lines", ["printf", .. printfArguments])).End.Reason;

        (await RunPrintfAsync(arguments)).ShouldNotBe(StepReason.BecomeRefused, rule);
        (await RunPrintfAsync([.. arguments, "x"])).ShouldBe(StepReason.BecomeRefused, rule);
        (await RunPrintfAsync([.. arguments.Select(a => a.Replace('*', 'x').Replace("[a]", "a", StringComparison.Ordinal) + "y")])).ShouldBe(
            arguments.Length == 0 ? StepReason.ExitCode : StepReason.BecomeRefused, rule);
    }

    [SshHostsFact]
    public async Task Become_CommandExitsWith1_IsNotReportedAsSudoDenial()
    {
        var (result, _) = await RunStepAsync("open", ["grep", "nobody-of-that-name", "/etc/shadow"]);

        (result.Outcome, result.Reason, result.ExitCode).ShouldBe((StepOutcome.Failed, StepReason.ExitCode, 1), result.Detail);
    }

    [SshHostsTheory]
    [InlineData("open", false)]
    [InlineData("narrow", false)]
    [NightlyData("password", false)]
    [NightlyData("open", true)]
    [InlineData("password", true)]
    [InlineData("doas", true)]
    public async Task Become_Cancelled_LeavesNoRootProcesses(string host, bool isScript)
    {
        using var cancellation = new CancellationTokenSource();
        var seconds = isScript ? "6131" : "6132";
        ImmutableArray<string> argv = isScript ? [$"trap '' TERM; echo begun; sleep {seconds} & sleep {seconds}"]
            : ["tail", "-f", "/etc/passwd", $"--sleep-interval={seconds}"];

        var (result, _) = await RunStepAsync(host, argv, isScript, onFirstOutput: cancellation.CancelAsync, cancellationToken: cancellation.Token);

        (result.Outcome, result.Reason).ShouldBe((StepOutcome.Failed, StepReason.Cancelled), result.Detail);
        result.Detail.ShouldNotBeNull().ShouldContain("were terminated");
        (await CountRemainingProcessesAsync(host, seconds)).ShouldBe("0");
    }

    [SshHostsTheory]
    [NightlyData(false)]
    [InlineData(true)]
    public async Task Become_TimedOut_LeavesNoRootProcesses(bool isScript)
    {
        var seconds = isScript ? "6134" : "6135";
        var (result, _) = await RunStepAsync("open", isScript ? [$"sleep {seconds}"] : ["sleep", seconds], isScript, timeout: TimeSpan.FromSeconds(4));

        (result.Outcome, result.Reason).ShouldBe((StepOutcome.Failed, StepReason.Timeout), result.Detail);
        (await CountRemainingProcessesAsync("open", seconds)).ShouldBe("0");
    }

    [SshHostsFact]
    public async Task ExplicitSudo_SurvivesCancellation_ReportsUnknown()
    {
        using var cancellation = new CancellationTokenSource();
        var (result, _) = await RunStepAsync("open", ["echo begun; sudo -n sleep 6136 >/dev/null 2>&1"], shell: true, account: null,
            onFirstOutput: cancellation.CancelAsync, cancellationToken: cancellation.Token);

        (result.Outcome, result.Reason).ShouldBe((StepOutcome.Unknown, StepReason.Cancelled), result.Detail);
    }

    [SshHostsFact]
    public async Task Become_CommandCannotBeKilled_ReportsUnknown()
    {
        using var cancellation = new CancellationTokenSource();
        var (result, _) = await RunStepAsync("doas", ["sh", "-c", "echo begun; exec sleep 6133"], onFirstOutput: cancellation.CancelAsync, cancellationToken: cancellation.Token);

        (result.Outcome, result.Reason).ShouldBe((StepOutcome.Unknown, StepReason.Cancelled), result.Detail);
        result.Detail.ShouldNotBeNull().ShouldContain("may still be running as root");
        (await CountRemainingProcessesAsync("doas", "6133")).ShouldBe("1");
    }

    [SshHostsFact]
    public async Task Rollback_UsesItsOwnBecomeUser()
    {
        (await RunStepAsync("open", ["id", "-un"], account: null, rollbackAccount: "root", isRollback: true)).Output.ShouldBe("root\n");
        (await RunStepAsync("open", ["id", "-un"], account: "root", rollbackAccount: null, isRollback: true)).Output.ShouldBe("deploy\n");
    }

    private async Task<string> CountRemainingProcessesAsync(string host, string argumentSuffix) =>
        (await hostFixture.Hosts.RunCommandAsync(host, $"cat /proc/[0-9]*/cmdline | tr '\\0' '\\n' | grep -c '[^ ]*{argumentSuffix[..^1]}[{argumentSuffix[^1]}]$'")).Output.Trim();

    private async Task<(StepExecutionResult End, string Output)> RunStepAsync(
        string host, ImmutableArray<string> argv, bool shell = false, string? account = "root", string? rollbackAccount = null,
        bool isRollback = false, bool hasSecret = false, TimeSpan? timeout = null, Func<Task>? onFirstOutput = null,
        CancellationToken cancellationToken = default)
    {
        var key = await File.ReadAllBytesAsync(hostFixture.Hosts.KeyFile, CancellationToken.None);
        var hasPassword = host is "password" or "wrong";
        var planned = HostStepFactory.CreatePlannedHost(hostFixture.Hosts[host]) with
        {
            BecomeMethod = host == "doas" ? BecomeMethod.Doas : BecomeMethod.Sudo,
            BecomeCredential = hasPassword ? "cred-sudo" : null,
        };
        var step = HostStepFactory.CreateSshStep([planned], argv, sandbox.CreateWorkFolder(), key);
        var observer = new StdoutObserver(onFirstOutput);
        var execution = sandbox.CreateExecutor().RunStepAsync(step with
        {
            Command = new StepCommand { Argv = argv, Shell = shell },
            Planned = step.Planned! with
            {
                Become = account,
                Rollback = new RollbackAction(new StepCommand { Argv = argv }, 60, []) { Become = rollbackAccount },
                Credentials = hasSecret ? [new CredentialUse("cred-secret", "SECRET", 60)] : [],
            },
            IsRollback = isRollback,
            Timeout = timeout ?? step.Timeout,
            SecretEnvironment = hasSecret ? [new SecretVariable("SECRET", "a'b\"c"u8.ToArray())] : [],
            Credentials =
            [
                .. step.Credentials,
                new CredentialFile("cred-sudo", Encoding.UTF8.GetBytes(host == "wrong" ? "wrong\n" : Password + "\n")),
            ],
        }, observer, cancellationToken);
        return (await execution.WaitAsync(WaitTimeout, CancellationToken.None), observer.Text);
    }

    /// <summary>SSH hosts with different sudo and doas configurations.</summary>
    public sealed class BecomeHostsFixture : IAsyncLifetime
    {
        private SshHostFixture? _hosts;

        internal SshHostFixture Hosts => _hosts!;

        public async ValueTask InitializeAsync()
        {
            if (new SshHostsFactAttribute().Skip is not null)
                return;
            const string NarrowSudoers = "deploy ALL=(root) NOPASSWD: /usr/bin/id -u, /usr/bin/tail\ndeploy ALL=(root) PASSWD: /usr/bin/whoami";
            const string OpenSudoers = "deploy ALL=(ALL) NOPASSWD: ALL";
            _hosts = await SshHostFixture.StartAsync(
                new SshHostOptions("open") { Sudoers = OpenSudoers },
                new SshHostOptions("narrow") { Sudoers = NarrowSudoers },
                new SshHostOptions("password") { Sudoers = "Defaults timestamp_timeout=0, lecture=never\ndeploy ALL=(ALL) ALL", Password = Password },
                new SshHostOptions("wrong") { Sudoers = "deploy ALL=(ALL) ALL", Password = Password },
                new SshHostOptions("lines") { Sudoers = "root ALL=(ALL) ALL" },
                new SshHostOptions("none") { Sudoers = "root ALL=(ALL) ALL" },
                new SshHostOptions("tty") { Sudoers = "Defaults requiretty\n" + OpenSudoers },
                new SshHostOptions("plain"),
                new SshHostOptions("doas") { DoasConfig = "permit nopass deploy as root" });
        }

        public async ValueTask DisposeAsync()
        {
            if (_hosts is not null)
                await _hosts.DisposeAsync();
        }
    }

    private sealed class StdoutObserver(Func<Task>? onFirstOutput) : IStepObserver
    {
        private readonly StringBuilder _text = new();
        private Func<Task>? _pendingCallback = onFirstOutput;

        internal string Text => _text.ToString();

        public Task OnStartingAsync() => Task.CompletedTask;

        public Task WaitForLeaseAsync() => Task.CompletedTask;

        public async ValueTask OnOutputAsync(OutputChunk chunk, CancellationToken cancellationToken)
        {
            if (chunk.Type != "stdout")
                return;
            _text.Append(chunk.Data);
            if (Interlocked.Exchange(ref _pendingCallback, null) is { } callback)
                await callback();
        }
    }
}
