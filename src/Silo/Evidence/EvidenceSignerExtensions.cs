using Cavra.Actors.Application.Credentials;
using Cavra.Actors.Evidence.Signing;
using Cavra.Actors.Silo.Lifetime;
using Cavra.Actors.VaultIntegration.Servers;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;

namespace Cavra.Actors.Silo.Evidence;

/// <summary>Registers the evidence signer.</summary>
internal static class EvidenceSignerExtensions
{
    /// <summary>Adds Vault's transit engine if <c>CAVRA_VAULT__TRANSIT_KEY</c> is set, and otherwise the installation's own key.</summary>
    public static IServiceCollection AddEvidenceSigner(this IServiceCollection services, IConfiguration configuration) =>
        configuration["VAULT:TRANSIT_KEY"]?.Trim() is { Length: > 0 } key
            ? services.AddServerVault().AddSingleton<IEvidenceSigner>(s =>
                TransitEvidenceSigner.Create(key, s.GetRequiredService<ServerVaultIdentities>(), s.GetRequiredService<SiloStorage>()))
            : services.AddSingleton<IEvidenceSigner, LocalEvidenceSigner>();
}
