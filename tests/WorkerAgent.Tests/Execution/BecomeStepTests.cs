using Cavra.Actors.Runbooks.StepConnectors.Ssh;
using Cavra.Actors.Sessions;
using Cavra.Actors.Testing.Ssh;
using Cavra.Actors.WorkerAgent.Execution;
using Cavra.Actors.WorkerAgent.Sandbox;
using Cavra.Actors.WorkerAgent.Tests.Sandbox;

namespace Cavra.Actors.WorkerAgent.Tests.Execution;

/// <summary>Tests steps that run as root or another user, on real hosts with real sudo and doas.</summary>
[Trait("Tier", "Slow")]
public sealed class BecomeStepTests(SandboxFixture sandbox, BecomeStepTests.Machines machines)
    : IClassFixture<SandboxFixture>,
        IClassFixture<BecomeStepTests.Machines>
{
    private const string Password = "it's \"geheim\" $HOME";
    private static readonly TimeSpan Generous = TimeSpan.FromSeconds(90);

    [SshHostsFact]
    public async Task Words_RunAsRootExactlyAsWritten()
    {
        const string Odd = "it's \"$HOME\"; `id` * \\";
        (await Run("open", ["id", "-un"])).Output.ShouldBe("root\n");
        (await Run("password", ["id", "-un"])).Output.ShouldBe("root\n");
        (await Run("doas", ["id", "-un"])).Output.ShouldBe("root\n");
        (await Run("open", ["printf", "<%s>", Odd, ""])).Output.ShouldBe($"<{Odd}><>");
        (await Run("open", ["id", "-un"], account: "nobody")).Output.ShouldBe("nobody\n");
        (await Run("open", ["id", "-un"], account: "deploy")).Output.ShouldBe("deploy\n");
        (await Run("narrow", ["id", "-u"])).Output.ShouldBe("0\n");
    }

    [SshHostsFact]
    public async Task Script_RunsAsRoot_AndReadsNoInput()
    {
        const string Script = "id -un; read -r line; echo \"[$line]\"; exit 3";
        foreach (var host in new[] { "open", "password", "doas" })
        {
            var (end, output) = await Run(host, [Script], shell: true);
            (end.ExitCode, output).ShouldBe((3, "root\n[]\n"), host + ": " + end.Detail);
        }

        (await Run("password", ["#!/bin/bash\nwords=(a b); echo \"${words[1]} $EUID\""], shell: true)).Output.ShouldBe("b 0\n");
    }

    [SshHostsTheory]
    [InlineData("open")]
    [InlineData("password")]
    [InlineData("doas")]
    public async Task Credential_SurvivesTheChange_InWordsAndScripts(string host)
    {
        (await Run(host, ["printenv", "SECRET"], hasSecret: true)).Output.ShouldBe("a'b\"c\n");
        (await Run(host, ["printf %s \"$SECRET\""], shell: true, hasSecret: true)).Output.ShouldBe("a'b\"c");
    }

    [SshHostsFact]
    public async Task PasswordForSudo_StandsNowhere()
    {
        const string Look =
            "cat /proc/[0-9]*/cmdline /proc/[0-9]*/environ 2>/dev/null | tr '\\0' '\\n' | grep -c gehei[m]; ls -A /tmp; cat /dev/stdin";
        var (end, output) = await Run("password", [Look], shell: true);

        end.Outcome.ShouldBe(StepOutcome.Succeeded, end.Detail);
        output.Split('\n')[0].ShouldBe("0");
        output.ShouldNotContain("geheim");
        (await machines.Hosts.Run("password", "ls -A /tmp; grep -rs geheim /tmp /var /run /home | head")).Output.ShouldBeEmpty();
    }

    [SshHostsTheory]
    [InlineData("none", "/usr/sbin/useradd", "deploy ALL=(root) NOPASSWD: /usr/sbin/useradd eve\\,x")]
    [InlineData("narrow", "useradd", "deploy ALL=(root) NOPASSWD: /usr/sbin/useradd eve\\,x")]
    [InlineData("narrow", "whoami", "deploy ALL=(root) NOPASSWD: /usr/bin/whoami eve\\,x")]
    [InlineData("tty", "useradd", "deploy ALL=(root) NOPASSWD: /usr/sbin/useradd eve\\,x")]
    [InlineData("plain", "useradd", "deploy ALL=(root) NOPASSWD: /usr/sbin/useradd eve\\,x")]
    [InlineData("wrong", "useradd", "deploy ALL=(root) NOPASSWD: /usr/sbin/useradd eve\\,x")]
    public async Task HostThatRefuses_ChangesNothing_AndItsLineIsShown(string host, string program, string line)
    {
        var (end, _) = await Run(host, [program, "eve,x"]);

        (end.Outcome, end.Reason).ShouldBe((StepOutcome.NotRun, StepReason.BecomeRefused), end.Detail + end.StderrTail);
        end.Detail.ShouldNotBeNull().ShouldContain("Nothing was changed");
        end.Detail.ShouldEndWith(line);
    }

    [SshHostsTheory]
    [InlineData("none")]
    [InlineData("narrow")]
    [InlineData("tty")]
    [InlineData("plain")]
    [InlineData("wrong")]
    public async Task HostThatRefusesAScript_NeverReadIt(string host)
    {
        var (end, _) = await Run(host, ["touch /tmp/ran"], shell: true);

        (end.Outcome, end.Reason).ShouldBe((StepOutcome.NotRun, StepReason.BecomeRefused), end.Detail);
        end.Detail.ShouldNotBeNull().ShouldEndWith("deploy ALL=(root) NOPASSWD: /bin/sh \"\"");
        (await machines.Hosts.Run(host, "ls -A /tmp")).Output.ShouldBeEmpty();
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
    public async Task ShownLine_AllowsExactlyThatCommand(params string[] arguments)
    {
        var line = SudoRuleFormatter.FormatRule(BecomeMethod.Sudo, "deploy", "root", "/usr/bin/printf", arguments).ShouldNotBeNull();
        await File.WriteAllTextAsync(Path.Combine(machines.Hosts["lines"].Root, "etc/sudoers"), line + "\n");
        async Task<StepReason?> Reason(params string[] words) => (await Run("lines", ["printf", .. words])).End.Reason;

        (await Reason(arguments)).ShouldNotBe(StepReason.BecomeRefused, line);
        (await Reason([.. arguments, "x"])).ShouldBe(StepReason.BecomeRefused, line);
        (await Reason([.. arguments.Select(a => a.Replace('*', 'x').Replace("[a]", "a", StringComparison.Ordinal) + "y")])).ShouldBe(
            arguments.Length == 0 ? StepReason.ExitCode : StepReason.BecomeRefused, line);
    }

    [SshHostsFact]
    public async Task ExitCode1_OfACommandThatRan_IsItsOwn()
    {
        var (end, _) = await Run("open", ["grep", "nobody-of-that-name", "/etc/shadow"]);

        (end.Outcome, end.Reason, end.ExitCode).ShouldBe((StepOutcome.Failed, StepReason.ExitCode, 1), end.Detail);
    }

    [SshHostsTheory]
    [InlineData("open", false)]
    [InlineData("narrow", false)]
    [InlineData("password", false)]
    [InlineData("open", true)]
    [InlineData("password", true)]
    [InlineData("doas", true)]
    public async Task StoppedStep_LeavesNothingOfRootRunning(string host, bool isScript)
    {
        using var stop = new CancellationTokenSource();
        var seconds = isScript ? "6131" : "6132";
        ImmutableArray<string> argv = isScript ? [$"trap '' TERM; echo begun; sleep {seconds} & sleep {seconds}"]
            : ["tail", "-f", "/etc/passwd", $"--sleep-interval={seconds}"];

        var (end, _) = await Run(host, argv, isScript, atFirstOutput: stop.CancelAsync, cancellationToken: stop.Token);

        (end.Outcome, end.Reason).ShouldBe((StepOutcome.Failed, StepReason.Cancelled), end.Detail);
        end.Detail.ShouldNotBeNull().ShouldContain("were terminated");
        (await Left(host, seconds)).ShouldBe("0");
    }

    [SshHostsTheory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task StepOverItsTime_LeavesNothingOfRootRunning(bool isScript)
    {
        var seconds = isScript ? "6134" : "6135";
        var (end, _) = await Run("open", isScript ? [$"sleep {seconds}"] : ["sleep", seconds], isScript, timeout: TimeSpan.FromSeconds(4));

        (end.Outcome, end.Reason).ShouldBe((StepOutcome.Failed, StepReason.Timeout), end.Detail);
        (await Left("open", seconds)).ShouldBe("0");
    }

    [SshHostsFact]
    public async Task SudoWrittenOut_ThatOutlivesItsStep_IsUnknown()
    {
        using var stop = new CancellationTokenSource();
        var (end, _) = await Run("open", ["echo begun; sudo -n sleep 6136 >/dev/null 2>&1"], shell: true, account: null,
            atFirstOutput: stop.CancelAsync, cancellationToken: stop.Token);

        (end.Outcome, end.Reason).ShouldBe((StepOutcome.Unknown, StepReason.Cancelled), end.Detail);
    }

    [SshHostsFact]
    public async Task CommandThatCannotBeEnded_IsUnknown_AndSaysSo()
    {
        using var stop = new CancellationTokenSource();
        var (end, _) = await Run("doas", ["sh", "-c", "echo begun; exec sleep 6133"], atFirstOutput: stop.CancelAsync, cancellationToken: stop.Token);

        (end.Outcome, end.Reason).ShouldBe((StepOutcome.Unknown, StepReason.Cancelled), end.Detail);
        end.Detail.ShouldNotBeNull().ShouldContain("may still be running as root");
        (await Left("doas", "6133")).ShouldBe("1");
    }

    [SshHostsFact]
    public async Task Rollback_HasItsOwnAccount()
    {
        (await Run("open", ["id", "-un"], account: null, rollbackAccount: "root", isRollback: true)).Output.ShouldBe("root\n");
        (await Run("open", ["id", "-un"], account: "root", rollbackAccount: null, isRollback: true)).Output.ShouldBe("deploy\n");
    }

    private async Task<string> Left(string host, string text) =>
        (await machines.Hosts.Run(host, $"cat /proc/[0-9]*/cmdline | tr '\\0' '\\n' | grep -c '[^ ]*{text[..^1]}[{text[^1]}]$'")).Output.Trim();

    private async Task<(StepExecutionResult End, string Output)> Run(
        string host, ImmutableArray<string> argv, bool shell = false, string? account = "root", string? rollbackAccount = null,
        bool isRollback = false, bool hasSecret = false, TimeSpan? timeout = null, Func<Task>? atFirstOutput = null,
        CancellationToken cancellationToken = default)
    {
        var key = await File.ReadAllBytesAsync(machines.Hosts.KeyFile, CancellationToken.None);
        var hasPassword = host is "password" or "wrong";
        var planned = HostStep.Planned(machines.Hosts[host]) with
        {
            BecomeMethod = host == "doas" ? BecomeMethod.Doas : BecomeMethod.Sudo,
            BecomeCredential = hasPassword ? "cred-sudo" : null,
        };
        var step = HostStep.Of([planned], argv, sandbox.NewWorkFolder(), key);
        var output = new Told(atFirstOutput);
        var run = sandbox.Executor().RunStepAsync(step with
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
        }, output, cancellationToken);
        return (await run.WaitAsync(Generous, CancellationToken.None), output.Text);
    }

    /// <summary>SSH hosts with different sudo and doas configurations.</summary>
    public sealed class Machines : IAsyncLifetime
    {
        private SshHosts? _hosts;

        internal SshHosts Hosts => _hosts!;

        public async ValueTask InitializeAsync()
        {
            if (new SshHostsFactAttribute().Skip is not null)
                return;
            const string Some = "deploy ALL=(root) NOPASSWD: /usr/bin/id -u, /usr/bin/tail\ndeploy ALL=(root) PASSWD: /usr/bin/whoami";
            const string Everything = "deploy ALL=(ALL) NOPASSWD: ALL";
            _hosts = await SshHosts.Start(
                new SshHostSetup("open") { Sudoers = Everything },
                new SshHostSetup("narrow") { Sudoers = Some },
                new SshHostSetup("password") { Sudoers = "Defaults timestamp_timeout=0, lecture=never\ndeploy ALL=(ALL) ALL", Password = Password },
                new SshHostSetup("wrong") { Sudoers = "deploy ALL=(ALL) ALL", Password = Password },
                new SshHostSetup("lines") { Sudoers = "root ALL=(ALL) ALL" },
                new SshHostSetup("none") { Sudoers = "root ALL=(ALL) ALL" },
                new SshHostSetup("tty") { Sudoers = "Defaults requiretty\n" + Everything },
                new SshHostSetup("plain"),
                new SshHostSetup("doas") { Doas = "permit nopass deploy as root" });
        }

        public async ValueTask DisposeAsync()
        {
            if (_hosts is not null)
                await _hosts.DisposeAsync();
        }
    }

    private sealed class Told(Func<Task>? atFirstOutput) : IStepObserver
    {
        private readonly StringBuilder _text = new();
        private Func<Task>? _next = atFirstOutput;

        internal string Text => _text.ToString();

        public Task OnStartingAsync() => Task.CompletedTask;

        public Task WaitForLeaseAsync() => Task.CompletedTask;

        public async ValueTask OnOutputAsync(OutputChunk chunk, CancellationToken cancellationToken)
        {
            if (chunk.Type != "stdout")
                return;
            _text.Append(chunk.Data);
            if (Interlocked.Exchange(ref _next, null) is { } act)
                await act();
        }
    }
}
