using Cavra.Actors.Credentials.Memory;
using Cavra.Actors.Credentials.Sealed;
using Cavra.Actors.Evidence.Signing;
using Cavra.Actors.Installation.Files;
using Cavra.Actors.Silo.Settings;

namespace Cavra.Actors.Silo.Evidence;

/// <summary>The keys that sign evidence, sealed in the database for all hosts. The first one signs.</summary>
internal static class StoredEvidenceKeys
{
    // An older list must not replace a newer one.
    private static readonly Lock PublishGate = new();

    /// <summary>Reads them; makes one when there is none, and adds the one that an earlier release kept in the data directory.</summary>
    /// <exception cref="SealedValueException">This host lacks the key that opens them.</exception>
    public static async Task<EvidenceKeys> Open(SealedValues values, SiloSettings settings, DataDirectory data, CancellationToken cancellationToken)
    {
        var keys = settings.EvidenceKey is { } given
            ? await WithGiven(EvidenceKey.Read(given), values, cancellationToken)
            : await Stored(values, data, cancellationToken);
        await StoredTransitKeys.LoadAsync(values, keys, cancellationToken);
        Publish(keys, data);
        return keys;
    }

    /// <summary>Writes the public halves for people and tools on this machine.</summary>
    public static void Publish(EvidenceKeys keys, DataDirectory data)
    {
        data.Create();
        lock (PublishGate) PrivateFile.Write(data.EvidencePublicKeys, string.Concat(keys.PublicKeys.Select(k => k.Pem)));
    }

    /// <summary>The stored ones, the first one first.</summary>
    public static async Task<IReadOnlyList<EvidenceKey>> Read(SealedValues values, CancellationToken cancellationToken) =>
        [.. (await values.All(SealedKind.EvidenceKey, cancellationToken)).Select(row => Open(values, row))];

    // An operator's own key signs. A host that has no other may have no installation's key either.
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
            // Of two hosts that store one at once, the second one looks again.
            await values.Append(SealedKind.EvidenceKey, exported.Memory, rows);
        }
    }

    private static EvidenceKey Open(SealedValues values, SealedRow row)
    {
        using var exported = values.Open(row);
        return EvidenceKey.Import(exported.GetSpan());
    }
}
