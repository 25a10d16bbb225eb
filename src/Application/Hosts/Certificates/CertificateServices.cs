using Cavra.Actors.Application.Credentials;
using Cavra.Actors.VaultIntegration.Servers;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;

namespace Cavra.Actors.Application.Hosts.Certificates;

/// <summary>What signs certificates for logins, in every process that hands work to workers.</summary>
public static class CertificateServices
{
    /// <summary>Adds it.</summary>
    public static IServiceCollection AddLoginCertificates(this IServiceCollection services) => services
        .AddServerVault()
        .AddSingleton<SshAuthorities>()
        .AddSingleton<ILoginSigner>(s => VaultSigner.Read(s.GetRequiredService<IConfiguration>(), s.GetRequiredService<ServerVault>())
            ?? (ILoginSigner)s.GetRequiredService<SshAuthorities>())
        .AddSingleton<LoginCertifier>();
}
