using Cavra.Actors.Sessions;
using Cavra.Actors.Testing.Ssh;
using Cavra.Actors.WorkerAgent.Execution;
using Cavra.Actors.WorkerAgent.Hosts.Connections;
using Cavra.Actors.WorkerAgent.Tests.Sandbox;

namespace Cavra.Actors.WorkerAgent.Tests.Execution;

/// <summary>Tests jump hosts and target hosts that limit concurrent logins, as sshd does by default.</summary>
[Trait("Tier", "Slow")]
public sealed class JumpHostTests(SandboxFixture sandbox, JumpHostTests.JumpHostsFixture hostFixture)
    : IClassFixture<SandboxFixture>, IClassFixture<JumpHostTests.JumpHostsFixture>
{
    private const int HostCount = 12;

    [SshHostsFact]
    public async Task JumpHost_ManyTargetHosts_ShareOneLogin()
    {
        var initialLogins = hostFixture.CountLogins("busy");
        var executor = sandbox.CreateExecutor();
        var workFolder = sandbox.CreateWorkFolder();
        var hosts = CreateAliases(hostFixture.InnerHost with { Jump = hostFixture.BusyHost });

        var first = await RunStepAsync(executor, hosts, workFolder);
        var second = await RunStepAsync(executor, hosts[..2], workFolder);

        first.Outcome.ShouldBe(StepOutcome.Succeeded, first.Detail);
        second.Outcome.ShouldBe(StepOutcome.Succeeded, second.Detail);
        (hostFixture.CountLogins("busy") - initialLogins).ShouldBe(1);
        await executor.ReleaseSessionResourcesAsync(workFolder);
    }

    [SshHostsFact]
    public async Task SharedLogin_ThroughJumpHost_KeepsJumpLoginOnlyWhileNeeded()
    {
        var executor = sandbox.CreateExecutor();
        await using var pool = new SharedLoginPool(new TriggeredTimeProvider());
        var host = hostFixture.InnerHost with { Jump = hostFixture.BusyHost };
        var initialPorts = SshConnectionProbe.ListClientPorts(hostFixture.BusyHost.Address);

        var first = await SharedLoginStepRunner.RunAsync(executor, sandbox.CreateWorkFolder(), host, hostFixture.Key, pool.CreateGrant(1));
        var second = await SharedLoginStepRunner.RunAsync(executor, sandbox.CreateWorkFolder(), host, hostFixture.Key, pool.CreateGrant(2));

        second.Port.ShouldBe(first.Port);
        var jumpPort = SshConnectionProbe.ListClientPorts(hostFixture.BusyHost.Address).Except(initialPorts).ShouldHaveSingleItem();
        await pool.ApplyConfirmationsAsync(pool.CreateReports(), []);
        await SshConnectionProbe.WaitUntilClosedAsync(hostFixture.BusyHost.Address, jumpPort);
    }

    [SshHostsFact]
    public async Task JumpHost_Chained_ResolvesNamesOnPreviousHop()
    {
        // These names resolve on the jump host, but not on the worker.
        var targetHost = hostFixture.InnerHost with { Address = "inner", Jump = hostFixture.BusyHost with { Name = "second", Address = "busy", Jump = hostFixture.BusyHost } };

        var result = await RunStepAsync(sandbox.CreateExecutor(), [targetHost], sandbox.CreateWorkFolder());

        result.Outcome.ShouldBe(StepOutcome.Succeeded, result.Detail);
    }

    [SshHostsFact]
    public async Task Login_DroppedByMaxStartups_IsRetried()
    {
        var result = await RunStepAsync(sandbox.CreateExecutor(), CreateAliases(hostFixture.BusyHost), sandbox.CreateWorkFolder());

        result.Outcome.ShouldBe(StepOutcome.Succeeded, result.Detail);
    }

    [SshHostsFact]
    public async Task JumpHost_DifferentLoginKey_DoesNotReuseConnection()
    {
        var executor = sandbox.CreateExecutor();
        var workFolder = sandbox.CreateWorkFolder();
        ImmutableArray<PlannedHost> hosts = [hostFixture.InnerHost with { Jump = hostFixture.BusyHost with { KeyCredential = "cred-jump" } }];
        (await RunStepAsync(executor, hosts, workFolder, hostFixture.Key)).Outcome.ShouldBe(StepOutcome.Succeeded);

        var result = await RunStepAsync(executor, hosts, workFolder, "no key at all\n"u8.ToArray());

        (result.Outcome, result.Reason).ShouldBe((StepOutcome.NotRun, StepReason.Unreachable), result.Detail);
        result.Detail.ShouldNotBeNull().ShouldContain("its jump host busy: deploy@");
        result.Detail.ShouldContain("Permission denied");
        await executor.ReleaseSessionResourcesAsync(workFolder);
    }

    [SshHostsFact]
    public async Task JumpHost_HostKeyChanged_ErrorNamesJumpHost()
    {
        var jumpHost = hostFixture.BusyHost with { HostKeys = hostFixture.InnerHost.HostKeys };

        var result = await RunStepAsync(sandbox.CreateExecutor(), [hostFixture.InnerHost with { Jump = jumpHost }], sandbox.CreateWorkFolder());

        result.Reason.ShouldBe(StepReason.HostKeyChanged, result.Detail);
        result.Detail.ShouldNotBeNull().ShouldContain("busy presented an unexpected host key");
    }

    [SshHostsFact]
    public async Task JumpHost_TargetUnreachable_ReportsJumpHostError()
    {
        var result = await RunStepAsync(
            sandbox.CreateExecutor(), [hostFixture.InnerHost with { Port = 1, Jump = hostFixture.BusyHost }], sandbox.CreateWorkFolder());

        (result.Outcome, result.Reason).ShouldBe((StepOutcome.NotRun, StepReason.Unreachable), result.Detail);
        result.Detail.ShouldNotBeNull().ShouldContain("Connection refused");
    }

    [SshHostsFact]
    public async Task Login_UserWithoutShell_ReportsServerMessage()
    {
        var result = await RunStepAsync(
            sandbox.CreateExecutor(), [HostStepFactory.CreatePlannedHost(hostFixture.Hosts["closed"])], sandbox.CreateWorkFolder());

        (result.Outcome, result.Reason).ShouldBe((StepOutcome.NotRun, StepReason.Unreachable), result.Detail);
        result.Detail.ShouldNotBeNull().ShouldContain("This account is currently not available.");
    }

    private static ImmutableArray<PlannedHost> CreateAliases(PlannedHost host) =>
        [.. Enumerable.Range(1, HostCount).Select(number => host with { Name = $"{host.Name}-{number}" })];

    private async Task<StepExecutionResult> RunStepAsync(
        SandboxStepExecutor executor, ImmutableArray<PlannedHost> hosts, string workFolder, byte[]? jumpKey = null)
    {
        var step = HostStepFactory.CreateSshStep(hosts, ["true"], workFolder, hostFixture.Key);
        step = step with
        {
            Planned = step.Planned! with { Rollout = new Rollout(hosts.Length, hosts.Length, 0) },
            Credentials = [.. step.Credentials, new("cred-jump", jumpKey ?? hostFixture.Key)],
        };
        return await executor.RunStepAsync(step, new RecordingStepObserver(), CancellationToken.None).WaitAsync(HostStepFactory.StepTimeout);
    }

    /// <summary>Provides a host that limits concurrent logins, a target host, and a host whose user has no shell.</summary>
    public sealed class JumpHostsFixture : IAsyncLifetime
    {
        private SshHostFixture? _hosts;

        internal SshHostFixture Hosts => _hosts!;

        internal PlannedHost BusyHost => HostStepFactory.CreatePlannedHost(Hosts["busy"]);

        internal PlannedHost InnerHost => HostStepFactory.CreatePlannedHost(Hosts["inner"]);

        internal byte[] Key => File.ReadAllBytes(Hosts.KeyFile);

        internal int CountLogins(string hostName) =>
            File.ReadLines(Hosts[hostName].Root + "/var/log/auth.log").Count(line => line.Contains("Accepted publickey", StringComparison.Ordinal));

        public async ValueTask InitializeAsync()
        {
            if (new SshHostsFactAttribute().Skip is not null)
                return;
            var closed = new SshHostOptions("closed") { Shell = "/usr/sbin/nologin" };
            _hosts = await SshHostFixture.StartAsync(new SshHostOptions("busy"), new SshHostOptions("inner"), closed);
            // Prepend the settings, because sshd uses the first value. sshd then drops new connections while three logins are in progress.
            var configPath = Hosts["busy"].Root + "/etc/ssh/sshd_config";
            await File.WriteAllTextAsync(configPath, "MaxStartups 3:100:3\nMaxSessions 1\n" + await File.ReadAllTextAsync(configPath));
            await File.WriteAllTextAsync(Hosts["busy"].Root + "/etc/nsswitch.conf", "hosts: files\n");
            await Hosts.KillHostAsync("busy");
            await Hosts.RestartHostAsync("busy");
        }

        public async ValueTask DisposeAsync()
        {
            if (_hosts is not null)
                await _hosts.DisposeAsync();
        }
    }
}
