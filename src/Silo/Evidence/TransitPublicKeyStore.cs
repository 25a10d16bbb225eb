using Cavra.Actors.Credentials.Sealed;
using Cavra.Actors.Evidence.Signing;

namespace Cavra.Actors.Silo.Evidence;

/// <summary>
/// The public keys of the Vault transit key versions that have signed evidence. They are stored so that evidence still verifies when Vault is down or
/// has deleted the version. They are sealed so that write access to the database is not enough to add a trusted key.
/// </summary>
internal static class TransitPublicKeyStore
{
    /// <summary>Adds the stored keys that are not known yet.</summary>
    /// <returns>Whether any key was added.</returns>
    /// <exception cref="SealedValueException">A row was modified, or this server lacks the installation key.</exception>
    public static async Task<bool> LoadNewKeysAsync(SealedValueService values, EvidenceKeyRing keys, CancellationToken cancellationToken)
    {
        if (!values.HasKeyFile) return false;
        var rows = await values.ListByKindAsync(SealedValueKinds.TransitPublicKey, cancellationToken);
        var unknown = rows.Where(row => keys.FindTransitKey(row.Name.Id) is null).OrderBy(row => row.Name.Version).ToList();
        foreach (var row in unknown)
        {
            using var pem = values.DecryptRow(row);
            keys.AddTransitKey(Encoding.ASCII.GetString(pem.GetSpan()));
        }

        return unknown.Count > 0;
    }

    /// <summary>Stores a key unless another server already has.</summary>
    /// <exception cref="SealedValueException">This server lacks the installation key.</exception>
    public static Task SaveKeyAsync(SealedValueService values, EvidencePublicKey key, int version) =>
        values.TryAddValueAsync(new SealedValueName("", SealedValueKinds.TransitPublicKey, key.KeyId, "", version), Encoding.ASCII.GetBytes(key.Pem));
}
