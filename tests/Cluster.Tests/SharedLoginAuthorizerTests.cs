using Cavra.Actors.Application.Hosts;
using Cavra.Actors.Credentials;
using Cavra.Actors.Hosts;
using Cavra.Actors.Identity;
using Cavra.Actors.Investigations;
using Cavra.Actors.Queries;
using Cavra.Actors.Registries;
using Cavra.Actors.Runbooks.StepConnectors.Ssh;
using Cavra.Actors.Sessions;
using Cavra.Actors.Testing;
using static Cavra.Actors.Domain.Tests.Sessions.SessionTestData;

namespace Cavra.Actors.Cluster;

/// <summary>Confirms shared SSH logins on a server whose caches do not yet contain changes that were made through another server.</summary>
[Trait("Tier", "Fast")]
public sealed class SharedLoginAuthorizerTests
{
    private const int CurrentVersion = 2;

    private static readonly InventoryHost Host = new()
    {
        Name = "web-1",
        Address = "web-1.invalid",
        User = "deploy",
        KeyCredential = "cred-key",
        HostKeys = ["ssh-ed25519 AAAA"],
        Environment = TargetEnvironment.Dev,
    };

    private readonly ManualTimeProvider _time = new();
    private readonly StaleDirectory<InventoryHost> _hosts = new(Host.Name, Host);
    private readonly StaleDirectory<ImmutableArray<Credential>> _credentials = new(
        "cred-key", [new() { CredentialId = "cred-key", Scope = TargetEnvironment.Dev, Source = CredentialSource.Local, Version = CurrentVersion }]);

    [Fact]
    public async Task ConfirmLogins_HostAndKeyNotCachedYet_ConfirmsOnlyCurrentKey() =>
        (await ConfirmLoginsAsync(CurrentVersion - 1, CurrentVersion)).ShouldBe([CurrentVersion]);

    [Fact]
    public async Task ConfirmLogins_RefreshHangs_UsesCachedData()
    {
        await Task.WhenAll(_hosts.RefreshAsync(default), _credentials.RefreshAsync(default));
        _hosts.RefreshResult = new TaskCompletionSource().Task;

        var confirming = ConfirmLoginsAsync(CurrentVersion - 1, CurrentVersion);
        _time.Advance(SharedLoginAuthorizer.RefreshTimeout);

        (await confirming.WaitAsync(ClusterTestHarness.WaitTimeout)).ShouldBe([CurrentVersion]);
    }

    /// <summary>Reports one login per credential version, and uses the version as the login's ID.</summary>
    private Task<ImmutableArray<int>> ConfirmLoginsAsync(params int[] versions)
    {
        var digest = SshHostDigest.ForInventoryHost(Host.Name, new Dictionary<string, InventoryHost> { [Host.Name] = Host }, Host.Environment)!;
        var logins = versions.Select(version => new SharedLoginReport(
            version, Host.Name, digest, [new LoginSharingToken(Demo, Host.Environment, new(1), "user", "cred-key", version).ToString()]));
        return new SharedLoginAuthorizer(new OpenInvestigationStore(), _hosts, _credentials, _time).ConfirmLoginsAsync([.. logins], [Demo]);
    }

    /// <summary>A cache that is empty until it is refreshed.</summary>
    private sealed class StaleDirectory<T>(string name, T stored) : IRegistryDirectory<T>
    {
        private readonly Dictionary<string, T> _items = [];

        public long Version => _items.Count;

        public Task RefreshResult { get; set; } = Task.CompletedTask;

        public IReadOnlyDictionary<string, T> GetItems(TenantId tenant) => _items;

        public Task RefreshAsync(CancellationToken cancellationToken)
        {
            _items[name] = stored;
            return RefreshResult;
        }
    }

    private sealed class OpenInvestigationStore : IInvestigationStore
    {
        public Task<IReadOnlyList<SessionId>> FindOpenIdsAsync(TenantId tenant, ImmutableArray<SessionId> ids, CancellationToken cancellationToken) =>
            Task.FromResult<IReadOnlyList<SessionId>>(ids);

        public Task<Page<Investigation>> ListInvestigationsAsync(
            TenantId tenant, string? ticket, bool? isOpen, bool includesImplicit, int limit, string? cursor, CancellationToken cancellationToken) =>
            throw new NotSupportedException();

        public Task<StoredInvestigation?> FindByIdAsync(TenantId tenant, SessionId id, CancellationToken cancellationToken) =>
            throw new NotSupportedException();

        public Task<StoredInvestigation?> FindOpenByTicketAsync(TenantId tenant, string ticket, CancellationToken cancellationToken) =>
            throw new NotSupportedException();

        public Task<bool> TryAddAsync(Investigation investigation, AuditEntry audit) => throw new NotSupportedException();

        public Task<bool> TryUpdateAsync(TenantId tenant, StoredInvestigation updated, AuditEntry? audit) => throw new NotSupportedException();
    }
}
