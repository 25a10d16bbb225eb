using Cavra.Actors.Runbooks.Model;

namespace Cavra.Actors.Runbooks.Uses;

/// <summary>The runbooks that another one may use.</summary>
public interface IUsableRunbooks
{
    /// <summary>Their ids, to find the one that a misspelt id means.</summary>
    IEnumerable<string> Ids { get; }

    /// <summary>Where they were looked for, to end the sentence that there is none; empty when that is plain.</summary>
    string Places => "";

    /// <summary>The newest version of a runbook; null when it cannot be used.</summary>
    /// <param name="runbookId">Its id.</param>
    /// <param name="problem">Why not, in a sentence; null when there is no such runbook.</param>
    UsableRunbook? Find(string runbookId, out string? problem);
}

/// <summary>A stored runbook with its version.</summary>
public sealed record UsableRunbook(Runbook Runbook, int Version);
