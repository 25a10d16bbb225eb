namespace Cavra.Actors.Application.SampleData;

/// <summary>Takes made-up runs away again, which is more than a host may do with real ones.</summary>
public interface IMadeUpRuns
{
    /// <summary>Removes them with all that came with them; answers how many there were.</summary>
    Task<int> Remove(CancellationToken cancellationToken);
}
