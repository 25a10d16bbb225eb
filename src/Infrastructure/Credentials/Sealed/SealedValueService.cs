using System.Security.Cryptography;
using Cavra.Actors.Credentials.Memory;

namespace Cavra.Actors.Credentials.Sealed;

/// <summary>
/// Stores the secrets that all servers share as database rows, encrypted with a key from each server's key file. Decrypted values are never
/// cached, so a change on one server takes effect immediately on the others.
/// </summary>
/// <param name="isSingleServer">Whether this is the installation's only server. If so, it creates a key when the first value is stored.</param>
public sealed class SealedValueService(ISealedRowStore rows, InstallationKeyRing keyRing, bool isSingleServer)
{
    private const int MaxAttempts = 3;

    public bool HasKeyFile => keyRing.FileExists;

    /// <summary>Deletes the values encrypted with a permanently lost key. Does nothing if this server has the key.</summary>
    /// <returns>The number of values deleted.</returns>
    public async Task<int> DiscardLostKeyAsync(string keyId) => keyRing.HasKey(keyId) ? 0 : await rows.DeleteByKeyAsync(keyId);

    /// <summary>Verifies that this server has the installation's active encryption key.</summary>
    /// <param name="requiredKinds">The kinds of value that this server decrypts. The key file may be absent if no such values exist.</param>
    /// <exception cref="SealedValueException">The key file has a different key, is missing or is unusable.</exception>
    public async Task VerifyActiveKeyAsync(IEnumerable<string> requiredKinds, CancellationToken cancellationToken)
    {
        if (keyRing.FileExists) keyRing.LoadKeys();
        if (await rows.GetActiveKeyIdAsync(cancellationToken) is not { } activeKeyId || keyRing.HasKey(activeKeyId))
            return;
        if (keyRing.FileExists) throw keyRing.CreateUnknownKeyException(activeKeyId);
        foreach (var kind in requiredKinds)
            if ((await rows.ListByKindAsync(kind, cancellationToken)).Count > 0) throw keyRing.CreateUnknownKeyException(activeKeyId);
    }

    /// <summary>Encrypts and stores a value. Returns false if the name already has a value.</summary>
    /// <param name="canCreateKey">Whether to create a key if the installation has none, even though it may have other servers.</param>
    /// <exception cref="SealedValueException">No encryption key is available.</exception>
    public async Task<bool> TryAddValueAsync(SealedValueName name, ReadOnlyMemory<byte> value, bool canCreateKey = false)
    {
        var lastKeyId = "";
        for (var attempt = 0; attempt < MaxAttempts; attempt++)
        {
            // Retry only if the active key changed since the previous attempt.
            if (await GetOrCreateActiveKeyAsync(canCreateKey) is var activeKeyId && activeKeyId == lastKeyId)
                return false;
            lastKeyId = activeKeyId;
            if (await rows.TryAddAsync(keyRing.Encrypt(lastKeyId, name, value.Span))) return true;
        }

        return false;
    }

    /// <summary>Loads a value and decrypts it into locked memory, which the caller must wipe.</summary>
    /// <exception cref="SealedValueException">The value is missing, was modified, or needs a key that this server does not have.</exception>
    /// <exception cref="SecretMemoryException">Memory cannot be locked.</exception>
    public async Task<SecretBuffer> LoadAndDecryptAsync(SealedValueName name, CancellationToken cancellationToken) =>
        keyRing.Decrypt(
            await rows.FindByNameAsync(name, cancellationToken)
                ?? throw new SealedValueException("sealed_value_missing",
                    $"the value of {name.Kind} {name.Id} is not in the database. Set the value again"));

    /// <summary>Decrypts a row into locked memory, which the caller must wipe.</summary>
    /// <exception cref="SealedValueException">The value was modified or needs a key that this server does not have.</exception>
    /// <exception cref="SecretMemoryException">Memory cannot be locked.</exception>
    public SecretBuffer DecryptRow(SealedRow row) => keyRing.Decrypt(row);

    /// <summary>Returns all rows of a kind, oldest first.</summary>
    public Task<IReadOnlyList<SealedRow>> ListByKindAsync(string kind, CancellationToken cancellationToken) =>
        rows.ListByKindAsync(kind, cancellationToken);

    /// <summary>
    /// Stores an installation key as the next version after the known rows. Returns false if another server stored that version first.
    /// </summary>
    /// <exception cref="SealedValueException">This server does not have the active encryption key.</exception>
    public Task<bool> TryAppendVersionAsync(string kind, ReadOnlyMemory<byte> value, IReadOnlyList<SealedRow> knownRows) =>
        TryAddValueAsync(SealedValueName.ForInstallation(kind, knownRows.Count > 0 ? knownRows[^1].Name.Version + 1 : 1), value, canCreateKey: true);

    /// <summary>Removes all versions of a name up to and including the given version.</summary>
    public Task RemoveUpToVersionAsync(SealedValueName name) => rows.RemoveUpToVersionAsync(name);

    /// <summary>
    /// Activates the newest key in the key file and re-encrypts every value with it. Values remain readable throughout, and the next call
    /// resumes an interrupted rotation.
    /// </summary>
    /// <exception cref="SealedValueException">This server is missing a required key.</exception>
    public async Task<KeyRotationResult> RotateKeyAsync(CancellationToken cancellationToken)
    {
        var activeKeyId = await GetOrCreateActiveKeyAsync(canCreateKey: false);
        keyRing.LoadKeys();
        var newestKeyId = keyRing.NewestKeyId;
        if (activeKeyId != newestKeyId) await rows.SetActiveKeyAsync(activeKeyId, newestKeyId);
        var (count, skipped) = (0, new List<string>());
        SealedValueName? after = null;
        while (await rows.ListWithOtherKeysAsync(newestKeyId, after, cancellationToken) is { Count: > 0 } page)
        {
            after = page[^1].Name;
            foreach (var row in page)
            {
                try
                {
                    using var value = keyRing.Decrypt(row);
                    if (await rows.TryReplaceAsync(keyRing.Encrypt(newestKeyId, row.Name, value.GetSpan()), row.KeyId)) count++;
                }
                catch (SealedValueException)
                {
                    skipped.Add($"{row.Name.Kind} {row.Name.Id}");
                }
            }
        }

        return new(newestKeyId, count, skipped);
    }

    private async Task<string> GetOrCreateActiveKeyAsync(bool canCreateKey)
    {
        if (await rows.GetActiveKeyIdAsync(CancellationToken.None) is { } existingKeyId)
            return keyRing.HasKey(existingKeyId) ? existingKeyId : throw keyRing.CreateUnknownKeyException(existingKeyId);
        var createdFile = false;
        if (!keyRing.FileExists)
        {
            if (!isSingleServer && !canCreateKey)
                throw new SealedValueException("installation_key_missing",
                    $"the servers in this cluster do not share an encryption key yet. {keyRing.CreationInstructions}");
            createdFile = keyRing.CreateKeyFileIfMissing();
        }

        keyRing.LoadKeys();
        await rows.SetActiveKeyAsync(null, keyRing.NewestKeyId);
        var activeKeyId = await rows.GetActiveKeyIdAsync(CancellationToken.None)
            ?? throw new CryptographicException("could not save the key ID to the database");
        if (keyRing.HasKey(activeKeyId)) return activeKeyId;
        // Another server registered a different key first. Delete the file just created so that this server does not load it at the next
        // startup.
        if (createdFile) File.Delete(keyRing.FilePath);
        throw keyRing.CreateUnknownKeyException(activeKeyId);
    }
}

/// <summary>The result of rotating the encryption key.</summary>
/// <param name="KeyId">The ID of the key that is now active.</param>
/// <param name="ReencryptedCount">The number of values that were re-encrypted.</param>
/// <param name="SkippedValues">The values that this server could not decrypt. They are unchanged.</param>
public sealed record KeyRotationResult(string KeyId, int ReencryptedCount, IReadOnlyList<string> SkippedValues);
