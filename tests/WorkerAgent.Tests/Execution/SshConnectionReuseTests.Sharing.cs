using Cavra.Actors.Hosts;
using Cavra.Actors.Sessions;
using Cavra.Actors.Testing;
using Cavra.Actors.Testing.Ssh;
using Cavra.Actors.WorkerAgent.Execution;
using Cavra.Actors.WorkerAgent.Hosts.Connections;

namespace Cavra.Actors.WorkerAgent.Tests.Execution;

/// <summary>Sessions with equal sharing tokens use one login, within the limits of docs/adr/0039.</summary>
public sealed partial class SshConnectionReuseTests
{
    private readonly Lazy<SandboxStepExecutor> _sharingExecutor = new(() => sandbox.CreateExecutor());

    private string Address => hostFixture.Planned.Address;

    [SshHostsFact]
    public async Task SharedLogin_ConfirmedByServer_IsReusedUntilLeaseExpires()
    {
        var clock = new ManualTimeProvider();
        await using var pool = new SharedLoginPool(clock);
        var first = await RunSharedAsync(pool.CreateGrant(1, time: clock));
        for (var second = 1; second < SharedLoginReport.MaxLifetime.TotalSeconds; second++)
        {
            clock.Advance(TimeSpan.FromSeconds(1));
            await pool.ApplyConfirmationsAsync(pool.CreateReports(), [.. pool.CreateReports().Select(report => report.LoginId)]);
        }

        var later = await RunSharedAsync(pool.CreateGrant(2, time: clock));
        (first.Reused, later.Port, later.Reused?.SessionId.Value).ShouldBe((null, first.Port, 1));
        later.Reused!.AgeMs.ShouldBeGreaterThan(0);

        // The second command's lease does not extend the login.
        clock.Advance(TimeSpan.FromSeconds(1));
        await SshConnectionProbe.WaitUntilClosedAsync(Address, first.Port);
    }

    [SshHostsFact]
    public async Task SharedLogin_ServerUnreachable_ClosesAfterConfirmationTimeout()
    {
        var clock = new ManualTimeProvider();
        await using var pool = new SharedLoginPool(clock);
        var (port, _) = await RunSharedAsync(pool.CreateGrant(1, time: clock));
        SshConnectionProbe.ListClientPorts(Address).ShouldContain(port);

        clock.Advance(SharedLoginPool.ConfirmationTimeout);

        await SshConnectionProbe.WaitUntilClosedAsync(Address, port);
    }

    [SshHostsFact]
    public async Task SharedLogin_OtherTokenOrKeyValue_LogsInAgainAndPoolStaysBounded()
    {
        await using var pool = new SharedLoginPool(new TriggeredTimeProvider(), maxIdleLogins: 1);
        var first = await RunSharedAsync(pool.CreateGrant(1));

        var otherToken = await RunSharedAsync(pool.CreateGrant(2, "other"));
        await SshConnectionProbe.WaitUntilClosedAsync(Address, first.Port);
        // A key in Vault can change while its token stays the same.
        var otherKey = await RunSharedAsync(pool.CreateGrant(3, "other"), key: [.. hostFixture.Key, (byte)'\n']);
        await SshConnectionProbe.WaitUntilClosedAsync(Address, otherToken.Port);

        (otherToken.Reused, otherKey.Reused).ShouldBe((null, null));
        await pool.CloseLoginsForTokensAsync(["other"]);
        await SshConnectionProbe.WaitUntilClosedAsync(Address, otherKey.Port);
    }

    [SshHostsFact]
    public async Task SharedLogin_ClosedByHost_NextCommandLogsInAndRunsOnce()
    {
        await using var pool = new SharedLoginPool(new TriggeredTimeProvider());
        var marker = "/tmp/runs-" + Guid.NewGuid().ToString("N");
        var first = await RunSharedAsync(pool.CreateGrant(1));
        await hostFixture.Hosts.KillHostAsync("reached");
        await hostFixture.Hosts.RestartHostAsync("reached");

        var second = await RunSharedAsync(pool.CreateGrant(2), $"echo ran >>{marker}; ");

        (second.Port == first.Port, second.Reused).ShouldBe((false, null));
        (await File.ReadAllTextAsync(hostFixture.Hosts["reached"].Root + marker)).ShouldBe("ran\n");
    }

    [SshHostsFact]
    public async Task CreateRequest_CertificateChangedHostOrLargeStep_IsNotShared()
    {
        await using var pool = new SharedLoginPool(TimeProvider.System);
        var (grant, host) = (pool.CreateGrant(1), hostFixture.Planned);
        string? GetKey(params ImmutableArray<PlannedHost> hosts) => grant.CreateRequest(hosts, host.Name, null)?.Key;

        GetKey(host with { Certificate = true }).ShouldBeNull();
        GetKey(host with { Jump = host with { Certificate = true } }).ShouldBeNull();
        GetKey(host with { KeyCredential = "cred-without-token" }).ShouldBeNull();
        GetKey([.. Enumerable.Repeat(host, LoginSharingGrant.MaxHostsPerRun + 1)]).ShouldBeNull();
        PlannedHost[] variants =
        [
            host, host with { Address = "web-2" }, host with { Port = 2222 }, host with { User = "root" }, host with { Jump = host },
            host with { HostKeys = ["ssh-ed25519 AAAA"] },
        ];
        variants.Select(variant => GetKey(variant).ShouldNotBeNull()).ShouldBeUnique();
    }

    [SshHostsFact]
    public async Task SharedLogin_ReusedByCommandOrPreview_IsReportedBeforeScriptRunsAndInResult()
    {
        await using var pool = new SharedLoginPool(new TriggeredTimeProvider());
        await RunSharedAsync(pool.CreateGrant(1));
        // The step runs without a preview, with a failing preview, and with a preview that has changed.
        foreach (var previewProgram in new[] { null, "false", "true" })
        {
            var step = HostStepFactory.CreateSshStep([hostFixture.Planned], ["true"], sandbox.CreateWorkFolder(), hostFixture.Key);
            var preview = previewProgram is null ? null : new PlannedPreview(new StepCommand { Argv = [previewProgram] }, [], "effect");
            var planned = step.Planned! with { Preview = preview, Values = [new("effect", "approved")] };
            var reportedBeforeScript = false;
            RecordingStepObserver observer = null!;
            IEnumerable<HostProgress> GetReusedProgress() =>
                observer.Chunks.Where(chunk => chunk.Type == "hosts").SelectMany(chunk => chunk.Hosts).Where(host => host.ReusedLogin is not null);
            observer = new() { OnLeaseCheck = () => Task.FromResult(reportedBeforeScript = GetReusedProgress().Any()) };

            await _sharingExecutor.Value
                .RunStepAsync(step with { Planned = planned, LoginSharing = pool.CreateGrant(2) }, observer, CancellationToken.None)
                .WaitAsync(HostStepFactory.StepTimeout);

            reportedBeforeScript.ShouldBeTrue(previewProgram);
            GetReusedProgress().Select(host => host.State).ShouldBe([StepState.Running, preview is null ? StepState.Succeeded : StepState.Failed]);
        }
    }

    [SshHostsFact]
    public async Task SharedLogin_LifetimeEndedBeforeLogin_IsReusedWithinSession()
    {
        var clock = new ManualTimeProvider();
        await using var pool = new SharedLoginPool(clock);
        var step = HostStepFactory.CreateSshStep([hostFixture.Planned], ["true"], sandbox.CreateWorkFolder(), hostFixture.Key);
        step = step with { LoginSharing = pool.CreateGrant(1, time: clock) };
        clock.Advance(SharedLoginReport.MaxLifetime);
        var initialLogins = hostFixture.CountLogins();

        for (var command = 0; command < 2; command++)
        {
            var result = await _sharingExecutor.Value.RunStepAsync(step, new RecordingStepObserver(), CancellationToken.None);
            result.Outcome.ShouldBe(StepOutcome.Succeeded, result.Detail);
        }

        await _sharingExecutor.Value.ReleaseSessionResourcesAsync(step.WorkFolder);
        (hostFixture.CountLogins() - initialLogins).ShouldBe(1);
    }

    [SshHostsFact]
    public async Task CreateRequest_ManyHostsInSmallWaves_IsNotShared()
    {
        await using var pool = new SharedLoginPool(TimeProvider.System);
        var host = hostFixture.Planned;
        var step = HostStepFactory.CreateSshStep([host], ["true"], "/unused", []).Planned!;
        SharedLoginRequest? CreateRequest(int waves) => pool.CreateGrant(1).CreateRequest([host], host.Name, new HostConnectionDemand(
            [.. Enumerable.Range(1, waves).Select(wave => step with { Number = wave, Hosts = [host with { Name = $"web-{wave}" }] })]));

        CreateRequest(LoginSharingGrant.MaxHostsPerRun).ShouldNotBeNull();
        CreateRequest(LoginSharingGrant.MaxHostsPerRun + 1).ShouldBeNull();
    }

    private Task<(int Port, ReusedLogin? Reused)> RunSharedAsync(LoginSharingGrant grant, string script = "", byte[]? key = null) =>
        SharedLoginStepRunner.RunAsync(
            _sharingExecutor.Value, sandbox.CreateWorkFolder(), hostFixture.Planned, key ?? hostFixture.Key, grant, script);
}
