using Cavra.Actors.Operations;
using Cavra.Actors.Silo.Lifetime;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Silo.Accounts;

/// <summary>Asks the database until no restore waits. A new one cannot begin while the server runs.</summary>
internal sealed class RestoreHold(SiloStorage storage) : IRestoreHold
{
    private static readonly Refusal HoldRefusal =
        Refusal.Create(ApiError.RestoreUnconfirmed, $"{RestoreNames.HoldProblem}. On the server, run `{RestoreNames.ConfirmCommand}`.");

    private volatile bool _isLifted;

    public async ValueTask<Refusal?> CheckAsync(CancellationToken cancellationToken)
    {
        if (_isLifted) return null;
        if (await storage.Storage.Restores.IsAwaitingConfirmationAsync(cancellationToken)) return HoldRefusal;
        _isLifted = true;
        return null;
    }
}
