using Cavra.Actors.WorkerAgent.Hosting;
using Cavra.Actors.WorkerGateway;

namespace Cavra.Actors.ApiHost.Hosting;

/// <summary>
/// Lets a server with the <c>worker</c> role finish its sessions before it stops. The first SIGTERM or SIGINT drains the worker, and a
/// second signal stops it immediately. While draining, the server still serves health checks and metrics and stays connected to the
/// cluster.
/// </summary>
internal sealed class WorkerDrainHostLifetime(IServiceProvider services, IHostApplicationLifetime lifetime) : IHostLifetime, IDisposable
{
    private readonly ShutdownSignalListener _signals = new();

    /// <inheritdoc/>
    public Task WaitForStartAsync(CancellationToken cancellationToken)
    {
        _ = StopWhenDrainedAsync();
        return Task.CompletedTask;
    }

    /// <inheritdoc/>
    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <inheritdoc/>
    public void Dispose() => _signals.Dispose();

    private async Task StopWhenDrainedAsync()
    {
        await _signals.FirstSignal;
        try
        {
            await services.GetRequiredService<ClusterWorkerService>().DrainWorkerAsync(_signals.SecondSignal);
        }
        finally
        {
            lifetime.StopApplication();
        }
    }
}
