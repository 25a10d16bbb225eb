using System.Collections.Concurrent;
using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Wire;
using Cavra.Actors.Workers;

namespace Cavra.Actors.Application.Workers;

/// <summary>
/// Refuses the requests of a removed worker. Its certificate is still valid, so it could otherwise act as the next worker with its name.
/// </summary>
public sealed class RetiredKeyChecker(Func<IWorkerKeyStore> getKeys, TimeProvider time)
{
    /// <summary>The cache is cleared when it reaches this size.</summary>
    private const int MaxCachedKeys = 20_000;

    private static readonly TimeSpan CacheLifetime = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan RecheckTimeout = TimeSpan.FromSeconds(1);

    private readonly ConcurrentDictionary<(WorkerId, string), long> _acceptedAt = new();

    public static Refusal CreateRefusal(WorkerId worker) =>
        Refusal.Create(ApiError.WorkerMismatch, $"An admin removed {worker}. Join again with a new token, or enroll it with a new key.");

    /// <param name="opensChannel">A channel receives assignments and outlasts the cache, so its key is always looked up.</param>
    /// <exception cref="StoreUnavailableException">The key is new to this server, and cannot be looked up.</exception>
    public async ValueTask<Refusal?> FindRefusalAsync(WorkerIdentity identity, bool opensChannel)
    {
        var key = (identity.Worker, identity.CertificateKey);
        var wasAccepted = _acceptedAt.TryGetValue(key, out var acceptedAt);
        if (wasAccepted && !opensChannel && time.GetElapsedTime(acceptedAt) < CacheLifetime) return null;

        using var timeout = new CancellationTokenSource(wasAccepted ? RecheckTimeout : Timeout.InfiniteTimeSpan, time);
        try
        {
            if (await getKeys().IsKeyRetiredAsync(identity.Worker.Value, identity.CertificateKey, timeout.Token).WaitAsync(timeout.Token))
            {
                _acceptedAt.TryRemove(key, out _);
                return CreateRefusal(identity.Worker);
            }
        }
        catch (Exception error) when (wasAccepted && error is StoreUnavailableException or OperationCanceledException)
        {
            // A database outage must not disconnect the workers that are running steps.
        }

        if (!wasAccepted && _acceptedAt.Count >= MaxCachedKeys) _acceptedAt.Clear();
        _acceptedAt[key] = time.GetTimestamp();
        return null;
    }
}
