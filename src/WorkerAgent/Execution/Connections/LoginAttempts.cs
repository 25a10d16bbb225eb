using Cavra.Actors.Operations;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.WorkerAgent.Sandbox;

namespace Cavra.Actors.WorkerAgent.Execution.Connections;

/// <summary>
/// Logs in at a host, and again after a pause when its server had no room or was starting: nothing has run there before a login stands.
/// </summary>
internal sealed class LoginAttempts(ISandboxLauncher launcher, TimeProvider time)
{
    private static readonly TimeSpan FirstPause = TimeSpan.FromSeconds(0.5);
    private static readonly TimeSpan LongestPause = TimeSpan.FromSeconds(8);
    private readonly LoginPlaces _places = new();

    /// <param name="server">Stands for the server at which it logs in.</param>
    /// <param name="cancellationToken">The step's time is over, or it was stopped.</param>
    /// <returns>The connection, or the last one, which has ended and says why.</returns>
    /// <exception cref="SandboxException">There is no sandbox for it.</exception>
    /// <exception cref="OperationCanceledException">Stopped before anything was known of the host.</exception>
    internal async Task<HostConnection> LogIn(SandboxRequest request, ConnectorLogin login, string server, CancellationToken cancellationToken)
    {
        HostConnection? failed = null;
        try
        {
            for (var tries = 1; ; tries++)
            {
                var connection = await HostConnection.Open(launcher, request, () => _places.Enter(server, cancellationToken), cancellationToken);
                if (connection.IsAlive || tries >= login.MostTries(connection.Problem))
                    return connection;
                failed = connection;
                await Task.Delay(PauseAfter(tries), time, cancellationToken);
            }
        }
        catch (OperationCanceledException) when (failed is not null)
        {
            return failed;
        }
    }

    /// <summary>Growing, and different for each: hosts that were dropped together must not come back together.</summary>
    private static TimeSpan PauseAfter(int tries) =>
        RetryDelay.ApplyJitter(RetryDelay.Calculate(tries, FirstPause, LongestPause), Random.Shared.NextDouble());
}
