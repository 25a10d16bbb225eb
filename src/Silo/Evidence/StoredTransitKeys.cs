using Cavra.Actors.Credentials.Sealed;
using Cavra.Actors.Evidence.Signing;

namespace Cavra.Actors.Silo.Evidence;

/// <summary>
/// The public keys of the Vault transit key versions that have signed evidence. They are stored so that evidence still verifies when Vault is down or
/// has deleted the version. They are sealed so that write access to the database is not enough to add a trusted key.
/// </summary>
internal static class StoredTransitKeys
{
    /// <summary>Adds the stored keys that are not known yet.</summary>
    /// <returns>Whether any key was added.</returns>
    /// <exception cref="SealedValueException">A row was modified, or this server lacks the installation key.</exception>
    public static async Task<bool> LoadAsync(SealedValues values, EvidenceKeys keys, CancellationToken cancellationToken)
    {
        if (!values.HasKey) return false;
        var rows = await values.All(SealedKind.TransitPublicKey, cancellationToken);
        var unknown = rows.Where(row => keys.FindTransitKey(row.Name.Id) is null).OrderBy(row => row.Name.Version).ToList();
        foreach (var row in unknown)
        {
            using var pem = values.Open(row);
            keys.AddTransitKey(Encoding.ASCII.GetString(pem.GetSpan()));
        }

        return unknown.Count > 0;
    }

    /// <summary>Stores a key unless another server already has.</summary>
    /// <exception cref="SealedValueException">This server lacks the installation key.</exception>
    public static Task SaveAsync(SealedValues values, EvidencePublicKey key, int version) =>
        values.Put(new SealedName("", SealedKind.TransitPublicKey, key.KeyId, "", version), Encoding.ASCII.GetBytes(key.Pem));
}
