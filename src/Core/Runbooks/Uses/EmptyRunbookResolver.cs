namespace Cavra.Actors.Runbooks.Uses;

/// <summary>
/// A resolver that rejects every lookup, for use when no other runbooks are available. This prevents a runbook from passing validation
/// without the steps that it includes.
/// </summary>
internal sealed class EmptyRunbookResolver : IUsedRunbookResolver
{
    public static readonly EmptyRunbookResolver Instance = new();

    public IEnumerable<string> Ids => [];

    public VersionedRunbook? FindLatestVersion(string runbookId, out string? problem)
    {
        problem = $"{runbookId} is not available locally. To validate against the server, run 'cavra runbook validate FILE'.";
        return null;
    }
}
