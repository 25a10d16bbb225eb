namespace Cavra.Actors.WorkerAgent.Hosts.Preview;

/// <summary>Thrown when a command would fail, or its result cannot be calculated.</summary>
internal sealed class PreviewException(string message) : Exception(message)
{
    /// <summary>Whether the login user cannot read a required path. The preview then shows a warning instead of failing.</summary>
    internal bool IsInaccessible { get; init; }

    /// <summary>Whether a path leads through a link that the same step makes.</summary>
    internal bool IsOwnLink { get; init; }

    /// <summary>Whether the command could run, but its host would refuse to save it.</summary>
    internal bool IsUndoRefusal { get; init; }

    /// <summary>Whether the refusal is only that root changes a path which other users can replace.</summary>
    internal bool IsInSharedDirectory { get; init; }

    /// <summary>The reason for that refusal, if the message adds advice for runbooks.</summary>
    internal string? Cause { get; init; }

    internal static PreviewException ForFailure(string path, string problem) => new($"the command would fail, because {path} {problem}");
}
