using Cavra.Actors.Application.Operations;
using Cavra.Actors.Silo.Lifetime;
using Cavra.Actors.Storage.Copying;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.Silo.Credentials;

/// <summary>Encrypts the folders, input files and artifacts of earlier releases. They can be gigabytes, so the server does not wait.</summary>
internal sealed partial class OldFileEncryptionService(
    IServiceProvider services, ServerListeningSignal listening, TimeProvider time, ILogger<OldFileEncryptionService> log)
    : PeriodicService(TimeSpan.FromMinutes(10), time)
{
    private bool _isDone;

    /// <inheritdoc/>
    public override async Task RunOnceAsync(CancellationToken cancellationToken)
    {
        if (_isDone) return;
        // The stores exist only once the database is open.
        _isDone = await services.GetRequiredService<StoredFiles>().TryEncryptOldFilesAsync(cancellationToken);
        if (!_isDone) throw new IOException("The database's disk has less than 1 GiB of free space.");
    }

    /// <inheritdoc/>
    protected override Task WaitUntilReadyAsync(CancellationToken cancellationToken) => listening.WhenListening.WaitAsync(cancellationToken);

    /// <inheritdoc/>
    protected override void OnIterationFailed(Exception error, bool isFirstFailure)
    {
        if (isFirstFailure) LogEncryptionFailed(error);
    }

    [LoggerMessage(2243, LogLevel.Warning, "Could not encrypt the folders, input files and artifacts of an earlier release; will retry")]
    private partial void LogEncryptionFailed(Exception error);
}
