using Cavra.Actors.Credentials.Memory;
using Cavra.Actors.Credentials.Sealed;
using Cavra.Actors.Evidence.Signing;
using Cavra.Actors.Installation.Files;
using Cavra.Actors.Silo.Settings;

namespace Cavra.Actors.Silo.Evidence;

/// <summary>The evidence signing keys, stored encrypted in the database for all servers. The first key is the one that signs.</summary>
internal static class EvidenceKeyStore
{
    // Serializes writes so that an older key list cannot overwrite a newer one.
    private static readonly Lock PublishLock = new();

    /// <summary>Loads the keys. Creates one if none exists, and imports any key that an earlier release stored in the data directory.</summary>
    /// <exception cref="SealedValueException">This server lacks the key that decrypts them.</exception>
    public static async Task<EvidenceKeyRing> LoadAndPublishKeysAsync(
        SealedValueService values, SiloSettings settings, DataDirectory data, CancellationToken cancellationToken)
    {
        var keys = settings.EvidenceKeyPath is { } keyFile
            ? await LoadWithConfiguredKeyAsync(LocalEvidenceKey.FromPemFile(keyFile), values, cancellationToken)
            : await LoadOrCreateStoredKeysAsync(values, data, cancellationToken);
        await TransitPublicKeyStore.LoadNewKeysAsync(values, keys, cancellationToken);
        PublishPublicKeys(keys, data);
        return keys;
    }

    /// <summary>Writes the public keys to the data directory for users and tools on this machine.</summary>
    public static void PublishPublicKeys(EvidenceKeyRing keys, DataDirectory data)
    {
        data.EnsureCreated();
        lock (PublishLock) PrivateFile.WriteAtomically(data.EvidencePublicKeysFile, string.Concat(keys.PublicKeys.Select(k => k.Pem)));
    }

    /// <summary>Returns the stored keys, oldest first.</summary>
    public static async Task<IReadOnlyList<LocalEvidenceKey>> ReadStoredKeysAsync(SealedValueService values, CancellationToken cancellationToken) =>
        [.. (await values.ListByKindAsync(SealedValueKinds.EvidenceKey, cancellationToken)).Select(row => DecryptKey(values, row))];

    // An operator-supplied key takes precedence for signing. A server that uses one may have no installation key, and then no stored keys
    // are loaded.
    private static async Task<EvidenceKeyRing> LoadWithConfiguredKeyAsync(
        LocalEvidenceKey configured, SealedValueService values, CancellationToken cancellationToken)
    {
        var keys = new EvidenceKeyRing([configured]);
        if (!values.HasKeyFile) return keys;
        foreach (var stored in await ReadStoredKeysAsync(values, cancellationToken)) keys.AddLocalKey(stored);
        return keys;
    }

    private static async Task<EvidenceKeyRing> LoadOrCreateStoredKeysAsync(
        SealedValueService values, DataDirectory data, CancellationToken cancellationToken)
    {
        using var legacyKey = LocalEvidenceKey.LoadLegacyKey(data);
        while (true)
        {
            var rows = await values.ListByKindAsync(SealedValueKinds.EvidenceKey, cancellationToken);
            var keys = rows.Select(row => DecryptKey(values, row)).ToList();
            if (legacyKey is null ? keys.Count > 0 : keys.Any(k => k.KeyId == legacyKey.KeyId)) return new EvidenceKeyRing(keys);
            foreach (var key in keys) key.Dispose();
            using var newKey = legacyKey is null ? LocalEvidenceKey.Create() : null;
            using var exported = SecretBuffer.Create(LocalEvidenceKey.MaxExportBytes);
            exported.Truncate((legacyKey ?? newKey)!.ExportPrivateKey(exported.GetSpan()));
            // If two servers append a key concurrently, only one succeeds; the other reads that key on the next iteration.
            await values.TryAppendVersionAsync(SealedValueKinds.EvidenceKey, exported.Memory, rows);
        }
    }

    private static LocalEvidenceKey DecryptKey(SealedValueService values, SealedRow row)
    {
        using var exported = values.DecryptRow(row);
        return LocalEvidenceKey.ImportPrivateKey(exported.GetSpan());
    }
}
