using Cavra.Actors.WorkerAgent.Hosting;
using Cavra.Actors.WorkerGateway;

namespace Cavra.Actors.ApiHost.Hosting;

/// <summary>
/// Lets a server with the <c>worker</c> role finish its sessions before it stops. The first SIGTERM or SIGINT drains the worker, and a
/// second signal stops it immediately. While draining, the server still serves health checks and metrics and stays connected to the
/// cluster.
/// </summary>
internal sealed class DrainingLifetime(IServiceProvider services, IHostApplicationLifetime lifetime) : IHostLifetime, IDisposable
{
    private readonly StopSignals _signals = new();

    /// <inheritdoc/>
    public Task WaitForStartAsync(CancellationToken cancellationToken)
    {
        _ = StopWhenDrained();
        return Task.CompletedTask;
    }

    /// <inheritdoc/>
    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <inheritdoc/>
    public void Dispose() => _signals.Dispose();

    private async Task StopWhenDrained()
    {
        await _signals.First;
        try
        {
            await services.GetRequiredService<ClusterWorker>().Drain(_signals.Second);
        }
        finally
        {
            lifetime.StopApplication();
        }
    }
}
