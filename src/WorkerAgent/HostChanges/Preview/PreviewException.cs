namespace Cavra.Actors.WorkerAgent.HostChanges.Preview;

/// <summary>Thrown when a command would fail, or its result cannot be calculated.</summary>
internal sealed class PreviewException(string message) : Exception(message)
{
    /// <summary>Whether only the login user's view is too limited. Approvers are told so, and can still approve the command.</summary>
    internal bool IsInaccessible { get; init; }

    internal static PreviewException ForFailure(string path, string problem) => new($"the command would fail, because {path} {problem}");
}
