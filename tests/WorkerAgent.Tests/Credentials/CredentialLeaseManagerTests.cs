using System.Collections.Concurrent;
using Cavra.Actors.Credentials;
using Cavra.Actors.Credentials.Leases;
using Cavra.Actors.Credentials.Vault;
using Cavra.Actors.Testing;
using Cavra.Actors.VaultIntegration.Logins;
using Cavra.Actors.VaultStandIn;
using Cavra.Actors.WorkerAgent.Credentials;
using Cavra.Actors.WorkerAgent.Tests.Channel;
using Microsoft.Extensions.Logging.Abstractions;

namespace Cavra.Actors.WorkerAgent.Tests.Credentials;

/// <summary>
/// Verifies that a step's database user stays valid as long as the step runs. The worker and the Vault stand-in share a virtual clock.
/// </summary>
public sealed class CredentialLeaseManagerTests : IAsyncLifetime, IDisposable
{
    private static readonly CredentialRun Attempt = new() { SessionId = new(7), AssignmentId = new("asg-7-1"), StepNumber = 1, Attempt = 1 };
    private readonly string _folder = Directory.CreateTempSubdirectory("cavra-leases-").FullName;
    private readonly ManualTimeProvider _time = new();
    private readonly OrchestratorStandIn _orchestrator = new();
    private VaultServerStandIn _vault = null!;
    private VaultAuthenticator _authenticator = null!;
    private readonly ConcurrentQueue<LeaseNote> _leaseUpdates = new();
    private CredentialLeaseManager? _leaseManager;

    private List<LeaseNote> LeaseUpdates => [.. _leaseUpdates];

    public async ValueTask InitializeAsync()
    {
        _orchestrator.OnLeaseUpdate = _leaseUpdates.Enqueue;
        _vault = await VaultServerStandIn.StartAsync(_time);
        var secretIdFile = Path.Combine(_folder, "secret_id");
        await File.WriteAllTextAsync(secretIdFile, VaultServerStandIn.SecretId);
        var settings = new Dictionary<string, string?>
        {
            ["ADDRESS"] = _vault.Address.ToString(),
            ["ROLE_ID"] = VaultServerStandIn.RoleId,
            ["SECRET_ID_FILE"] = secretIdFile
        };
        _authenticator = new VaultAuthenticator(VaultOptions.FromSettings(settings.GetValueOrDefault)!, _time);
    }

    public void Dispose()
    {
        _leaseManager?.Dispose();
        _authenticator.Dispose();
    }

    public async ValueTask DisposeAsync()
    {
        Dispose();
        await _vault.DisposeAsync();
        Directory.Delete(_folder, recursive: true);
    }

    [Theory]
    [InlineData(20, 300)]
    [InlineData(300, 20)]
    [InlineData(60, 60)]
    [InlineData(5, 300)]
    [Trait("Tier", "Slow")]
    public async Task Renewal_AnyStepTtlAndInitialLease_KeepsLeaseAlive(int ttl, int initialLeaseTtl)
    {
        _vault.DatabaseTtlSeconds = initialLeaseTtl;
        await AcquireLeaseAsync(ttl);

        await AdvanceThroughRenewalsAsync(TimeSpan.FromSeconds(600));

        _vault.Leases.Values.Single().Ends.ShouldBeGreaterThan(_time.GetUtcNow());
        LeaseUpdates.ShouldNotContain(n => n.News == LeaseChange.Unproven);
    }

    [Fact]
    public async Task Renewal_ShortLivedToken_RenewsTokenBeforeExpiry()
    {
        _vault.TokenTtlSeconds = 10;
        await AcquireLeaseAsync(ttl: 300);

        await AdvanceThroughRenewalsAsync(TimeSpan.FromSeconds(30));

        _vault.Calls.Count(c => c == "POST auth/token/renew-self").ShouldBeGreaterThanOrEqualTo(4);
    }

    [Fact]
    public async Task Renewal_MaxTtlShorterThanStep_ReportsExpiredLease()
    {
        _vault.DatabaseMaxTtlSeconds = 50;
        await AcquireLeaseAsync(ttl: 20);

        await AdvanceThroughRenewalsAsync(TimeSpan.FromSeconds(100));

        LeaseUpdates.Single(n => n.News == LeaseChange.Unproven).Detail.ShouldMention("expired ... max_ttl");
    }

    [Fact]
    public async Task ReleaseLeases_LeaseJustExpired_StillReportsExpiry()
    {
        await AcquireLeaseAsync(ttl: 20, startRenewing: false);
        _time.AdvanceTo(_time.GetUtcNow().AddSeconds(21));

        await _leaseManager!.ReleaseLeasesAsync(processesExited: true, failure: null);

        _leaseManager.DescribeExpiry()!.ShouldStartWith("credential cred-db: the credential's Vault lease expired");
    }

    [Fact]
    public async Task FetchVaultSecrets_LeaseCannotBeShortened_Throws()
    {
        _vault.FaultInjector = call => call.EndsWith("sys/leases/renew", StringComparison.Ordinal) ? 403 : null;

        (await Should.ThrowAsync<VaultException>(() => AcquireLeaseAsync(ttl: 20))).Message.ShouldMention("cannot be shortened ... 20 s");
    }

    [Fact]
    public async Task E09_Renewal_LongStep_RenewsUntilReleased()
    {
        _vault.CanRevokeLeases = true;
        await AcquireLeaseAsync(ttl: 300);
        await AdvanceThroughRenewalsAsync(TimeSpan.FromSeconds(130));

        await _leaseManager!.ReleaseLeasesAsync(processesExited: true, failure: null);

        _vault.RenewalCounts.Single().Value.ShouldBe(2);
        _time.NextDueTime.ShouldBeNull();
    }

    [Theory]
    [InlineData(true, LeaseChange.Revoked)]
    [InlineData(false, LeaseChange.RevocationAsked)]
    public async Task ReleaseLeases_RevocationQueueStalled_ReportsRevokedOnlyIfConfirmed(bool mayRevokeLeases, LeaseChange expectedChange)
    {
        (_vault.CanRevokeLeases, _vault.IsRevocationQueueStalled) = (mayRevokeLeases, true);
        await AcquireLeaseAsync(ttl: 300);

        await _leaseManager!.ReleaseLeasesAsync(processesExited: true, failure: null);

        LeaseUpdates[^1].News.ShouldBe(expectedChange);
        _vault.Leases.IsEmpty.ShouldBe(mayRevokeLeases);
        _vault.Tokens.ShouldBeEmpty();
    }

    private async Task AcquireLeaseAsync(int ttl, bool startRenewing = true)
    {
        var granted = new GrantedLeaseCollection();
        var leaseId = CredentialLease.CreateLeaseId(Attempt.AssignmentId, Attempt.StepNumber, Attempt.Attempt, Attempt.IsRollback, "cred-db");
        granted.Add(new GrantedLease(leaseId, "cred-db", ttl, CredentialSource.VaultDatabase, null) { VaultMount = "database", VaultPath = "app-rw" });
        _leaseManager = new CredentialLeaseManager(
            new("worker-1"), Attempt, granted, new InMemoryOrchestratorClient(_orchestrator), _authenticator, _time, NullLogger.Instance);
        await _leaseManager.FetchVaultSecretsAsync(CancellationToken.None);
        if (startRenewing) _leaseManager.StartRenewing();
    }

    // The next renewal is scheduled only after Vault responds, so the clock must not advance until then.
    private async Task AdvanceThroughRenewalsAsync(TimeSpan duration)
    {
        var end = _time.GetUtcNow() + duration;
        var poller = new Poller(TimeSpan.FromMinutes(2), TimeSpan.FromMilliseconds(5));
        await poller.UntilAsync(() =>
        {
            if (_time.NextDueTime is not { } due) return false;
            if (due <= end) _time.AdvanceTo(due);
            return due > end;
        }, $"renewals to be scheduled for {duration}");

        _time.AdvanceTo(end);
    }
}
