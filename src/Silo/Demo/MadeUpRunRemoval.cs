using Cavra.Actors.Application.SampleData;
using Cavra.Actors.Silo.Lifetime;
using Cavra.Actors.Storage.Demo;

namespace Cavra.Actors.Silo.Demo;

/// <summary>Deletes sample sessions through the database owner's connection, which a development installation has.</summary>
internal sealed class MadeUpRunRemoval(SiloStorage storage) : IMadeUpRuns
{
    public Task<int> Remove(CancellationToken cancellationToken) => MadeUpRuns.RemoveAsync(
        storage.ConnectionString, MadeUpHistory.Tenant.Value, MadeUpHistory.Mark, MadeUpHistory.Trace, MadeUpHistory.Schedule,
        MadeUpHistory.Emergencies, cancellationToken);
}
