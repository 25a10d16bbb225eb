using Cavra.Actors.Runbooks.Model;

namespace Cavra.Actors.Runbooks.Uses;

/// <summary>Looks up the runbooks that another runbook can include with <c>use</c>.</summary>
public interface IUsedRunbookResolver
{
    /// <summary>The IDs of all available runbooks, used to suggest a correction for a misspelled ID.</summary>
    IEnumerable<string> Ids { get; }

    /// <summary>A phrase that names the locations searched, appended to a not-found message. Empty if the location is obvious.</summary>
    string SearchedLocations => "";

    /// <summary>Returns the latest version of a runbook, or null if it cannot be used.</summary>
    /// <param name="problem">The reason that the runbook cannot be used, or null if it does not exist.</param>
    VersionedRunbook? FindLatestVersion(string runbookId, out string? problem);
}

public sealed record VersionedRunbook(Runbook Runbook, int Version);
