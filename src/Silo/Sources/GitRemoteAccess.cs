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
/// Holds the connection details for a git repository: IP addresses that passed the egress check, the credential and, for SSH, the known
/// host keys.
/// </summary>
internal sealed class GitRemoteAccess : IDisposable
{
    private const string HostAlias = "source";

    private GitRemoteAccess(RepositoryAddress address) => IsSsh = address.IsSsh;

    /// <summary>Whether the repository is reached over SSH, in which case the secret is a private key.</summary>
    public bool IsSsh { get; }

    /// <summary>The credential, or null for a public repository.</summary>
    public SecretBuffer? Secret { get; private init; }

    /// <summary>Additional <c>-c</c> configuration arguments for git.</summary>
    public ImmutableArray<string> ConfigArguments { get; private init; } = [];

    /// <summary>The value of <c>GIT_SSH_COMMAND</c>, or null for HTTPS.</summary>
    public string? SshCommand { get; private init; }

    /// <summary>Resolves and validates the repository's address, and decrypts its credential.</summary>
    /// <param name="homeDirectory">The directory in which to write the <c>known_hosts</c> file.</param>
    /// <exception cref="SourceException">The address is invalid or blocked, or the credential is unavailable.</exception>
    public static async Task<GitRemoteAccess> CreateAsync(
        RunbookSource source, string homeDirectory, EgressGuard guard, ICredentialStore credentials, SealedValueService sealedValues,
        CancellationToken cancellationToken)
    {
        var address = RepositoryAddress.ParseUrl(source.Url)
            ?? throw new SourceException("repository_unreachable", $"{source.Url} {RepositoryAddress.FormatErrorMessage}.");
        var addresses = await ResolveAllowedAddressesAsync(address, guard, cancellationToken);
        var secret = source.Credential is { } id ? await DecryptCredentialAsync(source, id, credentials, sealedValues, cancellationToken) : null;
        if (!address.IsSsh)
        {
            var resolved = string.Join(',', addresses.Select(a => a.ToString().Contains(':', StringComparison.Ordinal) ? $"[{a}]" : a.ToString()));
            var resolveOption = string.Create(CultureInfo.InvariantCulture, $"http.curloptResolve={address.Host}:{address.Port}:{resolved}");
            return new(address) { Secret = secret, ConfigArguments = ["-c", resolveOption] };
        }

        var knownHostsFile = Path.Combine(homeDirectory, "known_hosts");
        await File.WriteAllLinesAsync(knownHostsFile, source.HostKeys.Select(key => $"{HostAlias} {key}"), cancellationToken);
        return new(address)
        {
            Secret = secret,
            SshCommand = "ssh -F none -o BatchMode=yes -o StrictHostKeyChecking=yes -o GlobalKnownHostsFile=none -o UpdateHostKeys=no "
                + $"-o 'UserKnownHostsFile=\"{knownHostsFile}\"' -o HostKeyAlias={HostAlias} -o HostName={addresses[0]} -o ConnectTimeout=10 -o IdentityFile=none",
        };
    }

    /// <inheritdoc/>
    public void Dispose() => Secret?.Wipe();

    private static async Task<IPAddress[]> ResolveAllowedAddressesAsync(
        RepositoryAddress address, EgressGuard guard, CancellationToken cancellationToken)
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
    private static async Task<SecretBuffer> DecryptCredentialAsync(
        RunbookSource source, string credentialId, ICredentialStore credentials, SealedValueService sealedValues, CancellationToken cancellationToken)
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
