using System.Diagnostics;
using System.Security.Cryptography;
using Cavra.Actors.Credentials;
using Cavra.Actors.Credentials.Ssh;
using Cavra.Actors.Hosts;
using Cavra.Actors.Identity;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Runbooks.StepConnectors.Ssh;
using Cavra.Actors.Sessions;
using Cavra.Actors.Testing.Ssh;
using Cavra.Actors.WorkerAgent.Credentials;
using Cavra.Actors.WorkerAgent.Execution;
using Cavra.Actors.WorkerAgent.Execution.Keeping;
using Cavra.Actors.WorkerAgent.Sandbox;
using Cavra.Actors.WorkerAgent.Tests.Channel;
using Cavra.Actors.WorkerAgent.Tests.Sandbox;

namespace Cavra.Actors.WorkerAgent.Tests.Execution;

/// <summary>
/// Tests steps that log in with an SSH certificate, on hosts with a real sshd. The production signing code issues the certificates.
/// </summary>
[Trait("Tier", "Slow")]
public sealed class CertificateStepTests(SandboxFixture sandbox, CertificateStepTests.Machines machines)
    : IClassFixture<SandboxFixture>, IClassFixture<CertificateStepTests.Machines>
{
    private const string Secret = "it's \"a\" $HOME\n`id` \\ end\n";

    [SshHostsFact]
    public async Task ApprovedCommand_Runs_WithSecretsAndFilesAsData()
    {
        var file = Path.Combine(sandbox.NewWorkFolder(), "given");
        await File.WriteAllBytesAsync(file, [0, 1, 2, .. "'.\n"u8]);
        var given = new InputFile("dump", "a b.bin", 6, Convert.ToHexStringLower(SHA256.HashData(await File.ReadAllBytesAsync(file))));

        var (end, output) = await Run("open", [$"printf %s \"$SECRET\"; od -An -tx1 {given.Path}; exit 3"], step => step with
        {
            Planned = step.Planned! with { Credentials = [new CredentialUse("cred-secret", "SECRET", 60)], Files = [given] },
            SecretEnvironment = [new SecretVariable("SECRET", Encoding.UTF8.GetBytes(Secret))],
            Files = [new StepInputFile(given, file)],
        });

        (end.Outcome, end.ExitCode).ShouldBe((StepOutcome.Failed, 3), end.Detail);
        output.ShouldBe(Secret + " 00 01 02 27 2e 0a\n");
    }

    [SshHostsFact]
    public async Task ReadOnlyStep_IsRestricted_AndTheCertificateAllowsIt()
    {
        Assert.SkipUnless(File.Exists("/usr/bin/sqlite3"), "sqlite3 is not installed");

        var (end, output) = await Run("open", ["sqlite3 missing.db 'select * from sqlite_master' 2>&1"],
            step => step with { Planned = step.Planned! with { EnforceReadOnly = true } });

        end.Outcome.ShouldBe(StepOutcome.Failed, end.Detail);
        output.ShouldContain("unable to open database");
    }

    [SshHostsFact]
    public async Task FilesThatTheStepKeeps_AreFetched_ByCertificatesOfTheirOwn()
    {
        var orchestrator = new StandIn();
        var place = Path.Combine(sandbox.NewWorkFolder() + "-kept", "files");

        var (end, _) = await Run("open", ["seq 3 >kept-1.txt; echo b >kept-2.txt; echo c >other"], step => step with
        {
            Planned = step.Planned! with { Keep = ["kept-*.txt"] },
            Uploader = new ArtifactUploader(new InMemoryServer(orchestrator), new SessionId(1), ["kept-*.txt"], place, TimeProvider.System),
        });

        end.Outcome.ShouldBe(StepOutcome.Succeeded, end.Detail);
        orchestrator.Kept.Values.Select(file => Encoding.UTF8.GetString(file.ToArray())).Order(StringComparer.Ordinal).ShouldBe(["1\n2\n3\n", "b\n"]);
    }

    [SshHostsTheory]
    [InlineData("open", false)]
    [InlineData("open", true)]
    [InlineData("password", false)]
    [InlineData("password", true)]
    public async Task Root_IsReachedAsWithAStoredKey(string host, bool isScript)
    {
        var (end, output) = await Run(host, isScript ? ["id -un; echo \"$SECRET\""] : ["printenv", "USER", "SECRET"], step => step with
        {
            Planned = step.Planned! with { Become = "root", Credentials = [new CredentialUse("cred-secret", "SECRET", 60)] },
            SecretEnvironment = [new SecretVariable("SECRET", "s'1"u8.ToArray())],
            Credentials = [.. step.Credentials, new CredentialFile("cred-sudo", Encoding.UTF8.GetBytes(Machines.Password + "\n"))],
        }, isScript);

        (end.Outcome, output).ShouldBe((StepOutcome.Succeeded, "root\ns'1\n"), end.Detail + end.StderrTail);
    }

    [SshHostsFact]
    public async Task StoppedStep_LeavesNothingRunning()
    {
        using var stop = new CancellationTokenSource();
        var (end, _) = await Run("open", ["trap '' TERM; echo begun; sleep 6231 & sleep 6231"], atFirstOutput: stop.CancelAsync, stop: stop.Token);

        (end.Outcome, end.Reason).ShouldBe((StepOutcome.Failed, StepReason.Cancelled), end.Detail);
        (await machines.Hosts.Run("open", "cat /proc/[0-9]*/cmdline | tr '\\0' '\\n' | grep -c '^623[1]$'")).Output.ShouldBe("0\n");
    }

    [SshHostsFact]
    public async Task CertificateThatExpired_OrOfAnotherSource_OrForAnotherHost_IsRefused_AndPeopleReadWhy()
    {
        foreach (var change in new Func<SshCertificate, SshCertificate>[]
        {
            c => c with { ValidUntil = c.ValidFrom.AddMinutes(1) },
            c => c with { SourceAddresses = "192.0.2.0/24" },
            c => c with { Principals = ["deploy", "deploy@other"] },
        })
        {
            var (end, _) = await Run("strict", ["echo ran"], change: change);

            (end.Outcome, end.Reason).ShouldBe((StepOutcome.NotRun, StepReason.Unreachable), end.Detail);
            end.Detail.ShouldNotBeNull().ShouldContain("Permission denied");
            end.Detail.ShouldContain("The host did not accept the certificate");
        }

        (await Run("strict", ["echo ran"])).Output.ShouldBe("ran\n");
    }

    [SshHostsFact]
    public async Task ScriptThatNobodyApproved_IsRefusedByTheHost()
    {
        var (end, output) = await Run("open", ["touch /tmp/ran"], change: c => c with { ForcedCommand = CertificateScriptBuilder.BuildForcedCommand("true") });

        (end.Outcome, end.Reason, output).ShouldBe((StepOutcome.NotRun, StepReason.DigestMismatch, ""), end.Detail);
        end.Detail.ShouldNotBeNull().ShouldEndWith("open: rejected the script because the certificate allows only the approved script. Nothing was run on the host");
        (await machines.Hosts.Run("open", "ls /tmp/ran")).ExitCode.ShouldNotBe(0);
    }

    [SshHostsFact]
    public async Task WhileTheCaIsChanged_HostsThatKnowEitherOne_AreReached()
    {
        using var other = SshCertificateAuthority.Create();
        (await Run("open", ["echo ran"], signing: [other, machines.Authority])).Output.ShouldBe("ran\n");
        (await Run("open", ["echo ran"], signing: [machines.Authority, other])).Output.ShouldBe("ran\n");
        (await Run("open", ["echo ran"], signing: [other])).End.Reason.ShouldBe(StepReason.Unreachable);
    }

    [SshHostsFact]
    public async Task JumpHost_TakesACertificateThatOnlyForwards()
    {
        var inner = machines.Planned("strict") with { Jump = machines.Planned("open") };
        (await Run("strict", ["hostname"], step => OnHost(step, inner))).Output.ShouldBe("strict\n");
    }

    /// <summary>
    /// An attacker who steals the key and certificate can run only the approved script, and only for a few minutes. Reusing the connection
    /// allows nothing else.
    /// </summary>
    [SshHostsFact]
    public async Task KeptConnection_RunsTheApprovedScriptAlone()
    {
        var folder = Directory.CreateTempSubdirectory("cavra-").FullName;
        using var pair = SshKeyPair.Create();
        var key = Path.Combine(folder, "key");
        await File.WriteAllBytesAsync(key, pair.PrivateKeyFile.ToArray());
        File.SetUnixFileMode(key, UnixFileMode.UserRead);
        var certificate = Machines.Certificate("open", CertificateScriptBuilder.BuildForcedCommand("echo approved"));
        await File.WriteAllTextAsync(key + "-cert.pub", machines.Authority.SignCertificate(certificate, pair.PublicKey));
        string[] options =
        [
            "-i", key, "-o", "IdentitiesOnly=yes", "-o", "ControlMaster=auto", "-o", $"ControlPath={folder}/c", "-o", "ControlPersist=10",
        ];

        (await machines.Ask("open", options, "whatever", "13\necho approved")).ShouldBe((0, "approved\n"));
        (await machines.Ask("open", options, "id", "2\nid")).ShouldBe((126, ""));
        (await machines.Ask("open", options, "/bin/sh", "echo approved\nid\n")).ShouldBe((126, ""));
        (await machines.Ask("open", [.. options, "-s"], "sftp", "")).ShouldBe((126, ""));
        (await machines.Ask("open", [.. options, "-O", "exit"], "", "")).Code.ShouldBe(0);
        Directory.Delete(folder, recursive: true);
    }

    private static StepExecution OnHost(StepExecution step, PlannedHost host) =>
        step with { Hosts = [host], Planned = step.Planned! with { Hosts = [host] } };

    /// <summary>
    /// During a rolling upgrade, an API server of the previous release issues certificates that allow only its own version of the script.
    /// </summary>
    [SshHostsFact]
    public async Task CertificateForTheEarlierScriptOnly_StillRunsTheCommandAsRoot()
    {
        var (end, output) = await Run(
            "open", ["id", "-un"], step => step with { Planned = step.Planned! with { Become = "root" } }, isScript: false,
            change: certificate => certificate with
            {
                ForcedCommand = certificate.ForcedCommand!.Remove(certificate.ForcedCommand.IndexOf("case \" ", StringComparison.Ordinal) + 7, 65),
            });

        output.ShouldBe("root\n", end.Detail);
    }

    private async Task<(StepExecutionResult End, string Output)> Run(
        string host, ImmutableArray<string> argv, Func<StepExecution, StepExecution>? with = null, bool isScript = true,
        Func<SshCertificate, SshCertificate>? change = null, IReadOnlyList<SshCertificateAuthority>? signing = null,
        Func<Task>? atFirstOutput = null,
        CancellationToken stop = default)
    {
        var step = HostStep.Of([machines.Planned(host)], argv, sandbox.NewWorkFolder(), []);
        step = step with { Command = new StepCommand { Argv = argv, Shell = isScript } };
        var run = new CredentialRun { SessionId = new(1), AssignmentId = new("asg"), StepNumber = 1, Attempt = 1 };
        StepExecution? planned = null;
        using var certificates = new LoginCertificateProvider(run, (request, _) =>
        {
            var target = planned!.Hosts[0];
            var login = target.ConnectionChain.Single(h => h.Name == request.Login);
            var call = request.Call == CertifiedCall.Files ? ArtifactFetchCallBuilder.CreateCall(planned.Planned!, target, request.Nonce)
                : new ConnectorCall(planned.Planned!, planned.Command, target, request.Nonce) { Become = planned.Planned!.Become };
            var certificate = Machines.Certificate(
                login.Name, SshConnector.GetForcedCommand(call, login)) with
            { AllowsPortForwarding = login != target };
            certificate = change?.Invoke(certificate) ?? certificate;
            return Task.FromResult(
                (signing ?? [machines.Authority]).Select(a => a.SignCertificate(certificate, request.PublicKey)).ToImmutableArray());
        }, TimeProvider.System);
        step = step with { Certificates = certificates, Credentials = [certificates.PrivateKeyFile] };
        planned = with?.Invoke(step) ?? step;
        var output = new RecordingObserver
        {
            OnOutput = (chunk, _) => new(chunk.Type == "stdout" && atFirstOutput is not null ? atFirstOutput() : Task.CompletedTask),
        };
        var end = await sandbox.Executor().RunStepAsync(planned, output, stop).WaitAsync(HostStep.Limit, CancellationToken.None);
        return (end, output.Text("stdout"));
    }

    /// <summary>SSH hosts that trust one SSH CA. The steps in these tests have no stored key.</summary>
    public sealed class Machines : IAsyncLifetime
    {
        internal const string Password = "it's \"geheim\" $HOME";
        private SshHosts? _hosts;

        internal SshHosts Hosts => _hosts!;

        internal SshCertificateAuthority Authority { get; } = SshCertificateAuthority.Create();

        internal PlannedHost Planned(string name) => HostStep.Planned(Hosts[name]) with
        {
            KeyCredential = "",
            Certificate = true,
            BecomeCredential = name == "password" ? "cred-sudo" : null,
        };

        internal static SshCertificate Certificate(string host, string command) => new()
        {
            Serial = 7,
            KeyId = "cavra run=1",
            Principals = ["deploy", "deploy@" + host],
            ValidFrom = DateTimeOffset.UtcNow.AddMinutes(-5),
            ValidUntil = DateTimeOffset.UtcNow.AddMinutes(5),
            ForcedCommand = command,
        };

        /// <summary>Installs the CA keys on a host as <c>cavra host ca</c> instructs. sshd rereads the file at each login.</summary>
        internal Task Trust(string host, params string[] keys) =>
            File.WriteAllLinesAsync(Path.Combine(Hosts[host].Root, "etc/ssh/cavra_ca.pub"), keys);

        /// <summary>Runs the OpenSSH client directly, bypassing the worker.</summary>
        internal async Task<(int Code, string Output)> Ask(string host, IEnumerable<string> options, string command, string input)
        {
            string[] asked = command.Length > 0 ? [command] : [];
            var start = new ProcessStartInfo("ssh", ["-F", Hosts.SshConfiguration, .. options, host, .. asked])
            {
                RedirectStandardInput = true,
                RedirectStandardOutput = true,
                RedirectStandardError = true,
                UseShellExecute = false,
            };
            using var ssh = Process.Start(start)!;
            using var limit = new CancellationTokenSource(HostStep.Limit);
            await ssh.StandardInput.WriteAsync(input);
            ssh.StandardInput.Close();
            var output = await ssh.StandardOutput.ReadToEndAsync(limit.Token);
            await ssh.WaitForExitAsync(limit.Token);
            return (ssh.ExitCode, output);
        }

        public async ValueTask InitializeAsync()
        {
            if (new SshHostsFactAttribute().Skip is not null)
                return;
            const string Trusts = "TrustedUserCAKeys /etc/ssh/cavra_ca.pub";
            _hosts = await SshHosts.Start(
                new SshHostSetup("open") { Sshd = Trusts, Sudoers = "deploy ALL=(ALL) NOPASSWD: ALL" },
                new SshHostSetup("strict") { Sshd = Trusts + "\nAuthorizedPrincipalsFile /etc/ssh/cavra_principals/%u" },
                new SshHostSetup("password") { Sshd = Trusts, Sudoers = "Defaults lecture=never\ndeploy ALL=(ALL) ALL", Password = Password });
            foreach (var host in _hosts.All)
                await Trust(host.Name, Authority.PublicKey);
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
