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
public sealed class LeaseRenewerTests : IAsyncLifetime, IDisposable
{
    private static readonly CredentialRun Run = new() { SessionId = new(7), AssignmentId = new("asg-7-1"), StepNumber = 1, Attempt = 1 };
    private readonly string _folder = Directory.CreateTempSubdirectory("cavra-leases-").FullName;
    private readonly ManualTimeProvider _time = new();
    private readonly StandIn _orchestrator = new();
    private VaultServer _vault = null!;
    private VaultAuthenticator _client = null!;
    private readonly ConcurrentQueue<LeaseNote> _notes = new();
    private CredentialLeaseManager? _renewer;

    private List<LeaseNote> Notes => [.. _notes];

    public async ValueTask InitializeAsync()
    {
        _orchestrator.OnNote = _notes.Enqueue;
        _vault = await VaultServer.Start(_time);
        var secretId = Path.Combine(_folder, "secret_id");
        await File.WriteAllTextAsync(secretId, VaultServer.SecretId);
        var settings = new Dictionary<string, string?>
        {
            ["ADDRESS"] = _vault.Address.ToString(),
            ["ROLE_ID"] = VaultServer.RoleId,
            ["SECRET_ID_FILE"] = secretId
        };
        _client = new VaultAuthenticator(VaultOptions.FromSettings(settings.GetValueOrDefault)!, _time);
    }

    public void Dispose()
    {
        _renewer?.Dispose();
        _client.Dispose();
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
    public async Task AStepsTtl_IsShorterThanVaultsFirstLease_ItsUserLivesToTheEndOfTheStep(int ttl, int firstLease)
    {
        _vault.DatabaseTtlS = firstLease;
        await Begin(ttl);

        await RunFor(TimeSpan.FromSeconds(600));

        _vault.Leases.Values.Single().Ends.ShouldBeGreaterThan(_time.GetUtcNow());
        Notes.ShouldNotContain(n => n.News == LeaseChange.Unproven);
    }

    [Fact]
    public async Task AShortLivedToken_IsRenewedBeforeItsEnd_ForItsLeasesWouldEndWithIt()
    {
        _vault.TokenTtlS = 10;
        await Begin(ttl: 300);

        await RunFor(TimeSpan.FromSeconds(30));

        _vault.Calls.Count(c => c == "POST auth/token/renew-self").ShouldBeGreaterThanOrEqualTo(4);
    }

    [Fact]
    public async Task MaxTtlIsShorterThanTheStep_TheLedgerHearsThatTheStepLostItsUser()
    {
        _vault.DatabaseMaxTtlS = 50;
        await Begin(ttl: 20);

        await RunFor(TimeSpan.FromSeconds(100));

        Notes.Single(n => n.News == LeaseChange.Unproven).Detail!.ShouldContain("expired during the step: the role's max_ttl is shorter");
    }

    [Fact]
    public async Task ALeaseExpiresJustBeforeTheStepEnds_TheExpiryIsStillReported()
    {
        await Begin(ttl: 20, startRenewing: false);
        _time.AdvanceTo(_time.GetUtcNow().AddSeconds(21));

        await _renewer!.ReleaseLeasesAsync(processesExited: true, failure: null);

        _renewer.DescribeExpiry()!.ShouldStartWith("credential cred-db: the credential's Vault lease expired");
    }

    [Fact]
    public async Task ALeaseThatCannotBeShortened_FailsTheFetch()
    {
        _vault.Fault = call => call.EndsWith("sys/leases/renew", StringComparison.Ordinal) ? 403 : null;

        (await Should.ThrowAsync<VaultException>(() => Begin(ttl: 20))).Message.ShouldContain("cannot be shortened to the step's ttl of 20 s");
    }

    [Fact]
    public async Task E09_ALongStep_KeepsItsLease_AndNoRenewalComesAfterItsEnd()
    {
        _vault.MayRevokeLeases = true;
        await Begin(ttl: 300);
        await RunFor(TimeSpan.FromSeconds(130));

        await _renewer!.ReleaseLeasesAsync(processesExited: true, failure: null);

        _vault.Renewals.Single().Value.ShouldBe(2);
        _time.NextDue.ShouldBeNull();
    }

    [Theory]
    [InlineData(true, LeaseChange.Revoked)]
    [InlineData(false, LeaseChange.RevocationAsked)]
    public async Task VaultsQueueStandsStill_OnlyAProvenEnd_IsCalledRevoked(bool mayRevokeLeases, LeaseChange told)
    {
        (_vault.MayRevokeLeases, _vault.HoldsRevocationQueue) = (mayRevokeLeases, true);
        await Begin(ttl: 300);

        await _renewer!.ReleaseLeasesAsync(processesExited: true, failure: null);

        Notes[^1].News.ShouldBe(told);
        _vault.Leases.IsEmpty.ShouldBe(mayRevokeLeases);
        _vault.Tokens.ShouldBeEmpty();
    }

    private async Task Begin(int ttl, bool startRenewing = true)
    {
        var granted = new GrantedLeaseCollection();
        var id = CredentialLease.CreateLeaseId(Run.AssignmentId, Run.StepNumber, Run.Attempt, Run.IsRollback, "cred-db");
        granted.Add(new GrantedLease(id, "cred-db", ttl, CredentialSource.VaultDatabase, null) { VaultMount = "database", VaultPath = "app-rw" });
        _renewer = new CredentialLeaseManager(new("worker-1"), Run, granted, new InMemoryServer(_orchestrator), _client, _time, NullLogger.Instance);
        await _renewer.FetchVaultSecretsAsync(CancellationToken.None);
        if (startRenewing) _renewer.StartRenewing();
    }

    // The next renewal is scheduled only after Vault responds, so the clock must not advance until then.
    private async Task RunFor(TimeSpan duration)
    {
        var end = _time.GetUtcNow() + duration;
        var poller = new Poller(TimeSpan.FromMinutes(2), TimeSpan.FromMilliseconds(5));
        await poller.UntilAsync(() =>
        {
            if (_time.NextDue is not { } due) return false;
            if (due <= end) _time.AdvanceTo(due);
            return due > end;
        }, $"renewals to be scheduled for {duration}");

        _time.AdvanceTo(end);
    }
}
