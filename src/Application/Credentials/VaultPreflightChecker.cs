using Cavra.Actors.Credentials;
using Cavra.Actors.Credentials.Vault;
using Cavra.Actors.Identity;
using Cavra.Actors.Registries;
using Cavra.Actors.Sessions;
using Microsoft.Extensions.Configuration;

namespace Cavra.Actors.Application.Credentials;

/// <summary>Warns in a preview when the plan needs Vault and Vault is sealed or unreachable. It needs only the server's Vault address.</summary>
public sealed class VaultPreflightChecker(IConfiguration configuration, IRegistryDirectory<ImmutableArray<Credential>> credentials, TimeProvider time)
{
    private static readonly TimeSpan CheckTimeout = TimeSpan.FromSeconds(3);

    /// <summary>Returns one warning if the plan needs Vault and the health check fails; otherwise an empty array.</summary>
    public async Task<ImmutableArray<string>> GetWarningsAsync(TenantId tenant, SessionPlan plan, CancellationToken cancellationToken)
    {
        var needs = ListVaultDependencies(tenant, plan);
        if (needs.Count == 0) return [];
        try
        {
            var options = VaultOptions.FromSettings(name => configuration["VAULT:" + name], needsLogin: false);
            if (options is null) return [];
            using var vault = new VaultClient(options with { Timeout = CheckTimeout }, time);
            using var correlation = VaultCorrelation.BeginPurposeScope("preview");
            await vault.CheckHealthAsync(cancellationToken);
            return [];
        }
        catch (Exception error) when (error is VaultException or VaultSettingException)
        {
            return [$"This run needs Vault for {string.Join(", ", needs)}, but the Vault health check failed. {error.Message}"];
        }
    }

    private List<string> ListVaultDependencies(TenantId tenant, SessionPlan plan)
    {
        var inVault = credentials.GetItems(tenant).Values.SelectMany(values => values)
            .Where(credential => credential.Scope == plan.Environment && credential.Source != CredentialSource.Local)
            .Select(credential => credential.CredentialId);
        var needs = plan.Steps.SelectMany(step => step.Credentials).Select(use => use.Id).Intersect(inVault, StringComparer.Ordinal).ToList();
        var logins = plan.Steps.SelectMany(step => step.AllHosts).SelectMany(host => host.ConnectionChain);
        if (configuration["VAULT:SSH_ROLE"] is { Length: > 0 } && logins.Any(login => login.Certificate)) needs.Add("SSH certificates");
        return needs;
    }
}
