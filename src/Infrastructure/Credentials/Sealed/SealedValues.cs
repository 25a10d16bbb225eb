using System.Security.Cryptography;
using Cavra.Actors.Credentials.Memory;

namespace Cavra.Actors.Credentials.Sealed;

/// <summary>
/// Stores the secrets that all servers share as database rows, encrypted with a key from each server's key file. Decrypted values are never
/// cached, so a change on one server takes effect immediately on the others.
/// </summary>
/// <param name="isAlone">Whether this is the installation's only server. If so, it creates a key when the first value is stored.</param>
public sealed class SealedValues(ISealedRows rows, InstallationKey key, bool isAlone)
{
    private const int Attempts = 3;

    public bool HasKey => key.Exists;

    /// <summary>Deletes the values encrypted with a permanently lost key. Does nothing if this server has the key.</summary>
    /// <returns>The number of values deleted.</returns>
    public async Task<int> GiveUp(string keyId) => key.Has(keyId) ? 0 : await rows.Forget(keyId);

    /// <summary>Verifies that this server has the installation's active encryption key.</summary>
    /// <param name="needed">The kinds of value that this server decrypts. The key file may be absent if no such values exist.</param>
    /// <exception cref="SealedValueException">The key file has a different key, is missing or is unusable.</exception>
    public async Task Check(IEnumerable<string> needed, CancellationToken cancellationToken)
    {
        if (key.Exists) key.Read();
        if (await rows.SealingKey(cancellationToken) is not { } used || key.Has(used)) return;
        if (key.Exists) throw key.Unknown(used);
        foreach (var kind in needed)
            if ((await rows.All(kind, cancellationToken)).Count > 0) throw key.Unknown(used);
    }

    /// <summary>Encrypts and stores a value. Returns false if the name already has a value.</summary>
    /// <param name="mayMakeKey">Whether to create a key if the installation has none, even though it may have other servers.</param>
    /// <exception cref="SealedValueException">No encryption key is available.</exception>
    public async Task<bool> Put(SealedName name, ReadOnlyMemory<byte> value, bool mayMakeKey = false)
    {
        var used = "";
        for (var attempt = 0; attempt < Attempts; attempt++)
        {
            // Retry only if the active key changed since the previous attempt.
            if (await UsedKey(mayMakeKey) is var now && now == used) return false;
            used = now;
            if (await rows.Add(key.Seal(used, name, value.Span))) return true;
        }

        return false;
    }

    /// <summary>Loads a value and decrypts it into locked memory, which the caller must wipe.</summary>
    /// <exception cref="SealedValueException">The value is missing, was modified, or needs a key that this server does not have.</exception>
    /// <exception cref="SecretMemoryException">Memory cannot be locked.</exception>
    public async Task<SecretBuffer> Open(SealedName name, CancellationToken cancellationToken) =>
        key.Open(
            await rows.Find(name, cancellationToken)
                ?? throw new SealedValueException("sealed_value_missing",
                    $"the value of {name.Kind} {name.Id} is not in the database. Set the value again"));

    /// <summary>Decrypts a row into locked memory, which the caller must wipe.</summary>
    /// <exception cref="SealedValueException">The value was modified or needs a key that this server does not have.</exception>
    /// <exception cref="SecretMemoryException">Memory cannot be locked.</exception>
    public SecretBuffer Open(SealedRow row) => key.Open(row);

    /// <summary>Returns all rows of a kind, oldest first.</summary>
    public Task<IReadOnlyList<SealedRow>> All(string kind, CancellationToken cancellationToken) => rows.All(kind, cancellationToken);

    /// <summary>
    /// Stores an installation key as the next version after the known rows. Returns false if another server stored that version first.
    /// </summary>
    /// <exception cref="SealedValueException">This server does not have the active encryption key.</exception>
    public Task<bool> Append(string kind, ReadOnlyMemory<byte> value, IReadOnlyList<SealedRow> known) =>
        Put(SealedName.OfInstallation(kind, known.Count > 0 ? known[^1].Name.Version + 1 : 1), value, mayMakeKey: true);

    /// <summary>Removes all versions of a name up to and including the given version.</summary>
    public Task Remove(SealedName name) => rows.Remove(name);

    /// <summary>
    /// Activates the newest key in the key file and re-encrypts every value with it. Values remain readable throughout, and the next call
    /// resumes an interrupted rotation.
    /// </summary>
    /// <exception cref="SealedValueException">This server is missing a required key.</exception>
    public async Task<Rekeyed> Rekey(CancellationToken cancellationToken)
    {
        var used = await UsedKey(mayMakeKey: false);
        key.Read();
        var newest = key.Newest;
        if (used != newest) await rows.UseKey(used, newest);
        var (count, left) = (0, new List<string>());
        SealedName? after = null;
        while (await rows.Others(newest, after, cancellationToken) is { Count: > 0 } page)
        {
            after = page[^1].Name;
            foreach (var row in page)
            {
                try
                {
                    using var value = key.Open(row);
                    if (await rows.Replace(key.Seal(newest, row.Name, value.GetSpan()), row.KeyId)) count++;
                }
                catch (SealedValueException)
                {
                    left.Add($"{row.Name.Kind} {row.Name.Id}");
                }
            }
        }

        return new(newest, count, left);
    }

    private async Task<string> UsedKey(bool mayMakeKey)
    {
        if (await rows.SealingKey(CancellationToken.None) is { } known) return key.Has(known) ? known : throw key.Unknown(known);
        var isMade = false;
        if (!key.Exists)
        {
            if (!isAlone && !mayMakeKey)
                throw new SealedValueException("installation_key_missing",
                    $"the servers in this cluster do not share an encryption key yet. {key.HowToMake}");
            isMade = key.Create();
        }

        key.Read();
        await rows.UseKey(null, key.Newest);
        var used = await rows.SealingKey(CancellationToken.None) ?? throw new CryptographicException("could not save the key ID to the database");
        if (key.Has(used)) return used;
        // Another server registered a different key first. Delete the file just created so that this server does not load it at the next
        // startup.
        if (isMade) File.Delete(key.FilePath);
        throw key.Unknown(used);
    }
}

/// <summary>The result of rotating the encryption key.</summary>
/// <param name="KeyId">The ID of the key that is now active.</param>
/// <param name="Count">The number of values that were re-encrypted.</param>
/// <param name="Left">The values that this server could not decrypt. They are unchanged.</param>
public sealed record Rekeyed(string KeyId, int Count, IReadOnlyList<string> Left);
