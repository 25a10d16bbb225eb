using Cavra.Actors.Evidence.Signing;
using Cavra.Actors.Silo.Lifetime;

namespace Cavra.Actors.Silo.Evidence;

/// <summary>Signs evidence with the installation's own key.</summary>
internal sealed class LocalEvidenceSigner(SiloStorage storage) : IEvidenceSigner
{
    /// <inheritdoc/>
    public ValueTask<ISigningKey> GetCurrentKeyAsync(CancellationToken cancellationToken) => new(storage.Secrets.Evidence.PrimaryKey);

    /// <inheritdoc/>
    public Task ReloadPublicKeysAsync(CancellationToken cancellationToken) => storage.Secrets.ReloadTransitKeysAsync(cancellationToken);
}
