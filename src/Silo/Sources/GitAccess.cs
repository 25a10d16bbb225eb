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
internal sealed class GitAccess : IDisposable
{
    private const string HostAlias = "source";

    private GitAccess(RepositoryAddress address) => IsSsh = address.IsSsh;

    /// <summary>Whether the repository is reached over SSH, in which case the secret is a private key.</summary>
    public bool IsSsh { get; }

    /// <summary>The credential, or null for a public repository.</summary>
    public SecretBuffer? Secret { get; private init; }

    /// <summary>Additional <c>-c</c> configuration arguments for git.</summary>
    public ImmutableArray<string> Settings { get; private init; } = [];

    /// <summary>The value of <c>GIT_SSH_COMMAND</c>, or null for HTTPS.</summary>
    public string? SshCommand { get; private init; }

    /// <summary>Resolves and validates the repository's address, and decrypts its credential.</summary>
    /// <param name="home">The directory in which to write the <c>known_hosts</c> file.</param>
    /// <exception cref="SourceException">The address is invalid or blocked, or the credential is unavailable.</exception>
    public static async Task<GitAccess> Open(
        RunbookSource source, string home, EgressGuard guard, ICredentialStore credentials, SealedValues values, CancellationToken cancellationToken)
    {
        var address = RepositoryAddress.Read(source.Url)
            ?? throw new SourceException("repository_unreachable", $"{source.Url} {RepositoryAddress.Rule}.");
        var addresses = await Addresses(address, guard, cancellationToken);
        var secret = source.Credential is { } id ? await Open(source, id, credentials, values, cancellationToken) : null;
        if (!address.IsSsh)
        {
            var resolved = string.Join(',', addresses.Select(a => a.ToString().Contains(':', StringComparison.Ordinal) ? $"[{a}]" : a.ToString()));
            var pin = string.Create(CultureInfo.InvariantCulture, $"http.curloptResolve={address.Host}:{address.Port}:{resolved}");
            return new(address) { Secret = secret, Settings = ["-c", pin] };
        }

        var known = Path.Combine(home, "known_hosts");
        await File.WriteAllLinesAsync(known, source.HostKeys.Select(key => $"{HostAlias} {key}"), cancellationToken);
        return new(address)
        {
            Secret = secret,
            SshCommand = "ssh -F none -o BatchMode=yes -o StrictHostKeyChecking=yes -o GlobalKnownHostsFile=none -o UpdateHostKeys=no "
                + $"-o 'UserKnownHostsFile=\"{known}\"' -o HostKeyAlias={HostAlias} -o HostName={addresses[0]} -o ConnectTimeout=10 -o IdentityFile=none",
        };
    }

    /// <inheritdoc/>
    public void Dispose() => Secret?.Wipe();

    private static async Task<IPAddress[]> Addresses(RepositoryAddress address, EgressGuard guard, CancellationToken cancellationToken)
    {
        try
        {
            return await guard.Addresses(new DnsEndPoint(address.Host, address.Port), cancellationToken);
        }
        catch (Exception e) when (e is EgressRefusedException or System.Net.Sockets.SocketException)
        {
            throw new SourceException("repository_unreachable", e is EgressRefusedException ? e.Message : $"{address.Host}: {e.Message}");
        }
    }

    /// <summary>
    /// Decrypts the repository's credential. Prefers the production value, because the repository contains runbooks for all environments.
    /// </summary>
    private static async Task<SecretBuffer> Open(
        RunbookSource source, string id, ICredentialStore credentials, SealedValues values, CancellationToken cancellationToken)
    {
        var known = (await credentials.Find(source.Tenant, id, cancellationToken)).OrderByDescending(c => c.Scope).FirstOrDefault()
            ?? throw new SourceException(ApiError.UnknownCredential, $"Credential {id} no longer exists.");
        if (known.Source != CredentialSource.Local)
            throw new SourceException(
                ApiError.CredentialError,
                $"Credential {id} is stored in Vault, which only workers can read. Store repository credentials in Cavra instead.");
        try
        {
            return await values.Open(SealedName.OfCredential(source.Tenant.Value, id, known.Scope.WireName(), known.Version), cancellationToken);
        }
        catch (Exception e) when (e is SealedValueException or SecretMemoryException)
        {
            throw new SourceException(ApiError.CredentialError, e.Message);
        }
    }
}
