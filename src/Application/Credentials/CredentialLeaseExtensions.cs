using Cavra.Actors.Application.Copying;
using Cavra.Actors.Application.Databases;
using Cavra.Actors.Application.Hosts;
using Cavra.Actors.Application.Previews;
using Cavra.Actors.Application.Undo;
using Microsoft.Extensions.DependencyInjection;

namespace Cavra.Actors.Application.Credentials;

/// <summary>Registers credential leasing, which every process that assigns work to workers needs.</summary>
public static class CredentialLeaseExtensions
{
    public static IServiceCollection AddCredentialLeases(this IServiceCollection services) =>
        services.AddSingleton<LeaseMetrics>().AddSingleton<LoginSharingPolicy>().AddSingleton<CredentialLeaseService>()
            .AddSingleton<SavedObjectService>().AddSingleton<SqlResultService>().AddSingleton<FileCopyService>().AddSingleton<MatchListService>()
            .AddSingleton<PrivateDiffReader>();

    /// <summary>Registers the cleanup of abandoned leases and the services that report lease gaps and Vault health.</summary>
    public static IServiceCollection AddLeaseCleanup(this IServiceCollection services) => services
        .AddServerVault()
        .AddSingleton<VaultRevoker>()
        .AddSingleton<SessionLeaseGapReader>()
        .AddSingleton<VaultPreflightChecker>()
        .AddSingleton<LeaseCleanupService>()
        .AddHostedService(s => s.GetRequiredService<LeaseCleanupService>());
}
