using System.Net;
using Cavra.Actors.Application.Sources;
using Cavra.Actors.Credentials;
using Cavra.Actors.Credentials.Memory;
using Cavra.Actors.Credentials.Sealed;
using Cavra.Actors.Domain.Sources;
using Cavra.Actors.Notifications.Egress;
using Cavra.Actors.Sources;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Silo.Sources;

/// <summary>
/// Grants access to a source's repository and to the submodules and LFS servers that it names. Every address must pass the egress check.
/// Only the source's own server receives the credential.
/// </summary>
/// <param name="homeDirectory">The directory in which to write the <c>known_hosts</c> file.</param>
internal sealed class GitRemoteAccessProvider(
    RunbookSource source, string homeDirectory, EgressGuard guard, ICredentialStore credentials, SealedValueService sealedValues) : IDisposable
{
    private const string HostAlias = "source";
    private SecretBuffer? _secret;

    /// <summary>The address of the source's own repository.</summary>
    public RepositoryAddress SourceAddress { get; } = RepositoryAddress.ParseUrl(source.Url)
        ?? throw new SourceException("repository_unreachable", $"{source.Url} {RepositoryAddress.FormatErrorMessage}.");

    /// <summary>Resolves and validates an address. Includes the credential if the address is on the source's server.</summary>
    /// <exception cref="SourceException">The address is blocked, its host key is unknown, or the credential is unavailable.</exception>
    public async Task<GitRemoteAccess> GetAccessAsync(RepositoryAddress address, CancellationToken cancellationToken)
    {
        var isSourceServer = address.IsSameServer(SourceAddress);
        if (address.IsSsh && !isSourceServer)
            throw new SourceException(
                "repository_unreachable",
                $"Cannot connect to {address.Host}:{address.Port} over SSH: the repository's SSH key and host keys are for a different server. Use a relative URL or an HTTPS URL.");
        var addresses = await ResolveAllowedAddressesAsync(address, cancellationToken);
        if (isSourceServer && source.Credential is { } id) _secret ??= await DecryptCredentialAsync(id, cancellationToken);
        var access = new GitRemoteAccess(address) { Secret = isSourceServer ? _secret : null };
        if (!address.IsSsh)
        {
            var resolved = string.Join(',', addresses.Select(a => a.ToString().Contains(':', StringComparison.Ordinal) ? $"[{a}]" : a.ToString()));
            var resolveOption = string.Create(CultureInfo.InvariantCulture, $"http.curloptResolve={address.Host}:{address.Port}:{resolved}");
            return access with { TokenUser = SourceAddress.TokenUser, ConfigArguments = ["-c", resolveOption] };
        }

        var knownHostsFile = Path.Combine(homeDirectory, "known_hosts");
        await File.WriteAllLinesAsync(knownHostsFile, source.HostKeys.Select(key => $"{HostAlias} {key}"), cancellationToken);
        return access with
        {
            SshCommand = "ssh -F none -o BatchMode=yes -o StrictHostKeyChecking=yes -o GlobalKnownHostsFile=none -o UpdateHostKeys=no "
                + $"-o 'UserKnownHostsFile=\"{knownHostsFile}\"' -o HostKeyAlias={HostAlias} -o HostName={addresses[0]} "
                + $"-o Port={address.Port} -o ConnectTimeout=10 -o IdentityFile=none",
        };
    }

    /// <inheritdoc/>
    public void Dispose() => _secret?.Wipe();

    private async Task<IPAddress[]> ResolveAllowedAddressesAsync(RepositoryAddress address, CancellationToken cancellationToken)
    {
        try
        {
            return await guard.ResolveAllowedAddressesAsync(new DnsEndPoint(address.Host, address.Port), cancellationToken);
        }
        catch (Exception e) when (e is EgressRefusedException or System.Net.Sockets.SocketException)
        {
            throw new SourceException("repository_unreachable", e is EgressRefusedException ? e.Message : $"{address.Host}: {e.Message}");
        }
    }

    /// <summary>
    /// Decrypts the repository's credential. Prefers the production value, because the repository contains runbooks for all environments.
    /// </summary>
    private async Task<SecretBuffer> DecryptCredentialAsync(string credentialId, CancellationToken cancellationToken)
    {
        var credential = (await credentials.FindByIdAsync(source.Tenant, credentialId, cancellationToken)).OrderByDescending(c => c.Scope)
            .FirstOrDefault()
            ?? throw new SourceException(ApiError.UnknownCredential, $"Credential {credentialId} no longer exists.");
        if (credential.Source != CredentialSource.Local)
            throw new SourceException(
                ApiError.CredentialError,
                $"Credential {credentialId} is stored in Vault, which only workers can read. Store repository credentials in Cavra instead.");
        try
        {
            return await sealedValues.LoadAndDecryptAsync(SealedValueName.ForCredential(
                source.Tenant.Value, credentialId, credential.Scope.ToWireName(), credential.Version), cancellationToken);
        }
        catch (Exception e) when (e is SealedValueException or SecretMemoryException)
        {
            throw new SourceException(ApiError.CredentialError, e.Message);
        }
    }
}
