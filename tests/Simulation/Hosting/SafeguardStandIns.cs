using Cavra.Actors.Application.Credentials;
using Cavra.Actors.Application.Hosts;
using Cavra.Actors.ChangeRecords;
using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Grains.Sessions;
using Cavra.Actors.Grants;
using Cavra.Actors.Identity;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Queries;
using Cavra.Actors.Sessions;
using Cavra.Actors.Workers;
using Microsoft.Extensions.DependencyInjection;

namespace Cavra.Actors.Simulation;

/// <summary>Stand-ins for the grains' required safeguards, for tests with handwritten plans and no shell state or shared logins.</summary>
internal static class SafeguardStandIns
{
    public static IServiceCollection AddSafeguardStandIns(this IServiceCollection services) => services
        .AddSingleton<IStepCheckSource>(new NoStepChecks())
        .AddSingleton<IGrantStore>(new NoGrants())
        .AddSingleton<IWorkerKeyStore>(new NoRetiredKeys())
        .AddSingleton<IExternalPolicyEngine>(new NoExternalPolicyEngine())
        .AddSingleton<IChangeRecordReader>(new NoChangeRecords())
        .AddSingleton(s => PolicyDataProvider.Open(null, s.GetRequiredService<TimeProvider>()))
        .AddSingleton(new SharedLoginAuthorizer(investigations: null!, hosts: null!, credentials: null!, time: null!))
        .AddSingleton(new ShellStateProtector(values: null!));

    private sealed class NoStepChecks : IStepCheckSource
    {
        public DecisionContext AddToContext(DecisionContext context, TenantId tenant) => context;

        public ValueTask<bool> TryCatchUpAsync(SessionCommand command) => new(true);
    }

    private sealed class NoGrants : IGrantStore
    {
        public Task<Page<Grant>> ListAsync(TenantId tenant, GrantFilter filter, int limit, string? cursor, CancellationToken cancellationToken) =>
            Task.FromResult(new Page<Grant>([], null));

        public Task<bool> TrySaveAsync(Grant grant, AuditEntry audit, string? notification) => throw new NotSupportedException();

        public Task<IReadOnlyList<string>> ListTicketHostsAsync(Actor requester, string ticket, int limit, CancellationToken cancellationToken) =>
            Task.FromResult<IReadOnlyList<string>>([]);

        public Task<IReadOnlyList<TenantId>> ListTenantsAsync(DateTimeOffset now, CancellationToken cancellationToken) =>
            throw new NotSupportedException();
    }

    private sealed class NoChangeRecords : IChangeRecordReader
    {
        public Task<ChangeRecordLookupResult> FindByTicketAsync(string ticket) =>
            Task.FromResult(new ChangeRecordLookupResult(null, "no connector is configured"));

        public Task<ChangeRecordLookupResult> FindFreshAsync(string ticket) => FindByTicketAsync(ticket);
    }

    private sealed class NoRetiredKeys : IWorkerKeyStore
    {
        public Task<bool> IsKeyRetiredAsync(string workerId, string key, CancellationToken cancellationToken) => Task.FromResult(false);

        public Task RetireKeysAsync(string workerId, string tenant, CancellationToken cancellationToken) => throw new NotSupportedException();

        public Task<string?> FindRegisteredKeyAsync(string workerId, CancellationToken cancellationToken) => throw new NotSupportedException();

        public Task RecordTokenAsync(string tokenId, AuditEntry audit, CancellationToken cancellationToken) => throw new NotSupportedException();

        public Task<string?> UseTokenAsync(string tokenId, string key, AuditEntry audit, CancellationToken cancellationToken) =>
            throw new NotSupportedException();
    }
}
