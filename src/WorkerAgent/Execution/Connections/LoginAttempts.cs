using Cavra.Actors.Operations;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.WorkerAgent.Sandbox;

namespace Cavra.Actors.WorkerAgent.Execution.Connections;

/// <summary>
/// Logs in to a host, and retries with backoff if its SSH server is overloaded or still starting. Retrying is safe because nothing runs on
/// the host before a login succeeds.
/// </summary>
internal sealed class LoginAttempts(ISandboxLauncher launcher, TimeProvider time)
{
    private static readonly TimeSpan FirstPause = TimeSpan.FromSeconds(0.5);
    private static readonly TimeSpan LongestPause = TimeSpan.FromSeconds(8);
    private readonly LoginPlaces _places = new();

    /// <summary>Logs in to a host with retries.</summary>
    /// <param name="server">The key that identifies the SSH server for the concurrent login limit.</param>
    /// <param name="cancellationToken">Canceled when the step times out or is stopped.</param>
    /// <returns>The open connection, or the last failed one, which holds the failure reason.</returns>
    /// <exception cref="SandboxException">The sandbox cannot be created.</exception>
    /// <exception cref="OperationCanceledException">The step was stopped before the first attempt finished.</exception>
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

    /// <summary>Returns an exponential backoff delay with jitter, so that logins that were dropped together do not retry together.</summary>
    private static TimeSpan PauseAfter(int tries) =>
        RetryDelay.ApplyJitter(RetryDelay.Calculate(tries, FirstPause, LongestPause), Random.Shared.NextDouble());
}
