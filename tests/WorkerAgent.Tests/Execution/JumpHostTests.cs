using Cavra.Actors.Sessions;
using Cavra.Actors.Testing.Ssh;
using Cavra.Actors.WorkerAgent.Execution;
using Cavra.Actors.WorkerAgent.Tests.Sandbox;

namespace Cavra.Actors.WorkerAgent.Tests.Execution;

/// <summary>Tests jump hosts and target hosts that limit concurrent logins, as sshd does by default.</summary>
[Trait("Tier", "Slow")]
public sealed class JumpHostTests(SandboxFixture sandbox, JumpHostTests.Machines machines)
    : IClassFixture<SandboxFixture>, IClassFixture<JumpHostTests.Machines>
{
    private const int Many = 12;

    [SshHostsFact]
    public async Task ManyHosts_BehindOneJumpHost_ShareOneLogin()
    {
        var before = machines.Logins("busy");
        var executor = sandbox.Executor();
        var session = sandbox.NewWorkFolder();
        var hosts = Same(machines.Inner with { Jump = machines.Busy });

        var first = await Run(executor, hosts, session);
        var next = await Run(executor, hosts[..2], session);

        first.Outcome.ShouldBe(StepOutcome.Succeeded, first.Detail);
        next.Outcome.ShouldBe(StepOutcome.Succeeded, next.Detail);
        (machines.Logins("busy") - before).ShouldBe(1);
        await executor.ReleaseSessionResourcesAsync(session);
    }

    [SshHostsFact]
    public async Task JumpHostBehindAJumpHost_IsReachedByNameAndAddressThere()
    {
        // These names resolve on the jump host, but not on the worker.
        var far = machines.Inner with { Address = "inner", Jump = machines.Busy with { Name = "second", Address = "busy", Jump = machines.Busy } };

        var end = await Run(sandbox.Executor(), [far], sandbox.NewWorkFolder());

        end.Outcome.ShouldBe(StepOutcome.Succeeded, end.Detail);
    }

    [SshHostsFact]
    public async Task ManyLogins_AtOneServerWithoutRoom_AreTriedAgain()
    {
        var end = await Run(sandbox.Executor(), Same(machines.Busy), sandbox.NewWorkFolder());

        end.Outcome.ShouldBe(StepOutcome.Succeeded, end.Detail);
    }

    [SshHostsFact]
    public async Task AnotherKeyForTheJumpHost_DoesNotGetTheLoginOfTheFirst()
    {
        var executor = sandbox.Executor();
        var session = sandbox.NewWorkFolder();
        ImmutableArray<PlannedHost> hosts = [machines.Inner with { Jump = machines.Busy with { KeyCredential = "cred-jump" } }];
        (await Run(executor, hosts, session, machines.Key)).Outcome.ShouldBe(StepOutcome.Succeeded);

        var end = await Run(executor, hosts, session, "no key at all\n"u8.ToArray());

        (end.Outcome, end.Reason).ShouldBe((StepOutcome.NotRun, StepReason.Unreachable), end.Detail);
        end.Detail.ShouldNotBeNull().ShouldContain("its jump host busy: deploy@");
        end.Detail.ShouldContain("Permission denied");
        await executor.ReleaseSessionResourcesAsync(session);
    }

    [SshHostsFact]
    public async Task JumpHostWithAnotherKey_IsNamedAsTheOneThatChanged()
    {
        var other = machines.Busy with { HostKeys = machines.Inner.HostKeys };

        var end = await Run(sandbox.Executor(), [machines.Inner with { Jump = other }], sandbox.NewWorkFolder());

        end.Reason.ShouldBe(StepReason.HostKeyChanged, end.Detail);
        end.Detail.ShouldNotBeNull().ShouldContain("busy presented an unexpected host key");
    }

    [SshHostsFact]
    public async Task HostBehindAJumpHost_ThatIsNotThere_SaysWhatTheJumpHostSaw()
    {
        var end = await Run(sandbox.Executor(), [machines.Inner with { Port = 1, Jump = machines.Busy }], sandbox.NewWorkFolder());

        (end.Outcome, end.Reason).ShouldBe((StepOutcome.NotRun, StepReason.Unreachable), end.Detail);
        end.Detail.ShouldNotBeNull().ShouldContain("Connection refused");
    }

    [SshHostsFact]
    public async Task AccountWithoutAShell_IsReportedInTheServersWords()
    {
        var end = await Run(sandbox.Executor(), [HostStep.Planned(machines.Hosts["closed"])], sandbox.NewWorkFolder());

        (end.Outcome, end.Reason).ShouldBe((StepOutcome.NotRun, StepReason.Unreachable), end.Detail);
        end.Detail.ShouldNotBeNull().ShouldContain("This account is currently not available.");
    }

    private static ImmutableArray<PlannedHost> Same(PlannedHost host) =>
        [.. Enumerable.Range(1, Many).Select(number => host with { Name = $"{host.Name}-{number}" })];

    private async Task<StepExecutionResult> Run(
        SandboxStepExecutor executor, ImmutableArray<PlannedHost> hosts, string session, byte[]? jumpKey = null)
    {
        var step = HostStep.Of(hosts, ["true"], session, machines.Key);
        step = step with
        {
            Planned = step.Planned! with { Rollout = new Rollout(hosts.Length, hosts.Length, 0) },
            Credentials = [.. step.Credentials, new("cred-jump", jumpKey ?? machines.Key)],
        };
        return await executor.RunStepAsync(step, new RecordingObserver(), CancellationToken.None).WaitAsync(HostStep.Limit);
    }

    /// <summary>Provides a host that limits concurrent logins, a target host, and a host whose user has no shell.</summary>
    public sealed class Machines : IAsyncLifetime
    {
        private SshHosts? _hosts;

        internal SshHosts Hosts => _hosts!;

        internal PlannedHost Busy => HostStep.Planned(Hosts["busy"]);

        internal PlannedHost Inner => HostStep.Planned(Hosts["inner"]);

        internal byte[] Key => File.ReadAllBytes(Hosts.KeyFile);

        internal int Logins(string name) =>
            File.ReadLines(Hosts[name].Root + "/var/log/auth.log").Count(line => line.Contains("Accepted publickey", StringComparison.Ordinal));

        public async ValueTask InitializeAsync()
        {
            if (new SshHostsFactAttribute().Skip is not null)
                return;
            var closed = new SshHostSetup("closed") { Shell = "/usr/sbin/nologin" };
            _hosts = await SshHosts.Start(new SshHostSetup("busy"), new SshHostSetup("inner"), closed);
            // Prepend the settings, because sshd uses the first value. sshd then drops new connections while three logins are in progress.
            var settings = Hosts["busy"].Root + "/etc/ssh/sshd_config";
            await File.WriteAllTextAsync(settings, "MaxStartups 3:100:3\nMaxSessions 1\n" + await File.ReadAllTextAsync(settings));
            await File.WriteAllTextAsync(Hosts["busy"].Root + "/etc/nsswitch.conf", "hosts: files\n");
            await Hosts.Kill("busy");
            await Hosts.Restart("busy");
        }

        public async ValueTask DisposeAsync()
        {
            if (_hosts is not null)
                await _hosts.DisposeAsync();
        }
    }
}
