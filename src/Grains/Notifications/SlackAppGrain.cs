using Cavra.Actors.Application.Notifications;
using Cavra.Actors.Notifications;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Grains.Notifications;

/// <inheritdoc cref="ISlackApp"/>
[GrainType("slackapp")]
internal sealed class SlackAppGrain(ISlackAppRunner runner) : Grain, ISlackApp, IDisposable
{
    private readonly CancellationTokenSource _stopSource = new();
    private Task _running = Task.CompletedTask;

    public Task EnsureRunningAsync()
    {
        if (_running.IsCompleted) _running = runner.RunAsync(new(this.GetPrimaryKeyString()), _stopSource.Token);
        return Task.CompletedTask;
    }

    public Task<ImmutableArray<NamedValue>> ListProblemsAsync() => runner.ListProblemsAsync(new(this.GetPrimaryKeyString()), _stopSource.Token);

    public override Task OnDeactivateAsync(DeactivationReason reason, CancellationToken cancellationToken) => _stopSource.CancelAsync();

    public void Dispose() => _stopSource.Dispose();
}
