namespace Cavra.Actors.Credentials.Sealed;

/// <summary>An encrypted value as stored in the database.</summary>
/// <param name="Name">The identity that the value is bound to.</param>
/// <param name="KeyId">The ID of the key that decrypts the value.</param>
/// <param name="Content">The nonce, authentication tag and ciphertext, in that order.</param>
public sealed record SealedRow(SealedValueName Name, string KeyId, byte[] Content)
{
    /// <summary>Returns the row's name and key ID, without its content.</summary>
    public override string ToString() => $"{Name} under {KeyId}";
}

/// <summary>Stores the encrypted values that all servers of an installation share. The store never receives plaintext or keys.</summary>
public interface ISealedRowStore
{
    /// <summary>Returns the ID of the key that encrypts new values, or null if none is set yet.</summary>
    Task<string?> GetActiveKeyIdAsync(CancellationToken cancellationToken);

    /// <summary>Sets the active encryption key, unless the current one differs from <paramref name="expectedKeyId"/>.</summary>
    Task SetActiveKeyAsync(string? expectedKeyId, string keyId);

    /// <summary>Adds a row. Returns false if the name already exists or the row's key is no longer active.</summary>
    Task<bool> TryAddAsync(SealedRow row);

    /// <summary>Returns the row with this name, or null if there is none.</summary>
    Task<SealedRow?> FindByNameAsync(SealedValueName name, CancellationToken cancellationToken);

    /// <summary>Returns all rows of a kind across all tenants, in ascending version order.</summary>
    Task<IReadOnlyList<SealedRow>> ListByKindAsync(string kind, CancellationToken cancellationToken);

    /// <summary>Removes all versions of a name up to and including the given version.</summary>
    Task RemoveUpToVersionAsync(SealedValueName name);

    /// <summary>
    /// Returns one page of the rows that are encrypted with any other key, ordered by name and starting after <paramref name="after"/>.
    /// </summary>
    Task<IReadOnlyList<SealedRow>> ListWithOtherKeysAsync(string keyId, SealedValueName? after, CancellationToken cancellationToken);

    /// <summary>
    /// Replaces a row with its re-encrypted version. Returns false if the row encrypted with the previous key no longer exists.
    /// </summary>
    Task<bool> TryReplaceAsync(SealedRow row, string previousKeyId);

    /// <summary>Deletes every row encrypted with a key, and the record of the key's ID.</summary>
    /// <returns>The number of rows deleted.</returns>
    Task<int> DeleteByKeyAsync(string keyId);
}
