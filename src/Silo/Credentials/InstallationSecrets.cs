using Cavra.Actors.Credentials.Sealed;
using Cavra.Actors.Evidence.Signing;
using Cavra.Actors.Installation.Files;
using Cavra.Actors.Silo.Evidence;
using Cavra.Actors.Silo.Settings;
using Cavra.Actors.Storage;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.Silo.Credentials;

/// <summary>
/// The secrets that all servers of an installation share. They are stored encrypted in the database, and each server has the key in a file.
/// Secrets that earlier releases stored in this server's data directory are migrated before the server starts.
/// </summary>
public sealed partial class InstallationSecrets : IDisposable
{
    private readonly InstallationKeyRing _key;
    private readonly DataDirectory _data;
    private readonly EvidenceKeyRing? _evidence;

    private InstallationSecrets(SealedValueService values, InstallationKeyRing key, DataDirectory data, EvidenceKeyRing? evidence) =>
        (Values, _key, _data, _evidence) = (values, key, data, evidence);

    /// <summary>The encrypted store of credential values and keys.</summary>
    public SealedValueService Values { get; }

    /// <summary>The evidence signing keys. A server with the <c>worker</c> role has none.</summary>
    public EvidenceKeyRing Evidence => _evidence ?? throw new InvalidOperationException("The evidence signing key is not available on workers.");

    /// <summary>Validates this server's key and migrates legacy secrets from its data directory.</summary>
    /// <exception cref="SealedValueException">The key is missing or belongs to another installation.</exception>
    internal static async Task<InstallationSecrets> OpenAndMigrateAsync(
        PostgresStorage storage, SiloSettings settings, DataDirectory data, ILoggerFactory loggers, CancellationToken cancellationToken)
    {
        var key = new InstallationKeyRing(settings.KeyFile ?? data.InstallationKeyPath, isConfigured: settings.KeyFile is not null);
        try
        {
            var values = new SealedValueService(storage.SealedRows, key, isSingleServer: !settings.Cluster.IsShared);
            if (settings.LostKeyId is { } lostKeyId && await values.DiscardLostKeyAsync(lostKeyId) is var count and > 0)
                LogValuesDiscarded(loggers.CreateLogger<InstallationSecrets>(), count, lostKeyId);
            // A server with only the silo role does not lease credentials.
            var leasesCredentials = settings.Cluster.Role != ClusterRole.Silo;
            await values.VerifyActiveKeyAsync(leasesCredentials ? [SealedValueKinds.Credential] : [], cancellationToken);
            if (leasesCredentials)
                await new LegacyCredentialMigrator(storage, values, data, loggers.CreateLogger<LegacyCredentialMigrator>())
                    .MigrateToDatabaseAsync(cancellationToken);
            var signsEvidence = settings.Cluster.Role != ClusterRole.Worker;
            var evidence = signsEvidence ? await EvidenceKeyStore.LoadAndPublishKeysAsync(values, settings, data, cancellationToken) : null;
            return new InstallationSecrets(values, key, data, evidence);
        }
        catch
        {
            key.Dispose();
            throw;
        }
    }

    /// <summary>Loads the evidence keys that other servers have added since the last load.</summary>
    public async Task ReloadEvidenceKeysAsync(CancellationToken cancellationToken)
    {
        var previousCount = Evidence.LocalKeys.Length;
        foreach (var stored in await EvidenceKeyStore.ReadStoredKeysAsync(Values, cancellationToken)) Evidence.AddLocalKey(stored);
        if (Evidence.LocalKeys.Length > previousCount) EvidenceKeyStore.PublishPublicKeys(Evidence, _data);
        await ReloadTransitKeysAsync(cancellationToken);
    }

    /// <summary>Loads the public keys of the transit key versions that other servers have started to sign with.</summary>
    internal async Task ReloadTransitKeysAsync(CancellationToken cancellationToken)
    {
        if (await TransitPublicKeyStore.LoadNewKeysAsync(Values, Evidence, cancellationToken)) EvidenceKeyStore.PublishPublicKeys(Evidence, _data);
    }

    /// <summary>Stores and publishes the public key of a transit key version. Call this before the version signs anything.</summary>
    /// <returns>The key, which <see cref="Evidence"/> owns.</returns>
    /// <exception cref="SealedValueException">This server lacks the installation key.</exception>
    internal async Task<EvidencePublicKey> RegisterTransitKeyAsync(string pem, int version)
    {
        using var offered = EvidencePublicKey.FromPem(pem);
        if (Evidence.FindTransitKey(offered.KeyId) is null) await TransitPublicKeyStore.SaveKeyAsync(Values, offered, version);
        var key = Evidence.AddTransitKey(pem);
        if (Evidence.MarkAsSigning(key)) EvidenceKeyStore.PublishPublicKeys(Evidence, _data);
        return key;
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _key.Dispose();
        _evidence?.Dispose();
    }

    [LoggerMessage(2236, LogLevel.Warning, "Discarded {Count} encrypted values because their encryption key {KeyId} was marked as lost")]
    private static partial void LogValuesDiscarded(ILogger log, int count, string keyId);
}
