using Cavra.Actors.Credentials.Memory;
using Cavra.Actors.Credentials.Sealed;
using Cavra.Actors.Evidence.Signing;
using Cavra.Actors.Installation.Files;
using Cavra.Actors.Silo.Settings;

namespace Cavra.Actors.Silo.Evidence;

/// <summary>The evidence signing keys, stored encrypted in the database for all servers. The first key is the one that signs.</summary>
internal static class StoredEvidenceKeys
{
    // Serializes writes so that an older key list cannot overwrite a newer one.
    private static readonly Lock PublishGate = new();

    /// <summary>Loads the keys. Creates one if none exists, and imports any key that an earlier release stored in the data directory.</summary>
    /// <exception cref="SealedValueException">This server lacks the key that decrypts them.</exception>
    public static async Task<EvidenceKeys> Open(SealedValues values, SiloSettings settings, DataDirectory data, CancellationToken cancellationToken)
    {
        var keys = settings.EvidenceKey is { } given
            ? await WithGiven(EvidenceKey.Read(given), values, cancellationToken)
            : await Stored(values, data, cancellationToken);
        await StoredTransitKeys.LoadAsync(values, keys, cancellationToken);
        Publish(keys, data);
        return keys;
    }

    /// <summary>Writes the public keys to the data directory for users and tools on this machine.</summary>
    public static void Publish(EvidenceKeys keys, DataDirectory data)
    {
        data.Create();
        lock (PublishGate) PrivateFile.Write(data.EvidencePublicKeys, string.Concat(keys.PublicKeys.Select(k => k.Pem)));
    }

    /// <summary>Returns the stored keys, oldest first.</summary>
    public static async Task<IReadOnlyList<EvidenceKey>> Read(SealedValues values, CancellationToken cancellationToken) =>
        [.. (await values.All(SealedKind.EvidenceKey, cancellationToken)).Select(row => Open(values, row))];

    // An operator-supplied key takes precedence for signing. A server that uses one may have no installation key, and then no stored keys
    // are loaded.
    private static async Task<EvidenceKeys> WithGiven(EvidenceKey given, SealedValues values, CancellationToken cancellationToken)
    {
        var keys = new EvidenceKeys([given]);
        if (!values.HasKey) return keys;
        foreach (var stored in await Read(values, cancellationToken)) keys.Add(stored);
        return keys;
    }

    private static async Task<EvidenceKeys> Stored(SealedValues values, DataDirectory data, CancellationToken cancellationToken)
    {
        using var former = EvidenceKey.Load(data);
        while (true)
        {
            var rows = await values.All(SealedKind.EvidenceKey, cancellationToken);
            var keys = rows.Select(row => Open(values, row)).ToList();
            if (former is null ? keys.Count > 0 : keys.Any(k => k.KeyId == former.KeyId)) return new EvidenceKeys(keys);
            foreach (var key in keys) key.Dispose();
            using var made = former is null ? EvidenceKey.Create() : null;
            using var exported = SecretBuffer.Create(EvidenceKey.ExportLimit);
            exported.Shorten((former ?? made)!.Export(exported.GetSpan()));
            // If two servers append a key concurrently, only one succeeds; the other reads that key on the next iteration.
            await values.Append(SealedKind.EvidenceKey, exported.Memory, rows);
        }
    }

    private static EvidenceKey Open(SealedValues values, SealedRow row)
    {
        using var exported = values.Open(row);
        return EvidenceKey.Import(exported.GetSpan());
    }
}
