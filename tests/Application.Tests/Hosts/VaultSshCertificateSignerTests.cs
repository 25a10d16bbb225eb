using Cavra.Actors.Application.Hosts.Certificates;
using Cavra.Actors.Credentials.Vault;
using Cavra.Actors.Identity;
using Cavra.Actors.VaultIntegration.Servers;
using Microsoft.Extensions.Configuration;

namespace Cavra.Actors.Application.Tests.Hosts;

public sealed class VaultSshCertificateSignerTests
{
    [Theory]
    [InlineData("acme/../shop")]
    [InlineData("..")]
    [InlineData("a?b")]
    public async Task GetPublicKeys_TenantNameAltersVaultPath_Throws(string tenant)
    {
        var token = Path.GetTempFileName();
        try
        {
            var settings = new Dictionary<string, string?>
            {
                ["VAULT:ADDRESS"] = "https://127.0.0.1:1",
                ["VAULT:SSH_ROLE"] = "ssh-{tenant}/cavra",
                ["VAULT:SSH_TOKEN_FILE"] = token,
            };
            using var vault = new ServerVaultIdentities(name => settings.GetValueOrDefault("VAULT:" + name), TimeProvider.System);
            var signer = VaultSshCertificateSigner.FromConfiguration(new ConfigurationBuilder().AddInMemoryCollection(settings).Build(), vault)!;

            (await Should.ThrowAsync<VaultException>(() => signer.GetPublicKeysAsync(new TenantId(tenant), CancellationToken.None)))
                .Message.ShouldContain("the tenant name cannot be used");
        }
        finally
        {
            File.Delete(token);
        }
    }
}
