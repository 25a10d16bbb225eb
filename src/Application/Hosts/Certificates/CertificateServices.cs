using Cavra.Actors.Application.Credentials;
using Cavra.Actors.VaultIntegration.Servers;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;

namespace Cavra.Actors.Application.Hosts.Certificates;

/// <summary>Registers SSH login certificate signing, which every process that assigns work to workers needs.</summary>
public static class CertificateServices
{
    public static IServiceCollection AddLoginCertificates(this IServiceCollection services) => services
        .AddServerVault()
        .AddSingleton<SshAuthorities>()
        .AddSingleton<ILoginSigner>(s => VaultSigner.Read(s.GetRequiredService<IConfiguration>(), s.GetRequiredService<ServerVault>())
            ?? (ILoginSigner)s.GetRequiredService<SshAuthorities>())
        .AddSingleton<LoginCertifier>();
}
