using System.Diagnostics;
using System.Security.Cryptography;
using Cavra.Actors.Credentials;
using Cavra.Actors.Credentials.Ssh;
using Cavra.Actors.Hosts;
using Cavra.Actors.Hosts.Calls;
using Cavra.Actors.Hosts.Scripts.Ssh;
using Cavra.Actors.Hosts.Terminals;
using Cavra.Actors.Identity;
using Cavra.Actors.Runbooks.StepConnectors.Ssh;
using Cavra.Actors.Sessions;
using Cavra.Actors.Testing.Facts;
using Cavra.Actors.Testing.Ssh;
using Cavra.Actors.WorkerAgent.Execution;
using Cavra.Actors.WorkerAgent.Execution.Keeping;
using Cavra.Actors.WorkerAgent.Hosts.Connections;
using Cavra.Actors.WorkerAgent.Sandbox;
using Cavra.Actors.WorkerAgent.Tests.Channel;
using Cavra.Actors.WorkerAgent.Tests.Sandbox;

namespace Cavra.Actors.WorkerAgent.Tests.Execution;

/// <summary>
/// Tests steps that log in with an SSH certificate, on hosts with a real sshd. The production signing code issues the certificates.
/// </summary>
[Trait("Tier", "Slow")]
public sealed partial class SshCertificateStepTests(SandboxFixture sandbox, SshCertificateStepTests.CertificateHostsFixture hostFixture)
    : IClassFixture<SandboxFixture>, IClassFixture<SshCertificateStepTests.CertificateHostsFixture>
{
    private const string Secret = "it's \"a\" $HOME\n`id` \\ end\n";

    [SshHostsFact]
    public async Task RunStep_ApprovedScript_ReceivesSecretsAndFilesUnchanged()
    {
        var file = Path.Combine(sandbox.CreateWorkFolder(), "given");
        await File.WriteAllBytesAsync(file, [0, 1, 2, .. "'.\n"u8]);
        var inputFile = new InputFile("dump", "a b.bin", 6, Convert.ToHexStringLower(SHA256.HashData(await File.ReadAllBytesAsync(file))));

        var (result, output) = await RunStepAsync("open", [$"printf %s \"$SECRET\"; od -An -tx1 {inputFile.Path}; exit 3"], step => step with
        {
            Planned = step.Planned! with { Credentials = [new CredentialUse("cred-secret", "SECRET", 60)], Files = [inputFile] },
            SecretEnvironment = [new SecretVariable("SECRET", Encoding.UTF8.GetBytes(Secret))],
            Files = [new StepInputFile(inputFile, file)],
        });

        (result.Outcome, result.ExitCode).ShouldBe((StepOutcome.Failed, 3), result.Detail);
        output.ShouldBe(Secret + " 00 01 02 27 2e 0a\n");
    }

    [SshHostsTheory]
    [InlineData("", null)]
    [InlineData("#!/usr/bin/env bash\n", "root")]
    public async Task RunStep_WithShellState_RestoresAndSavesItOutsideTheOutput(string shebang, string? become)
    {
        var key = RandomNumberGenerator.GetBytes(32);
        ShellVariable[] state = [new("API_TOKEN") { SealedValue = ShellStateCipher.Encrypt(key, "API_TOKEN", Secret) }, new("PWD") { Value = "/usr" }];
        var terminal = new PlannedTerminal { Saves = ["COPY", "PWD"], State = [new() { Hosts = ["open"], Variables = [.. state] }] };

        var (result, output) = await RunStepAsync("open", [shebang + "export COPY=\"$API_TOKEN\"; cd bin; printf done"],
            step => step with { Planned = step.Planned! with { Terminal = terminal, Become = become }, ShellStateKey = key });

        (result.Outcome, output).ShouldBe((StepOutcome.Succeeded, "done"), result.Detail + result.StderrTail);
        var changes = result.ShellChanges.ShouldHaveSingleItem().Variables;
        (changes[0].Exported, changes[1].Value).ShouldBe((true, "/usr/bin"));
        ShellStateCipher.Decrypt(key, "COPY", changes[0].SealedValue!).ShouldBe(Encoding.UTF8.GetBytes(Secret));
    }

    [SshHostsFact]
    public async Task RunStep_ReadOnlyEnforced_RunsWithRestrictions()
    {
        TestPrograms.RequireInUsr("sqlite3");

        var (result, output) = await RunStepAsync("open", ["sqlite3 missing.db 'select * from sqlite_master' 2>&1"],
            step => step with { Planned = step.Planned! with { EnforceReadOnly = true } });

        result.Outcome.ShouldBe(StepOutcome.Failed, result.Detail);
        output.ShouldContain("unable to open database");
    }

    [SshHostsFact]
    public async Task RunStep_WithArtifacts_FetchesThemWithSeparateCertificates()
    {
        var orchestrator = new OrchestratorStandIn();
        var stagingFolder = Path.Combine(sandbox.CreateWorkFolder() + "-kept", "files");

        var (result, _) = await RunStepAsync("open", ["seq 3 >kept-1.txt; echo b >kept-2.txt; echo c >other"], step => step with
        {
            Planned = step.Planned! with { Keep = ["kept-*.txt"] },
            Uploader = new ArtifactUploader(new InMemoryOrchestratorClient(orchestrator), new SessionId(1), ["kept-*.txt"], stagingFolder, TimeProvider.System),
        });

        result.Outcome.ShouldBe(StepOutcome.Succeeded, result.Detail);
        orchestrator.Artifacts.Values.Select(file => Encoding.UTF8.GetString(file.ToArray())).Order(StringComparer.Ordinal).ShouldBe(["1\n2\n3\n", "b\n"]);
    }

    [SshHostsTheory]
    [InlineData("open", false)]
    [InlineData("open", true)]
    [InlineData("password", false)]
    [InlineData("password", true)]
    public async Task RunStep_BecomeRoot_RunsAsRoot(string host, bool isScript)
    {
        var (result, output) = await RunStepAsync(host, isScript ? ["id -un; echo \"$SECRET\""] : ["printenv", "USER", "SECRET"], step => step with
        {
            Planned = step.Planned! with { Become = "root", Credentials = [new CredentialUse("cred-secret", "SECRET", 60)] },
            SecretEnvironment = [new SecretVariable("SECRET", "s'1"u8.ToArray())],
            Credentials = [.. step.Credentials, new CredentialFile("cred-sudo", Encoding.UTF8.GetBytes(CertificateHostsFixture.Password + "\n"))],
        }, isScript);

        (result.Outcome, output).ShouldBe((StepOutcome.Succeeded, "root\ns'1\n"), result.Detail + result.StderrTail);
    }

    [SshHostsFact]
    public async Task RunStep_Cancelled_LeavesNoProcesses()
    {
        using var cancellation = new CancellationTokenSource();
        var (result, _) = await RunStepAsync("open", ["trap '' TERM; echo begun; sleep 6231 & sleep 6231"], onFirstOutput: cancellation.CancelAsync, cancellationToken: cancellation.Token);

        (result.Outcome, result.Reason).ShouldBe((StepOutcome.Failed, StepReason.Cancelled), result.Detail);
        (await hostFixture.Hosts.RunCommandAsync("open", "cat /proc/[0-9]*/cmdline | tr '\\0' '\\n' | grep -c '^623[1]$'")).Output.ShouldBe("0\n");
    }

    [SshHostsFact]
    public async Task RunStep_InvalidCertificate_ReportsRejectedLogin()
    {
        foreach (var change in new Func<SshCertificate, SshCertificate>[]
        {
            c => c with { ValidUntil = c.ValidFrom.AddMinutes(1) },
            c => c with { SourceAddresses = "192.0.2.0/24" },
            c => c with { Principals = ["deploy", "deploy@other"] },
        })
        {
            var (result, _) = await RunStepAsync("strict", ["echo ran"], modifyCertificate: change);

            (result.Outcome, result.Reason).ShouldBe((StepOutcome.NotRun, StepReason.Unreachable), result.Detail);
            result.Detail.ShouldNotBeNull().ShouldContain("Permission denied");
            result.Detail.ShouldContain("The host did not accept the certificate");
        }

        (await RunStepAsync("strict", ["echo ran"])).Output.ShouldBe("ran\n");
    }

    [SshHostsFact]
    public async Task RunStep_ScriptDiffersFromCertificate_IsRejectedByHost()
    {
        var (result, output) = await RunStepAsync("open", ["touch /tmp/ran"], modifyCertificate: c => c with { ForcedCommand = CertificateScriptBuilder.BuildForcedCommand("true") });

        (result.Outcome, result.Reason, output).ShouldBe((StepOutcome.NotRun, StepReason.DigestMismatch, ""), result.Detail);
        result.Detail.ShouldMention("open: rejected ... certificate ... Nothing was run");
        (await hostFixture.Hosts.RunCommandAsync("open", "ls /tmp/ran")).ExitCode.ShouldNotBe(0);
    }

    [SshHostsFact]
    public async Task RunStep_CertificateAllowsAnyScript_RunsAnotherScriptWithItsSecrets()
    {
        var launcher = CertificateScriptBuilder.BuildForcedCommand("true", allowsAnyScript: true);

        var (result, output) = await RunStepAsync("password", ["id -un; printf %s \"$SECRET\""], step => step with
        {
            Planned = step.Planned! with { Become = "root", Credentials = [new CredentialUse("cred-secret", "SECRET", 60)] },
            SecretEnvironment = [new SecretVariable("SECRET", Encoding.UTF8.GetBytes(Secret))],
            Credentials = [.. step.Credentials, new CredentialFile("cred-sudo", Encoding.UTF8.GetBytes(CertificateHostsFixture.Password + "\n"))],
        }, modifyCertificate: certificate => certificate with { ForcedCommand = launcher });

        (result.Outcome, output).ShouldBe((StepOutcome.Succeeded, "root\n" + Secret), result.Detail + result.StderrTail);
    }

    [SshHostsFact]
    public async Task RunStep_DuringCaRotation_ReachesHostThatTrustsEitherCa()
    {
        using var otherAuthority = SshCertificateAuthority.Create();
        (await RunStepAsync("open", ["echo ran"], signers: [otherAuthority, hostFixture.Authority])).Output.ShouldBe("ran\n");
        (await RunStepAsync("open", ["echo ran"], signers: [hostFixture.Authority, otherAuthority])).Output.ShouldBe("ran\n");
        (await RunStepAsync("open", ["echo ran"], signers: [otherAuthority])).End.Reason.ShouldBe(StepReason.Unreachable);
    }

    [SshHostsFact]
    public async Task RunStep_ViaJumpHost_ConnectsWithForwardingCertificate()
    {
        var targetHost = hostFixture.CreatePlannedHost("strict") with { Jump = hostFixture.CreatePlannedHost("open") };
        (await RunStepAsync("strict", ["hostname"], step => WithHost(step, targetHost))).Output.ShouldBe("strict\n");
    }

    /// <summary>
    /// An attacker who steals the key and certificate can run only the approved script, and only for a few minutes. Reusing the connection
    /// allows nothing else.
    /// </summary>
    [SshHostsFact]
    public async Task ForcedCommand_ReusedConnection_AllowsOnlyApprovedScript()
    {
        var folder = Directory.CreateTempSubdirectory("cavra-").FullName;
        using var keyPair = SshKeyPair.Create();
        var keyFile = Path.Combine(folder, "key");
        await File.WriteAllBytesAsync(keyFile, keyPair.PrivateKeyFile.ToArray());
        File.SetUnixFileMode(keyFile, UnixFileMode.UserRead);
        var certificate = CertificateHostsFixture.CreateCertificate("open", CertificateScriptBuilder.BuildForcedCommand("echo approved"));
        await File.WriteAllTextAsync(keyFile + "-cert.pub", hostFixture.Authority.SignCertificate(certificate, keyPair.PublicKey));
        string[] options =
        [
            "-i", keyFile, "-o", "IdentitiesOnly=yes", "-o", "ControlMaster=auto", "-o", $"ControlPath={folder}/c", "-o", "ControlPersist=10",
        ];

        (await hostFixture.RunSshClientAsync("open", options, "whatever", "13\necho approved")).ShouldBe((0, "approved\n"));
        (await hostFixture.RunSshClientAsync("open", options, "id", "2\nid")).ShouldBe((126, ""));
        (await hostFixture.RunSshClientAsync("open", options, "/bin/sh", "echo approved\nid\n")).ShouldBe((126, ""));
        (await hostFixture.RunSshClientAsync("open", [.. options, "-s"], "sftp", "")).ShouldBe((126, ""));
        (await hostFixture.RunSshClientAsync("open", [.. options, "-O", "exit"], "", "")).Code.ShouldBe(0);
        Directory.Delete(folder, recursive: true);
    }

    private static StepExecution WithHost(StepExecution step, PlannedHost host) =>
        step with { Hosts = [host], Planned = step.Planned! with { Hosts = [host] } };

    private async Task<(StepExecutionResult End, string Output)> RunStepAsync(
        string host, ImmutableArray<string> argv, Func<StepExecution, StepExecution>? configureStep = null, bool isScript = true,
        Func<SshCertificate, SshCertificate>? modifyCertificate = null, IReadOnlyList<SshCertificateAuthority>? signers = null,
        Func<Task>? onFirstOutput = null,
        CancellationToken cancellationToken = default)
    {
        var step = HostStepFactory.CreateSshStep([hostFixture.CreatePlannedHost(host)], argv, sandbox.CreateWorkFolder(), []);
        step = step with { Command = new StepCommand { Argv = argv, Shell = isScript } };
        var attempt = new CredentialRun { SessionId = new(1), AssignmentId = new("asg"), StepNumber = 1, Attempt = 1 };
        StepExecution? planned = null;
        using var certificates = new LoginCertificateProvider(attempt, (request, _) =>
        {
            var target = planned!.Hosts[0];
            var login = target.ConnectionChain.Single(h => h.Name == request.Login);
            var call = request.Call == CertifiedCall.Files ? ArtifactFetchCallBuilder.CreateCall(planned.Planned!, target, request.Nonce)
                : StepShellState.AddState(
                    new ConnectorCall(planned.Planned!, planned.Command, target, request.Nonce) { Become = planned.Planned!.Become },
                    isRollback: false);
            var certificate = CertificateHostsFixture.CreateCertificate(
                login.Name, SshConnector.GetForcedCommand(call, login)) with
            { AllowsPortForwarding = login != target };
            certificate = modifyCertificate?.Invoke(certificate) ?? certificate;
            return Task.FromResult(
                (signers ?? [hostFixture.Authority]).Select(a => a.SignCertificate(certificate, request.PublicKey)).ToImmutableArray());
        }, TimeProvider.System);
        step = step with { Certificates = certificates, Credentials = [certificates.PrivateKeyFile] };
        planned = configureStep?.Invoke(step) ?? step;
        var observer = new RecordingStepObserver
        {
            OnOutput = (chunk, _) => new(chunk.Type == "stdout" && onFirstOutput is not null ? onFirstOutput() : Task.CompletedTask),
        };
        var result = await sandbox.CreateExecutor().RunStepAsync(planned, observer, cancellationToken)
            .WaitAsync(HostStepFactory.StepTimeout, CancellationToken.None);
        return (result, observer.GetText("stdout"));
    }

    /// <summary>SSH hosts that trust one SSH CA. The steps in these tests have no stored key.</summary>
    public sealed class CertificateHostsFixture : IAsyncLifetime
    {
        internal const string Password = "it's \"geheim\" $HOME";
        private SshHostFixture? _hosts;

        internal SshHostFixture Hosts => _hosts!;

        internal SshCertificateAuthority Authority { get; } = SshCertificateAuthority.Create();

        internal PlannedHost CreatePlannedHost(string name) => HostStepFactory.CreatePlannedHost(Hosts[name]) with
        {
            KeyCredential = "",
            Certificate = true,
            BecomeCredential = name == "password" ? "cred-sudo" : null,
        };

        internal static SshCertificate CreateCertificate(string host, string forcedCommand) => new()
        {
            Serial = 7,
            KeyId = "cavra run=1",
            Principals = ["deploy", "deploy@" + host],
            ValidFrom = DateTimeOffset.UtcNow.AddMinutes(-5),
            ValidUntil = DateTimeOffset.UtcNow.AddMinutes(5),
            ForcedCommand = forcedCommand,
        };

        /// <summary>Installs the CA keys on a host as <c>cavra host ca</c> instructs. sshd rereads the file at each login.</summary>
        internal Task InstallCaKeysAsync(string host, params string[] keys) =>
            File.WriteAllLinesAsync(Path.Combine(Hosts[host].Root, "etc/ssh/cavra_ca.pub"), keys);

        /// <summary>Runs the OpenSSH client directly, bypassing the worker.</summary>
        internal async Task<(int Code, string Output)> RunSshClientAsync(string host, IEnumerable<string> options, string command, string input)
        {
            string[] commandArguments = command.Length > 0 ? [command] : [];
            var startInfo = new ProcessStartInfo("ssh", ["-F", Hosts.SshConfigPath, .. options, host, .. commandArguments])
            {
                RedirectStandardInput = true,
                RedirectStandardOutput = true,
                RedirectStandardError = true,
                UseShellExecute = false,
            };
            using var ssh = Process.Start(startInfo)!;
            using var timeout = new CancellationTokenSource(HostStepFactory.StepTimeout);
            await ssh.StandardInput.WriteAsync(input);
            ssh.StandardInput.Close();
            var output = await ssh.StandardOutput.ReadToEndAsync(timeout.Token);
            await ssh.WaitForExitAsync(timeout.Token);
            return (ssh.ExitCode, output);
        }

        public async ValueTask InitializeAsync()
        {
            if (new SshHostsFactAttribute().Skip is not null)
                return;
            const string TrustCaConfig = "TrustedUserCAKeys /etc/ssh/cavra_ca.pub";
            _hosts = await SshHostFixture.StartAsync(
                new SshHostOptions("open") { ExtraSshdConfig = TrustCaConfig, Sudoers = "deploy ALL=(ALL) NOPASSWD: ALL" },
                new SshHostOptions("posix")
                {
                    ExtraSshdConfig = TrustCaConfig + "\nMatch all\nSetEnv PATH=/posix",
                    Sudoers = "deploy ALL=(ALL) NOPASSWD: ALL",
                    Shell = "/bin/dash",
                },
                new SshHostOptions("strict") { ExtraSshdConfig = TrustCaConfig + "\nAuthorizedPrincipalsFile /etc/ssh/cavra_principals/%u" },
                new SshHostOptions("password") { ExtraSshdConfig = TrustCaConfig, Sudoers = "Defaults lecture=never\ndeploy ALL=(ALL) ALL", Password = Password });
            foreach (var host in _hosts.All)
                await InstallCaKeysAsync(host.Name, Authority.PublicKey);
            var programs = Directory.CreateDirectory(Path.Combine(_hosts["posix"].Root, "posix"));
            foreach (var program in "sh dd sed sha256sum sleep sudo".Split())
                File.CreateSymbolicLink(Path.Combine(programs.FullName, program), "/usr/bin/" + program);
            var principals = Path.Combine(_hosts["strict"].Root, "etc/ssh/cavra_principals");
            Directory.CreateDirectory(principals);
            await File.WriteAllTextAsync(Path.Combine(principals, "deploy"), "deploy@strict\n");
        }

        public async ValueTask DisposeAsync()
        {
            Authority.Dispose();
            if (_hosts is not null)
                await _hosts.DisposeAsync();
        }
    }
}
