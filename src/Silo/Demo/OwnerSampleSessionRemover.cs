using Cavra.Actors.Application.SampleData;
using Cavra.Actors.Silo.Lifetime;
using Cavra.Actors.Storage.Demo;

namespace Cavra.Actors.Silo.Demo;

/// <summary>Deletes sample sessions through the database owner's connection, which a development installation has.</summary>
internal sealed class OwnerSampleSessionRemover(SiloStorage storage) : ISampleSessionRemover
{
    public Task<int> RemoveAllAsync(CancellationToken cancellationToken) => SampleSessionCleaner.DeleteSampleDataAsync(
        storage.ConnectionString, SampleDataGenerator.Tenant.Value, SampleDataGenerator.IdempotencyKey, SampleDataGenerator.TraceId,
        SampleDataGenerator.ScheduleName,
        SampleDataGenerator.BreakGlassIdPrefix, cancellationToken);
}
