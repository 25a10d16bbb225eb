using System.Security.Cryptography;
using Cavra.Actors.Hosts.Scripts.Ssh;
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
public sealed class SudoVariantTests(SandboxFixture sandbox, SudoVariantTests.SudoVariantHostsFixture hostFixture)
    : IClassFixture<SandboxFixture>, IClassFixture<SudoVariantTests.SudoVariantHostsFixture>
{
    private const string Password = "it's \"geheim\" $HOME";
    private const string MixedSudoers = "deploy ALL=(ALL) PASSWD: /usr/bin/id, /bin/sh \"\", /usr/bin/false, /usr/bin/cat -\n"
        + "deploy ALL=(ALL) NOPASSWD: /usr/bin/cat /dev/stdin, /usr/bin/printenv, /usr/bin/env sudo -n true";
    private const string AlwaysPromptSudoers = "Defaults timestamp_timeout=0\ndeploy ALL=(ALL) ALL";

    public static TheoryData<string> Variants => ["german", "rs"];

    [SshHostsTheory]
    [MemberData(nameof(Variants))]
    public async Task Become_CorrectPassword_SucceedsWithoutExposingIt(string host)
    {
        await WriteSudoersAsync(host, MixedSudoers);

        (await RunStepAsync(host, ["id", "-un"], Password)).Output.ShouldBe("root\n");
        (await RunStepAsync(host, ["printenv", "LANGUAGE", "LC_ALL"], Password)).Output.ShouldBe("de\n");
        foreach (var input in new[] { "-", "/dev/stdin" })
            (await RunStepAsync(host, ["cat", input], Password)).Output.ShouldBeEmpty();
        const string Script = "id -un; cat; cat /proc/[0-9]*/cmdline /proc/[0-9]*/environ | grep -ac gehei[m]; grep -rs gehei[m] /tmp";
        (await RunStepAsync(host, [Script], Password, isScript: true)).Output.ShouldBe("root\n0\n");
        foreach (var rules in new[] { "deploy ALL=(ALL) NOPASSWD: ALL", "Defaults timestamp_timeout=0\ndeploy ALL=(ALL) ALL" })
        {
            await WriteSudoersAsync(host, rules);
            (await RunStepAsync(host, [Script], Password, isScript: true)).Output.ShouldBe("root\n0\n", rules);
            (await RunStepAsync(host, ["cat", "-", "/etc/hostname"], Password)).Output.ShouldBe(host + "\n", rules);
        }
    }

    [SshHostsTheory]
    [MemberData(nameof(Variants))]
    public async Task Become_SudoDenies_ReportsNotRun(string host)
    {
        await WriteSudoersAsync(host, MixedSudoers);

        StepExecutionResult[] results =
        [
            (await RunStepAsync(host, ["id"], "wrong")).End,
            (await RunStepAsync(host, ["whoami"], Password)).End,
            (await RunStepAsync(host, ["whoami"], null)).End,
            (await RunStepAsync(host, ["id"], null)).End,
            (await RunStepAsync(host, ["id"], null, account: "nobody")).End,
            (await RunStepAsync(host, ["printenv"], null, configureStep: AddSecret)).End,
            (await RunStepAsync(host, ["id"], "wrong", isScript: true)).End,
            (await RunStepAsync(host, ["id"], null, isScript: true)).End,
        ];

        foreach (var (index, result) in results.Index())
            (result.Outcome, result.Reason).ShouldBe((StepOutcome.NotRun, StepReason.BecomeRefused), $"{index}: {result.Detail}");
    }

    [SshHostsTheory]
    [MemberData(nameof(Variants))]
    public async Task Become_CommandOrNestedSudoFails_IsNotReportedAsDenial(string host)
    {
        await WriteSudoersAsync(host, MixedSudoers);

        var plain = (await RunStepAsync(host, ["false"], Password)).End;
        var nested = (await RunStepAsync(host, ["env", "sudo", "-n", "true"], null, account: "nobody")).End;

        (plain.Outcome, plain.ExitCode).ShouldBe((StepOutcome.Failed, 1), plain.Detail);
        (nested.Outcome, nested.ExitCode).ShouldBe((StepOutcome.Failed, 1), nested.Detail);
    }

    [SshHostsTheory]
    [MemberData(nameof(Variants))]
    public async Task SuggestedRule_WithInputFile_AllowsCommandWithoutWildcard(string host)
    {
        await WriteSudoersAsync(host, MixedSudoers);
        var file = CreateInputFile();
        ImmutableArray<string> command = ["grep", "[a],b\\|x", file.Input.Path];

        var denied = (await RunStepAsync(host, command, null, configureStep: step => AddFile(step, file))).End;
        var rule = denied.Detail.ShouldNotBeNull().Split("(visudo) on the host: ")[^1];
        await WriteSudoersAsync(host, rule);

        rule.ShouldNotContain("?");
        (await RunStepAsync(host, command, null, configureStep: step => AddFile(step, file))).Output.ShouldBe("a,b\n", rule);
    }

    [SshHostsTheory]
    [MemberData(nameof(Variants))]
    public async Task Playbook_CorrectPassword_BecomesRoot(string host)
    {
        await WriteSudoersAsync(host, AlwaysPromptSudoers);

        var (result, output) = await RunStepAsync(host, ["site.yml", "-v"], Password, configureStep: AddPlaybook);

        result.Outcome.ShouldBe(StepOutcome.Succeeded, result.Detail);
        output.ShouldContain("module: root\n");
        output.ShouldContain("raw: root");
        output.ShouldNotContain("geheim");
    }

    [SshHostsTheory]
    [InlineData("german", "wrong", "Incorrect sudo password")]
    [InlineData("german", null, "sudo: Ein Passwort ist notwendig")]
    [InlineData("rs", "wrong", "Incorrect sudo password")]
    [InlineData("rs", null, "authentication is required")]
    public async Task Playbook_WrongOrMissingPassword_FailsWithCause(string host, string? password, string cause)
    {
        await WriteSudoersAsync(host, AlwaysPromptSudoers);

        var (result, _) = await RunStepAsync(host, ["site.yml"], password, configureStep: AddPlaybook);

        result.Outcome.ShouldBe(StepOutcome.Failed, result.Detail);
        result.Detail.ShouldNotBeNull().ShouldContain(cause);
    }

    [SshHostsFact]
    public async Task Become_LegacyWildcardRule_StillAllowsCommand()
    {
        var file = CreateInputFile();
        await WriteSudoersAsync("german", "deploy ALL=(root) NOPASSWD: /usr/bin/cat /tmp/cavra.??????????/list/list.txt");

        (await RunStepAsync("german", ["cat", file.Input.Path], null, configureStep: step => AddFile(step, file))).Output.ShouldBe("a,b\n");
    }

    [Theory]
    [InlineData("*.log")]
    [InlineData("two words")]
    [InlineData("")]
    public void FormatRule_ArgumentUnsupportedBySudoRs_ReturnsNull(string argument) =>
        SudoRuleFormatter.FormatRule(BecomeMethod.Sudo, "deploy", "root", "/usr/bin/ls", ["-l", argument], isSudoRs: true).ShouldBeNull();

    [SshHostsTheory]
    [MemberData(nameof(Variants))]
    public async Task TypedSudo_ThatRemembersNoPassword_KeepsItsInputArgumentsAndExitCode(string host)
    {
        const string Script = "printf 'a\\nb\\n' | while read -r line; do sudo echo \"$line it's\"; done; echo input | sudo cat; "
            + "sudo sh -c 'id -un; exit 3' || echo $?";
        await WriteSudoersAsync(host, AlwaysPromptSudoers);
        ImmutableArray<PlannedHost> hosts = [HostStepFactory.CreatePlannedHost(hostFixture.Hosts[host]) with { SudoCredential = "cred-sudo" }];

        var (end, output) = await RunStepAsync(
            host, [Script], Password, isScript: true,
            configureStep: step => step with { Hosts = hosts, Planned = step.Planned! with { Hosts = hosts, Become = null } });

        output.ShouldBe("a it's\nb it's\ninput\nroot\n3\n", end.Detail);
    }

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
        var folder = Directory.CreateDirectory(sandbox.CreateWorkFolder() + "-playbooks").FullName;
        File.WriteAllText(Path.Combine(folder, "site.yml"), """
            - hosts: all
              gather_facts: false
              vars: {ansible_python_interpreter: /usr/bin/python3}
              tasks:
                - shell: 'echo "module: $(id -un)"'
                - raw: 'echo "raw: $(id -un)"'
            """);
        return HostStepFactory.ConvertToPlaybook(step, folder);
    }

    private StepInputFile CreateInputFile()
    {
        var path = sandbox.CreateWorkFolder() + ".txt";
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        File.WriteAllText(path, "a,b\n");
        return new StepInputFile(new InputFile("list", "list.txt", 4, Convert.ToHexStringLower(SHA256.HashData("a,b\n"u8))), path);
    }

    private Task WriteSudoersAsync(string host, string sudoers)
    {
        Assert.SkipWhen(host == "rs" && !File.Exists(SudoVariantHostsFixture.SudoRsPath), "sudo-rs is not installed. Set CAVRA_TEST_SUDO_RS to its sudo program.");
        Assert.SkipWhen(host == "german" && !File.Exists("/usr/share/locale/de/LC_MESSAGES/sudoers.mo"), "sudo has no German translation here.");
        return File.WriteAllTextAsync(Path.Combine(hostFixture.Hosts[host].Root, "etc/sudoers"), sudoers + "\n");
    }

    private async Task<(StepExecutionResult End, string Output)> RunStepAsync(
        string host, ImmutableArray<string> argv, string? password, bool isScript = false, string account = "root",
        Func<StepExecution, StepExecution>? configureStep = null)
    {
        var planned = HostStepFactory.CreatePlannedHost(hostFixture.Hosts[host]) with { BecomeCredential = password is null ? null : "cred-sudo" };
        var step = HostStepFactory.CreateSshStep(
            [planned], argv, sandbox.CreateWorkFolder(), await File.ReadAllBytesAsync(hostFixture.Hosts.KeyFile));
        step = step with
        {
            Command = new StepCommand { Argv = argv, Shell = isScript },
            Planned = step.Planned! with { Become = account },
            Credentials = [.. step.Credentials, new CredentialFile("cred-sudo", Encoding.UTF8.GetBytes(password ?? "unused"))],
        };
        var observer = new RecordingStepObserver();
        var result = await sandbox.CreateExecutor().RunStepAsync(configureStep?.Invoke(step) ?? step, observer, CancellationToken.None)
            .WaitAsync(HostStepFactory.StepTimeout);
        return (result, observer.GetText("stdout"));
    }

    /// <summary>Provides two hosts with a German locale. One of them uses sudo-rs as its sudo.</summary>
    public sealed class SudoVariantHostsFixture : IAsyncLifetime
    {
        internal static readonly string SudoRsPath = Environment.GetEnvironmentVariable("CAVRA_TEST_SUDO_RS") ?? "/usr/lib/cargo/bin/sudo";
        private SshHostFixture? _hosts;

        internal SshHostFixture Hosts => _hosts!;

        public async ValueTask InitializeAsync()
        {
            if (new SshHostsFactAttribute().Skip is not null)
                return;
            _hosts = await SshHostFixture.StartAsync(
                [.. new[] { "german", "rs" }.Select(name => new SshHostOptions(name) { Sudoers = MixedSudoers, Password = Password })]);
            foreach (var host in _hosts.All)
                await File.WriteAllTextAsync(Path.Combine(host.Root, "home/deploy/.bashrc"), "export LANG=C.UTF-8 LANGUAGE=de\n");
            if (!File.Exists(SudoRsPath))
                return;
            // Replace sudo on this host only, by pointing its mount at a private copy of sudo-rs.
            var (program, fstabPath) = (Hosts["rs"].Root + ".sudo-rs", Path.Combine(Hosts["rs"].Root, "etc/fstab"));
            File.Copy(SudoRsPath, program);
            File.SetUnixFileMode(program, UnixFileMode.SetUser | UnixFileMode.UserRead | UnixFileMode.UserExecute | UnixFileMode.OtherExecute);
            var lines = await File.ReadAllLinesAsync(fstabPath);
            await File.WriteAllLinesAsync(fstabPath,
                lines.Select(l => l.Split(' ') is [_, var mountPoint, ..] && mountPoint.EndsWith("/sudo", StringComparison.Ordinal)
                ? program + l[l.IndexOf(' ', StringComparison.Ordinal)..]
                : l));
            await Hosts.KillHostAsync("rs");
            await Hosts.RestartHostAsync("rs");
            (await Hosts.RunCommandAsync("rs", "sudo -V 2>&1")).Output.ShouldStartWith("sudo-rs");
        }

        public async ValueTask DisposeAsync()
        {
            if (_hosts is not null)
                await _hosts.DisposeAsync();
        }
    }
}
