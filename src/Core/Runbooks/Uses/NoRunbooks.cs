namespace Cavra.Actors.Runbooks.Uses;

/// <summary>Where no runbooks are known, none can be used: a runbook without the steps that it uses must never pass for a whole one.</summary>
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
