using Cavra.Actors.Operations;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.WorkerAgent.Sandbox;

namespace Cavra.Actors.WorkerAgent.Hosts.Connections;

/// <summary>
/// Logs in to a host, and retries with backoff if its SSH server is overloaded or still starting. Retrying is safe because nothing runs on
/// the host before a login succeeds.
/// </summary>
internal sealed class SshLoginRetrier(ISandboxLauncher launcher, TimeProvider time)
{
    private static readonly TimeSpan InitialRetryDelay = TimeSpan.FromSeconds(0.5);
    private static readonly TimeSpan MaxRetryDelay = TimeSpan.FromSeconds(8);
    private readonly SshLoginLimiter _loginLimiter = new();

    /// <summary>Logs in to a host with retries.</summary>
    /// <param name="serverKey">The key that identifies the SSH server for the concurrent login limit.</param>
    /// <param name="cancellationToken">Canceled when the step times out or is stopped.</param>
    /// <returns>The open connection, or the last failed one, which holds the failure reason.</returns>
    /// <exception cref="SandboxException">The sandbox cannot be created.</exception>
    /// <exception cref="OperationCanceledException">The step was stopped before the first attempt finished.</exception>
    internal async Task<SshHostConnection> LogInWithRetryAsync(
        SandboxRequest request, ConnectorLogin login, string serverKey, CancellationToken cancellationToken)
    {
        SshHostConnection? failed = null;
        try
        {
            for (var attempt = 1; ; attempt++)
            {
                var connection = await SshHostConnection.OpenAsync(
                    launcher, request, () => _loginLimiter.AcquireSlotAsync(serverKey, cancellationToken), cancellationToken);
                if (connection.IsAlive || attempt >= login.GetMaxAttempts(connection.FailureReason))
                    return connection;
                failed = connection;
                await Task.Delay(GetRetryDelay(attempt), time, cancellationToken);
            }
        }
        catch (OperationCanceledException) when (failed is not null)
        {
            return failed;
        }
    }

    /// <summary>Returns an exponential backoff delay with jitter, so that logins that were dropped together do not retry together.</summary>
    private static TimeSpan GetRetryDelay(int attempt) =>
        RetryDelay.ApplyJitter(RetryDelay.CalculateBackoff(attempt, InitialRetryDelay, MaxRetryDelay), Random.Shared.NextDouble());
}
