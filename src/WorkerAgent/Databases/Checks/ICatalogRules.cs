using Cavra.Actors.Databases;
using Cavra.Actors.WorkerAgent.Databases.Engines;

namespace Cavra.Actors.WorkerAgent.Databases.Checks;

/// <summary>Knows the lists from which an engine silently omits whatever the user has no privilege on.</summary>
internal interface ICatalogRules
{
    /// <summary>Returns whether the statement reads such a list.</summary>
    bool IsFiltered(CatalogRead read);

    /// <summary>Returns what the server may hide from the session's user and how to see it, or null if the result is complete.</summary>
    Task<string?> FindOmissionAsync(CatalogRead read, SqlSession session, PlannedDatabase database, CancellationToken cancellationToken);
}
