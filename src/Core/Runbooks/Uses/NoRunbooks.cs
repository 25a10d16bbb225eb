namespace Cavra.Actors.Runbooks.Uses;

/// <summary>
/// A resolver that rejects every lookup, for use when no other runbooks are available. This prevents a runbook from passing validation
/// without the steps that it includes.
/// </summary>
internal sealed class NoRunbooks : IUsableRunbooks
{
    public static readonly NoRunbooks Known = new();

    public IEnumerable<string> Ids => [];

    public UsableRunbook? Find(string runbookId, out string? problem)
    {
        problem = $"{runbookId} is not available locally. To validate against the server, run 'cavra runbook validate FILE'.";
        return null;
    }
}
