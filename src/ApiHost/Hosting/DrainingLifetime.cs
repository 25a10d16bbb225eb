using Cavra.Actors.WorkerAgent.Hosting;
using Cavra.Actors.WorkerGateway;

namespace Cavra.Actors.ApiHost.Hosting;

/// <summary>
/// Lets a host with the role <c>worker</c> finish its sessions before it stops: SIGTERM or SIGINT drains it, a second one stops it at once. Until
/// then its health and metrics answer, and the cluster is there to report to.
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
