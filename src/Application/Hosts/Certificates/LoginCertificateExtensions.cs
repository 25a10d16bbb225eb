using Cavra.Actors.Application.Credentials;
using Cavra.Actors.VaultIntegration.Servers;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;

namespace Cavra.Actors.Application.Hosts.Certificates;

/// <summary>Registers SSH login certificate signing, which every process that assigns work to workers needs.</summary>
public static class LoginCertificateExtensions
{
    public static IServiceCollection AddLoginCertificates(this IServiceCollection services) => services
        .AddServerVault()
        .AddSingleton<SshAuthorityService>()
        .AddSingleton<ISshCertificateSigner>(
            s => VaultSshCertificateSigner.FromConfiguration(s.GetRequiredService<IConfiguration>(), s.GetRequiredService<ServerVaultIdentities>())
            ?? (ISshCertificateSigner)s.GetRequiredService<SshAuthorityService>())
        .AddSingleton<LoginCertificateIssuer>();
}
