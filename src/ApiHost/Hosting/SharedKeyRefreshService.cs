using Cavra.Actors.Application.Operations;
using Cavra.Actors.Silo.Lifetime;

namespace Cavra.Actors.ApiHost.Hosting;

/// <summary>Periodically loads evidence keys and worker CAs added by servers that joined the cluster after this server started.</summary>
internal sealed partial class SharedKeyRefreshService(
    SiloStorage storage, IEnumerable<WorkerCertificateAuthorityStore> authorities, TimeProvider time, ILogger<SharedKeyRefreshService> logger)
    : PeriodicService(TimeSpan.FromSeconds(30), time)
{
    /// <inheritdoc/>
    public override async Task RunOnceAsync(CancellationToken cancellationToken)
    {
        foreach (var authoritySet in authorities) authoritySet.RenewPortCertificateIfDue(TimeProvider.System.GetUtcNow());
        if (storage.Secrets.Values.HasKeyFile) await storage.Secrets.ReloadEvidenceKeysAsync(cancellationToken);
        foreach (var authoritySet in authorities) await authoritySet.ReloadAuthoritiesAsync(storage.Secrets.Values, cancellationToken);
    }

    /// <inheritdoc/>
    protected override void OnIterationFailed(Exception error, bool isFirstFailure) => LogKeyReloadFailed(error.Message);

    [LoggerMessage(5431, LogLevel.Warning, "Failed to reload the shared keys; continuing with the keys already loaded: {Problem}")]
    private partial void LogKeyReloadFailed(string problem);
}
