using Microsoft.Extensions.DependencyInjection;

namespace Cavra.Actors.Application.Credentials;

/// <summary>What leases credentials to workers, in every process that hands work to them.</summary>
public static class LeaseServices
{
    /// <summary>Adds it.</summary>
    public static IServiceCollection AddCredentialLeases(this IServiceCollection services) =>
        services.AddSingleton<LeaseMetrics>().AddSingleton<CredentialLeases>();

    /// <summary>Adds what ends leases that nobody holds any more, and what reports on leases and Vault.</summary>
    public static IServiceCollection AddLeaseKeeper(this IServiceCollection services) => services
        .AddServerVault()
        .AddSingleton<VaultRevoker>()
        .AddSingleton<RunLeaseGaps>()
        .AddSingleton<VaultPreflight>()
        .AddSingleton<LeaseKeeper>()
        .AddHostedService(s => s.GetRequiredService<LeaseKeeper>());
}
