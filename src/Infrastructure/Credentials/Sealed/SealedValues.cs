using System.Security.Cryptography;
using Cavra.Actors.Credentials.Memory;

namespace Cavra.Actors.Credentials.Sealed;

/// <summary>
/// Secrets that all hosts of an installation share: rows of the database, sealed under a key that lies in a file on each host. Nothing that was
/// opened is kept, so a value that was put or removed through one host counts at once at the others.
/// </summary>
/// <param name="rows">The database.</param>
/// <param name="key">The key file.</param>
/// <param name="isAlone">Whether this is the installation's only host, which makes a key when the first value comes.</param>
public sealed class SealedValues(ISealedRows rows, InstallationKey key, bool isAlone)
{
    private const int Attempts = 3;

    /// <summary>Whether this host has a key file.</summary>
    public bool HasKey => key.Exists;

    /// <summary>Gives up what was sealed under a key that is lost for good. One that this host has is not lost.</summary>
    /// <returns>How many values there were.</returns>
    public async Task<int> GiveUp(string keyId) => key.Has(keyId) ? 0 : await rows.Forget(keyId);

    /// <summary>Looks whether this host's key is the one that the installation uses.</summary>
    /// <param name="needed">The kinds that this host opens; without values of them it may have no key file.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <exception cref="SealedValueException">It is another one, is missing, or cannot be used.</exception>
    public async Task Check(IEnumerable<string> needed, CancellationToken cancellationToken)
    {
        if (key.Exists) key.Read();
        if (await rows.SealingKey(cancellationToken) is not { } used || key.Has(used)) return;
        if (key.Exists) throw key.Unknown(used);
        foreach (var kind in needed)
            if ((await rows.All(kind, cancellationToken)).Count > 0) throw key.Unknown(used);
    }

    /// <summary>Seals a value under a name that has none yet. False when it has.</summary>
    /// <param name="name">What it is bound to.</param>
    /// <param name="value">The value.</param>
    /// <param name="mayMakeKey">Whether an installation without a key gets one now, although it may have further hosts.</param>
    /// <exception cref="SealedValueException">There is no key to seal with.</exception>
    public async Task<bool> Put(SealedName name, ReadOnlyMemory<byte> value, bool mayMakeKey = false)
    {
        var used = "";
        for (var attempt = 0; attempt < Attempts; attempt++)
        {
            // Another key may have come into use in between.
            if (await UsedKey(mayMakeKey) is var now && now == used) return false;
            used = now;
            if (await rows.Add(key.Seal(used, name, value.Span))) return true;
        }

        return false;
    }

    /// <summary>Opens a value into locked memory; the caller wipes it.</summary>
    /// <exception cref="SealedValueException">It is not there, was changed, or is sealed under a key that this host does not have.</exception>
    /// <exception cref="SecretMemoryException">Memory cannot be locked.</exception>
    public async Task<SecretBuffer> Open(SealedName name, CancellationToken cancellationToken) =>
        key.Open(
            await rows.Find(name, cancellationToken)
                ?? throw new SealedValueException("sealed_value_missing",
                    $"the value of {name.Kind} {name.Id} is not in the database. Set the value again"));

    /// <summary>Opens a value into locked memory; the caller wipes it.</summary>
    /// <exception cref="SealedValueException">It was changed, or is sealed under a key that this host does not have.</exception>
    /// <exception cref="SecretMemoryException">Memory cannot be locked.</exception>
    public SecretBuffer Open(SealedRow row) => key.Open(row);

    /// <summary>All values of a kind, the first one first.</summary>
    public Task<IReadOnlyList<SealedRow>> All(string kind, CancellationToken cancellationToken) => rows.All(kind, cancellationToken);

    /// <summary>Adds a key of the installation's own after those that were read. False when another host did so meanwhile.</summary>
    /// <exception cref="SealedValueException">This host lacks the key that seals.</exception>
    public Task<bool> Append(string kind, ReadOnlyMemory<byte> value, IReadOnlyList<SealedRow> known) =>
        Put(SealedName.OfInstallation(kind, known.Count > 0 ? known[^1].Name.Version + 1 : 1), value, mayMakeKey: true);

    /// <summary>Removes a name's values up to this version.</summary>
    public Task Remove(SealedName name) => rows.Remove(name);

    /// <summary>
    /// Makes the newest key of the file the one that seals, and seals everything anew under it. Every value opens all the time, and when this was
    /// interrupted, the next call goes on.
    /// </summary>
    /// <exception cref="SealedValueException">This host lacks a key.</exception>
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
        // Another host with another file was first. This one must not find its own at the next start.
        if (isMade) File.Delete(key.FilePath);
        throw key.Unknown(used);
    }
}

/// <summary>How a change of the key went.</summary>
/// <param name="KeyId">The key under which everything is sealed now.</param>
/// <param name="Count">How many values were sealed anew.</param>
/// <param name="Left">Values that no key of this host opens; they are as they were.</param>
public sealed record Rekeyed(string KeyId, int Count, IReadOnlyList<string> Left);
