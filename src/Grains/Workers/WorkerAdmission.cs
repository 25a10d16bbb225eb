using Cavra.Actors.Application.Workers;
using Cavra.Actors.Domain.Workers;
using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Wire;
using Cavra.Actors.Workers;

namespace Cavra.Actors.Grains.Workers;

/// <summary>
/// Registers and removes a worker, one request at a time. A removal closes the channel, so a running worker registers again at once, and
/// must find its keys retired by then.
/// </summary>
internal sealed class WorkerAdmission(WorkerId id, WorkerStateWriter writer, IWorkerKeyStore keys) : IDisposable
{
    private readonly SemaphoreSlim _lock = new(1, 1);

    /// <summary>The keys that last passed the check, so that their worker can reconnect while the database is unavailable.</summary>
    private (string, string?)? _checkedKeys;

    public Task<Refusal?> RegisterAsync(AgentRegistration registration) => RunExclusivelyAsync(async () =>
    {
        var offered = (registration.CertificateKey, registration.PresentedKey);
        if (_checkedKeys != offered && (await IsRetiredAsync(offered.CertificateKey) || await IsRetiredAsync(offered.PresentedKey)))
            return RetiredKeyChecker.CreateRefusal(id);

        _checkedKeys = offered;
        var actor = writer.CreateWorkerActor(registration);
        return await writer.ExecuteCommandAsync(now => new WorkerCommand.Register(registration, now), actor, "worker.register");

        async Task<bool> IsRetiredAsync(string? key) =>
            key is not null && !registration.InProcess && await keys.IsKeyRetiredAsync(id.Value, key, CancellationToken.None);
    });

    public Task<Refusal?> RemoveAsync(Actor actor, string reason) => RunExclusivelyAsync(async () =>
    {
        _checkedKeys = null;
        var refusal = await writer.ExecuteCommandAsync(now => new WorkerCommand.Unregister(now, IsRemoval: true), actor, "worker.unregister", reason);
        if (refusal is null) await keys.RetireKeysAsync(id.Value, actor.Tenant.Value, CancellationToken.None);
        return refusal;
    });

    public void Dispose() => _lock.Dispose();

    private async Task<Refusal?> RunExclusivelyAsync(Func<Task<Refusal?>> action)
    {
        await _lock.WaitAsync();
        try
        {
            return await action();
        }
        catch (StoreUnavailableException)
        {
            return Refusal.Create(ApiError.Unavailable, "The database is temporarily unavailable. Try again.");
        }
        finally
        {
            _lock.Release();
        }
    }
}
