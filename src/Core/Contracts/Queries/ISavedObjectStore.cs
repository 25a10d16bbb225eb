using Cavra.Actors.Identity;
using Cavra.Actors.Kubernetes;

namespace Cavra.Actors.Queries;

/// <summary>Identifies a saved object.</summary>
public readonly record struct SavedObjectId(TenantId Tenant, SessionId Session, int StepNumber, long Position);

/// <summary>Stores the encrypted objects that automatic rollbacks restore. They are deleted after their run ends.</summary>
public interface ISavedObjectStore
{
    /// <summary>Stores or replaces an object. Returns false if the run has reached its limits or another worker saved this position.</summary>
    Task<bool> TrySaveAsync(SavedObjectId id, WorkerId worker, byte[] content);

    /// <summary>Returns the step's last object before this position, or null if there is none.</summary>
    Task<SavedObject?> FindPreviousAsync(SavedObjectId id, CancellationToken cancellationToken);

    /// <summary>Deletes an object if it exists.</summary>
    Task RemoveAsync(SavedObjectId id, CancellationToken cancellationToken);
}

/// <summary>Stores the encrypted pages of SQL results, with the same limits and lifetime as saved objects.</summary>
public interface ISqlResultStore : ISavedObjectStore;
