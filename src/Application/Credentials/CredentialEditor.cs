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
    SealedValueService values,
    IAuditLog audit,
    TimeProvider time,
    ILogger<CredentialEditor> logger) : IDisposable
{
    // Writes are serialized, so that two concurrent requests to this server each get their own version.
    private readonly SemaphoreSlim _writeLock = new(1, 1);

    /// <inheritdoc/>
    public void Dispose() => _writeLock.Dispose();

    /// <summary>Returns the rows of a credential, optionally for one environment only.</summary>
    public async Task<IReadOnlyList<Credential>> FindCredentialRowsAsync(
        TenantId tenant, string id, TargetEnvironment? scope, CancellationToken cancellationToken) =>
        [.. (await store.FindByIdAsync(tenant, id, cancellationToken)).Where(row => scope is null || row.Scope == scope)];

    /// <summary>Stores a new version. <paramref name="value"/> is null if Vault holds the value.</summary>
    public async Task<EditResult<Credential>> PutCredentialAsync(
        ChangeAuthor author, Credential credential, SecretBuffer? value, CancellationToken cancellationToken)
    {
        await _writeLock.WaitAsync(cancellationToken);
        try
        {
            var stored = await FindCredentialRowsAsync(credential.Tenant, credential.CredentialId, credential.Scope, cancellationToken);
            var version = stored is [var current] ? current.Version : 0;
            if (author.ExpectedVersion is not null && author.ExpectedVersion != version) return CreateConflict(credential.CredentialId);

            var next = credential with { Version = Math.Max(version + 1, credential.UpdatedAt.ToUnixTimeMilliseconds()) };
            // Store the value first: no step could use a row that has no value.
            if (value is not null && !await values.TryAddValueAsync(GetSealedName(next), value.Memory)) return CreateConflict(next.CredentialId);
            if (!await store.TrySaveAsync(next, version, CreateAuditEntry(author, "credential.put", next)))
            {
                if (value is not null) await values.RemoveUpToVersionAsync(GetSealedName(next));
                return CreateConflict(next.CredentialId);
            }

            await values.RemoveUpToVersionAsync(GetSealedName(value is null ? next : next with { Version = next.Version - 1 }));
            await directory.PublishChangeAsync(author.Actor.Tenant);
            return new(next) { IsNew = stored.Count == 0 };
        }
        finally
        {
            _writeLock.Release();
        }
    }

    /// <summary>Removes a credential and its values, optionally for one environment only.</summary>
    public async Task<EditResult<Credential>> RemoveCredentialAsync(
        ChangeAuthor author, string id, TargetEnvironment? scope, CancellationToken cancellationToken)
    {
        await _writeLock.WaitAsync(cancellationToken);
        try
        {
            var rows = await FindCredentialRowsAsync(author.Actor.Tenant, id, scope, cancellationToken);
            var newest = rows.MaxBy(row => row.Version);
            if (newest is null) return EditResult<Credential>.FromRefusal(ApiError.NotFound, "The credential was not found.");
            if (author.ExpectedVersion is not null && author.ExpectedVersion != newest.Version) return CreateConflict(id);

            foreach (var row in rows)
            {
                if (!await store.TryRemoveAsync(row, CreateAuditEntry(author, "credential.remove", row))) return CreateConflict(id);
                await values.RemoveUpToVersionAsync(GetSealedName(row));
            }

            await directory.PublishChangeAsync(author.Actor.Tenant);
            return new(newest);
        }
        finally
        {
            _writeLock.Release();
        }
    }

    /// <summary>Re-encrypts all stored values of the installation with the newest key. Idempotent.</summary>
    public async Task<KeyRotationResult> RekeyAllValuesAsync(ChangeAuthor author, CancellationToken cancellationToken)
    {
        var result = await values.RotateKeyAsync(cancellationToken);
        var detail = FormattableString.Invariant($"{result.ReencryptedCount} values re-encrypted, {result.SkippedValues.Count} remaining");
        await audit.WriteEntryAsync(author.CreateAuditEntry(time.GetUtcNow(), "installation.rekey", result.KeyId, detail), CancellationToken.None);
        // The names go only to the log, because they may belong to another tenant.
        if (result.SkippedValues.Count > 0) LogUnreadableValues(string.Join(", ", result.SkippedValues));
        return result;
    }

    private static EditResult<Credential> CreateConflict(string id) =>
        EditResult<Credential>.FromRefusal(ApiError.VersionConflict, $"Another request changed the credential {id}. Reload it and try again.");

    private static SealedValueName GetSealedName(Credential credential) => SealedValueName.ForCredential(
        credential.Tenant.Value, credential.CredentialId, WireNames<TargetEnvironment>.GetName(credential.Scope), credential.Version);

    private AuditEntry CreateAuditEntry(ChangeAuthor author, string action, Credential credential)
    {
        var detail = FormattableString.Invariant(
            $"version {credential.Version}, scope {credential.Scope}, source {credential.Source}, capability {credential.Capability ?? "none"}");
        return author.CreateAuditEntry(time.GetUtcNow(), action, credential.CredentialId, detail);
    }

    [LoggerMessage(5432, LogLevel.Error, "Failed to re-encrypt these values because no key on this server can decrypt them: {Values}")]
    private partial void LogUnreadableValues(string values);
}
