namespace Cavra.Actors.Application.SampleData;

/// <summary>Deletes sample runs. Servers cannot delete real runs in this way.</summary>
public interface ISampleSessionRemover
{
    /// <summary>Deletes all sample runs and their related data. Returns the number of runs deleted.</summary>
    Task<int> RemoveAllAsync(CancellationToken cancellationToken);
}
