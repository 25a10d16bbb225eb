using System.Security.Cryptography;
using Cavra.Actors.Runbooks.StepConnectors.Ssh;
using Cavra.Actors.Sessions;
using Cavra.Actors.Testing.Ssh;
using Cavra.Actors.WorkerAgent.Execution;
using Cavra.Actors.WorkerAgent.Sandbox;
using Cavra.Actors.WorkerAgent.Tests.Sandbox;

namespace Cavra.Actors.WorkerAgent.Tests.Execution;

/// <summary>
/// Tests passwords, denials and suggested sudoers rules on a host with a German-language sudo and on a host with the real sudo-rs.
/// <c>CAVRA_TEST_SUDO_RS</c> sets the path of sudo-rs; the default is the binary from Debian's package.
/// </summary>
[Trait("Tier", "Slow")]
public sealed class SudoVariantTests(SandboxFixture sandbox, SudoVariantTests.Machines machines)
    : IClassFixture<SandboxFixture>, IClassFixture<SudoVariantTests.Machines>
{
    private const string Password = "it's \"geheim\" $HOME";
    private const string Mixed = "deploy ALL=(ALL) PASSWD: /usr/bin/id, /bin/sh \"\", /usr/bin/false, /usr/bin/cat -\n"
        + "deploy ALL=(ALL) NOPASSWD: /usr/bin/cat /dev/stdin, /usr/bin/printenv, /usr/bin/env sudo -n true";
    private const string AlwaysAsks = "Defaults timestamp_timeout=0\ndeploy ALL=(ALL) ALL";

    public static TheoryData<string> Variants => ["german", "rs"];

    [SshHostsTheory]
    [MemberData(nameof(Variants))]
    public async Task Password_IsAccepted_AndNeverReachesTheCommand(string host)
    {
        await AllowAsync(host, Mixed);

        (await RunAsync(host, ["id", "-un"], Password)).Output.ShouldBe("root\n");
        (await RunAsync(host, ["printenv", "LANGUAGE", "LC_ALL"], Password)).Output.ShouldBe("de\n");
        foreach (var input in new[] { "-", "/dev/stdin" })
            (await RunAsync(host, ["cat", input], Password)).Output.ShouldBeEmpty();
        const string Script = "id -un; cat; cat /proc/[0-9]*/cmdline /proc/[0-9]*/environ | grep -ac gehei[m]; grep -rs gehei[m] /tmp";
        (await RunAsync(host, [Script], Password, isScript: true)).Output.ShouldBe("root\n0\n");
        foreach (var rules in new[] { "deploy ALL=(ALL) NOPASSWD: ALL", "Defaults timestamp_timeout=0\ndeploy ALL=(ALL) ALL" })
        {
            await AllowAsync(host, rules);
            (await RunAsync(host, [Script], Password, isScript: true)).Output.ShouldBe("root\n0\n", rules);
            (await RunAsync(host, ["cat", "-", "/etc/hostname"], Password)).Output.ShouldBe(host + "\n", rules);
        }
    }

    [SshHostsTheory]
    [MemberData(nameof(Variants))]
    public async Task Refusal_IsNotRun(string host)
    {
        await AllowAsync(host, Mixed);

        StepExecutionResult[] ends =
        [
            (await RunAsync(host, ["id"], "wrong")).End,
            (await RunAsync(host, ["whoami"], Password)).End,
            (await RunAsync(host, ["whoami"], null)).End,
            (await RunAsync(host, ["id"], null)).End,
            (await RunAsync(host, ["id"], null, account: "nobody")).End,
            (await RunAsync(host, ["printenv"], null, change: AddSecret)).End,
            (await RunAsync(host, ["id"], "wrong", isScript: true)).End,
            (await RunAsync(host, ["id"], null, isScript: true)).End,
        ];

        foreach (var (index, end) in ends.Index())
            (end.Outcome, end.Reason).ShouldBe((StepOutcome.NotRun, StepReason.BecomeRefused), $"{index}: {end.Detail}");
    }

    [SshHostsTheory]
    [MemberData(nameof(Variants))]
    public async Task CommandThatRan_IsNoRefusal_EvenIfItsOwnSudoCallIsRefused(string host)
    {
        await AllowAsync(host, Mixed);

        var plain = (await RunAsync(host, ["false"], Password)).End;
        var nested = (await RunAsync(host, ["env", "sudo", "-n", "true"], null, account: "nobody")).End;

        (plain.Outcome, plain.ExitCode).ShouldBe((StepOutcome.Failed, 1), plain.Detail);
        (nested.Outcome, nested.ExitCode).ShouldBe((StepOutcome.Failed, 1), nested.Detail);
    }

    [SshHostsTheory]
    [MemberData(nameof(Variants))]
    public async Task SuggestedLine_ForAnInputFile_HasNoWildcard_AndAllowsTheCommand(string host)
    {
        await AllowAsync(host, Mixed);
        var file = CreateInputFile();
        ImmutableArray<string> command = ["grep", "[a],b\\|x", file.Input.Path];

        var refused = (await RunAsync(host, command, null, change: step => AddFile(step, file))).End;
        var line = refused.Detail.ShouldNotBeNull().Split("(visudo) on the host: ")[^1];
        await AllowAsync(host, line);

        line.ShouldNotContain("?");
        (await RunAsync(host, command, null, change: step => AddFile(step, file))).Output.ShouldBe("a,b\n", line);
    }

    [SshHostsTheory]
    [MemberData(nameof(Variants))]
    public async Task Playbook_WithThePassword_BecomesRoot(string host)
    {
        await AllowAsync(host, AlwaysAsks);

        var (end, output) = await RunAsync(host, ["site.yml", "-v"], Password, change: AddPlaybook);

        end.Outcome.ShouldBe(StepOutcome.Succeeded, end.Detail);
        output.ShouldContain("module: root\n");
        output.ShouldContain("raw: root");
        output.ShouldNotContain("geheim");
    }

    [SshHostsTheory]
    [InlineData("german", "wrong", "Incorrect sudo password")]
    [InlineData("german", null, "sudo: Ein Passwort ist notwendig")]
    [InlineData("rs", "wrong", "Incorrect sudo password")]
    [InlineData("rs", null, "authentication is required")]
    public async Task Playbook_WithoutTheRightPassword_FailsAndNamesTheCause(string host, string? password, string cause)
    {
        await AllowAsync(host, AlwaysAsks);

        var (end, _) = await RunAsync(host, ["site.yml"], password, change: AddPlaybook);

        end.Outcome.ShouldBe(StepOutcome.Failed, end.Detail);
        end.Detail.ShouldNotBeNull().ShouldContain(cause);
    }

    [SshHostsFact]
    public async Task LineWithTheEarlierWildcard_StillAllowsTheCommand()
    {
        var file = CreateInputFile();
        await AllowAsync("german", "deploy ALL=(root) NOPASSWD: /usr/bin/cat /tmp/cavra.??????????/list/list.txt");

        (await RunAsync("german", ["cat", file.Input.Path], null, change: step => AddFile(step, file))).Output.ShouldBe("a,b\n");
    }

    [Theory]
    [InlineData("*.log")]
    [InlineData("two words")]
    [InlineData("")]
    public void ArgumentThatSudoRsCannotMatch_GetsNoLine(string argument) =>
        SudoRuleFormatter.FormatRule(BecomeMethod.Sudo, "deploy", "root", "/usr/bin/ls", ["-l", argument], isSudoRs: true).ShouldBeNull();

    private static StepExecution AddSecret(StepExecution step) => step with
    {
        Planned = step.Planned! with { Credentials = [new CredentialUse("cred-secret", "RELEASE", 60)] },
        SecretEnvironment = [new SecretVariable("RELEASE", "value"u8.ToArray())],
    };

    private static StepExecution AddFile(StepExecution step, StepInputFile file) =>
        step with { Planned = step.Planned! with { Files = [file.Input] }, Files = [file] };

    /// <summary>Ansible sends a module through a pipe and runs a raw command in a terminal. The password prompt differs between the two.</summary>
    private StepExecution AddPlaybook(StepExecution step)
    {
        var folder = Directory.CreateDirectory(sandbox.NewWorkFolder() + "-playbooks").FullName;
        File.WriteAllText(Path.Combine(folder, "site.yml"), """
            - hosts: all
              gather_facts: false
              vars: {ansible_python_interpreter: /usr/bin/python3}
              tasks:
                - shell: 'echo "module: $(id -un)"'
                - raw: 'echo "raw: $(id -un)"'
            """);
        return HostStep.ConvertToPlaybook(step, folder);
    }

    private StepInputFile CreateInputFile()
    {
        var path = sandbox.NewWorkFolder() + ".txt";
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        File.WriteAllText(path, "a,b\n");
        return new StepInputFile(new InputFile("list", "list.txt", 4, Convert.ToHexStringLower(SHA256.HashData("a,b\n"u8))), path);
    }

    private Task AllowAsync(string host, string sudoers)
    {
        Assert.SkipWhen(host == "rs" && !File.Exists(Machines.SudoRs), "sudo-rs is not installed. Set CAVRA_TEST_SUDO_RS to its sudo program.");
        Assert.SkipWhen(host == "german" && !File.Exists("/usr/share/locale/de/LC_MESSAGES/sudoers.mo"), "sudo has no German translation here.");
        return File.WriteAllTextAsync(Path.Combine(machines.Hosts[host].Root, "etc/sudoers"), sudoers + "\n");
    }

    private async Task<(StepExecutionResult End, string Output)> RunAsync(
        string host, ImmutableArray<string> argv, string? password, bool isScript = false, string account = "root",
        Func<StepExecution, StepExecution>? change = null)
    {
        var planned = HostStep.Planned(machines.Hosts[host]) with { BecomeCredential = password is null ? null : "cred-sudo" };
        var step = HostStep.Of([planned], argv, sandbox.NewWorkFolder(), await File.ReadAllBytesAsync(machines.Hosts.KeyFile));
        step = step with
        {
            Command = new StepCommand { Argv = argv, Shell = isScript },
            Planned = step.Planned! with { Become = account },
            Credentials = [.. step.Credentials, new CredentialFile("cred-sudo", Encoding.UTF8.GetBytes(password ?? "unused"))],
        };
        var observer = new RecordingObserver();
        var end = await sandbox.Executor().RunStepAsync(change?.Invoke(step) ?? step, observer, CancellationToken.None).WaitAsync(HostStep.Limit);
        return (end, observer.Text("stdout"));
    }

    /// <summary>Provides two hosts with a German locale. One of them uses sudo-rs as its sudo.</summary>
    public sealed class Machines : IAsyncLifetime
    {
        internal static readonly string SudoRs = Environment.GetEnvironmentVariable("CAVRA_TEST_SUDO_RS") ?? "/usr/lib/cargo/bin/sudo";
        private SshHosts? _hosts;

        internal SshHosts Hosts => _hosts!;

        public async ValueTask InitializeAsync()
        {
            if (new SshHostsFactAttribute().Skip is not null)
                return;
            _hosts = await SshHosts.Start(
                [.. new[] { "german", "rs" }.Select(name => new SshHostSetup(name) { Sudoers = Mixed, Password = Password })]);
            foreach (var host in _hosts.All)
                await File.WriteAllTextAsync(Path.Combine(host.Root, "home/deploy/.bashrc"), "export LANG=C.UTF-8 LANGUAGE=de\n");
            if (!File.Exists(SudoRs))
                return;
            // Replace sudo on this host only, by pointing its mount at a private copy of sudo-rs.
            var (program, mounts) = (Hosts["rs"].Root + ".sudo-rs", Path.Combine(Hosts["rs"].Root, "etc/fstab"));
            File.Copy(SudoRs, program);
            File.SetUnixFileMode(program, UnixFileMode.SetUser | UnixFileMode.UserRead | UnixFileMode.UserExecute | UnixFileMode.OtherExecute);
            var lines = await File.ReadAllLinesAsync(mounts);
            await File.WriteAllLinesAsync(mounts, lines.Select(l => l.Split(' ') is [_, var at, ..] && at.EndsWith("/sudo", StringComparison.Ordinal)
                ? program + l[l.IndexOf(' ', StringComparison.Ordinal)..]
                : l));
            await Hosts.Kill("rs");
            await Hosts.Restart("rs");
            (await Hosts.Run("rs", "sudo -V 2>&1")).Output.ShouldStartWith("sudo-rs");
        }

        public async ValueTask DisposeAsync()
        {
            if (_hosts is not null)
                await _hosts.DisposeAsync();
        }
    }
}
