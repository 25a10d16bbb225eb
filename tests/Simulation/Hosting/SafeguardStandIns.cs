using Cavra.Actors.Application.Credentials;
using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Grains.Sessions;
using Cavra.Actors.Identity;
using Cavra.Actors.Operations;
using Cavra.Actors.Queries;
using Cavra.Actors.Sessions;
using Cavra.Actors.Workers;
using Microsoft.Extensions.DependencyInjection;

namespace Cavra.Actors.Simulation;

/// <summary>Stand-ins for the grains' required safeguards, for tests whose plans are written by hand and have no shell state.</summary>
internal static class SafeguardStandIns
{
    public static IServiceCollection AddSafeguardStandIns(this IServiceCollection services) => services
        .AddSingleton<IStepCheckSource>(new NoStepChecks())
        .AddSingleton<IClusterFormat>(new NewestFormat())
        .AddSingleton<IWorkerKeyStore>(new NoRetiredKeys())
        .AddSingleton(new ShellStateProtector(values: null!));

    private sealed class NoStepChecks : IStepCheckSource
    {
        public DecisionContext AddToContext(DecisionContext context, TenantId tenant) => context;

        public ValueTask<bool> TryCatchUpAsync(SessionCommand command) => new(true);
    }

    private sealed class NewestFormat : IClusterFormat
    {
        public int Level => FormatLevel.Newest;

        public Task<ImmutableArray<FormatMember>> GetMembersAsync(CancellationToken cancellationToken) =>
            Task.FromResult(ImmutableArray<FormatMember>.Empty);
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
