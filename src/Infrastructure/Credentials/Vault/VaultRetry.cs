namespace Cavra.Actors.Credentials.Vault;

/// <summary>Retries idempotent Vault calls after a transient failure. <see cref="VaultHttpHandler"/> sends each retry to the next node.</summary>
public static class VaultRetry
{
    private const int MaxAttempts = 3;
    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(200);

    /// <summary>Makes the call up to three times. Never use it for a call that creates something, such as a login.</summary>
    /// <exception cref="VaultException">The last attempt failed, or the failure is permanent.</exception>
    public static async Task<T> RunAsync<T>(Func<Task<T>> call, TimeProvider time, CancellationToken cancellationToken)
    {
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                return await call();
            }
            catch (VaultException error) when (attempt < MaxAttempts && error.IsTransient)
            {
                await Task.Delay(RetryInterval * attempt, time, cancellationToken);
            }
        }
    }
}
