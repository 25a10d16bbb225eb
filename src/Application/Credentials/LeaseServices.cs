using Microsoft.Extensions.DependencyInjection;

namespace Cavra.Actors.Application.Credentials;

/// <summary>Registers credential leasing, which every process that assigns work to workers needs.</summary>
public static class LeaseServices
{
    public static IServiceCollection AddCredentialLeases(this IServiceCollection services) =>
        services.AddSingleton<LeaseMetrics>().AddSingleton<CredentialLeases>();

    /// <summary>Registers the cleanup of abandoned leases and the services that report lease gaps and Vault health.</summary>
    public static IServiceCollection AddLeaseKeeper(this IServiceCollection services) => services
        .AddServerVault()
        .AddSingleton<VaultRevoker>()
        .AddSingleton<RunLeaseGaps>()
        .AddSingleton<VaultPreflight>()
        .AddSingleton<LeaseKeeper>()
        .AddHostedService(s => s.GetRequiredService<LeaseKeeper>());
}
