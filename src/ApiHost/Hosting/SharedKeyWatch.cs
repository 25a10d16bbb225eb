using Cavra.Actors.Application.Operations;
using Cavra.Actors.Silo.Lifetime;

namespace Cavra.Actors.ApiHost.Hosting;

/// <summary>Periodically loads evidence keys and worker CAs added by servers that joined the cluster after this server started.</summary>
internal sealed partial class SharedKeyWatch(
    SiloStorage storage, IEnumerable<WorkerAuthorities> authorities, TimeProvider time, ILogger<SharedKeyWatch> log)
    : RepeatedWork(TimeSpan.FromSeconds(30), time)
{
    /// <inheritdoc/>
    public override async Task Look(CancellationToken cancellationToken)
    {
        if (storage.Secrets.Values.HasKey) await storage.Secrets.Refresh(cancellationToken);
        foreach (var known in authorities) await known.Refresh(storage.Secrets.Values, cancellationToken);
    }

    /// <inheritdoc/>
    protected override void Failed(Exception error, bool isFirst) => LogNotRead(error.Message);

    [LoggerMessage(5431, LogLevel.Warning, "Failed to reload the shared keys; continuing with the keys already loaded: {Problem}")]
    private partial void LogNotRead(string problem);
}
