using Cavra.Actors.Application.Registries;
using Cavra.Actors.Credentials;
using Cavra.Actors.Credentials.Memory;
using Cavra.Actors.Credentials.Sealed;
using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Registries;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.Application.Credentials;

/// <summary>Stores, removes and re-encrypts credentials. A credential has one row, and at most one encrypted value, per environment.</summary>
public sealed partial class CredentialEditor(
    ICredentialStore store,
    IRegistryDirectory<ImmutableArray<Credential>> directory,
    SealedValues values,
    IAuditLog audit,
    TimeProvider time,
    ILogger<CredentialEditor> logger) : IDisposable
{
    // Writes are serialized, so that two concurrent requests to this server each get their own version.
    private readonly SemaphoreSlim _writeLock = new(1, 1);

    /// <inheritdoc/>
    public void Dispose() => _writeLock.Dispose();

    /// <summary>Returns the rows of a credential, optionally for one environment only.</summary>
    public async Task<IReadOnlyList<Credential>> FindAsync(
        TenantId tenant, string id, TargetEnvironment? scope, CancellationToken cancellationToken) =>
        [.. (await store.Find(tenant, id, cancellationToken)).Where(row => scope is null || row.Scope == scope)];

    /// <summary>Stores a new version. <paramref name="value"/> is null if Vault holds the value.</summary>
    public async Task<Edit<Credential>> PutAsync(Author author, Credential credential, SecretBuffer? value, CancellationToken cancellationToken)
    {
        await _writeLock.WaitAsync(cancellationToken);
        try
        {
            var stored = await FindAsync(credential.Tenant, credential.CredentialId, credential.Scope, cancellationToken);
            var version = stored is [var current] ? current.Version : 0;
            if (author.Seen is not null && author.Seen != version) return CreateConflict(credential.CredentialId);

            var next = credential with { Version = Math.Max(version + 1, credential.UpdatedAt.ToUnixTimeMilliseconds()) };
            // Store the value first: no step could use a row that has no value.
            if (value is not null && !await values.Put(GetSealedName(next), value.Memory)) return CreateConflict(next.CredentialId);
            if (!await store.Save(next, version, CreateAuditEntry(author, "credential.put", next)))
            {
                if (value is not null) await values.Remove(GetSealedName(next));
                return CreateConflict(next.CredentialId);
            }

            await values.Remove(GetSealedName(value is null ? next : next with { Version = next.Version - 1 }));
            await directory.Refresh(CancellationToken.None);
            return new(next) { IsNew = stored.Count == 0 };
        }
        finally
        {
            _writeLock.Release();
        }
    }

    /// <summary>Removes a credential and its values, optionally for one environment only.</summary>
    public async Task<Edit<Credential>> RemoveAsync(Author author, string id, TargetEnvironment? scope, CancellationToken cancellationToken)
    {
        await _writeLock.WaitAsync(cancellationToken);
        try
        {
            var rows = await FindAsync(author.Actor.Tenant, id, scope, cancellationToken);
            var newest = rows.MaxBy(row => row.Version);
            if (newest is null) return Edit<Credential>.Refused(ApiError.NotFound, "The credential was not found.");
            if (author.Seen is not null && author.Seen != newest.Version) return CreateConflict(id);

            foreach (var row in rows)
            {
                if (!await store.Remove(row, CreateAuditEntry(author, "credential.remove", row))) return CreateConflict(id);
                await values.Remove(GetSealedName(row));
            }

            await directory.Refresh(CancellationToken.None);
            return new(newest);
        }
        finally
        {
            _writeLock.Release();
        }
    }

    /// <summary>Re-encrypts all stored values of the installation with the newest key. Idempotent.</summary>
    public async Task<Rekeyed> RekeyAsync(Author author, CancellationToken cancellationToken)
    {
        var result = await values.Rekey(cancellationToken);
        var detail = FormattableString.Invariant($"{result.Count} values re-encrypted, {result.Left.Count} remaining");
        await audit.Write(author.CreateAuditEntry(time.GetUtcNow(), "installation.rekey", result.KeyId, detail), CancellationToken.None);
        // The names go only to the log, because they may belong to another tenant.
        if (result.Left.Count > 0) LogUnreadableValues(string.Join(", ", result.Left));
        return result;
    }

    private static Edit<Credential> CreateConflict(string id) =>
        Edit<Credential>.Refused(ApiError.VersionConflict, $"Another request changed the credential {id}. Reload it and try again.");

    private static SealedName GetSealedName(Credential credential) => SealedName.OfCredential(
        credential.Tenant.Value, credential.CredentialId, WireNames<TargetEnvironment>.Name(credential.Scope), credential.Version);

    private AuditEntry CreateAuditEntry(Author author, string action, Credential credential)
    {
        var detail = FormattableString.Invariant(
            $"version {credential.Version}, scope {credential.Scope}, source {credential.Source}, capability {credential.Capability ?? "none"}");
        return author.CreateAuditEntry(time.GetUtcNow(), action, credential.CredentialId, detail);
    }

    [LoggerMessage(5432, LogLevel.Error, "No key on this server can decrypt these values, so they stay encrypted with an older key: {Values}")]
    private partial void LogUnreadableValues(string values);
}
