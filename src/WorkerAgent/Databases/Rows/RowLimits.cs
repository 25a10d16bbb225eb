namespace Cavra.Actors.WorkerAgent.Databases.Rows;

/// <summary>The limits on the rows that one step can preview and save.</summary>
internal static class RowLimits
{
    internal const int MaxRows = 10_000;

    /// <summary>The limit for the old and new values together.</summary>
    internal const int MaxBytes = 16 * 1024 * 1024;

    /// <summary>Longer than the writer's default idle timeout, and long enough for a quick restart of the server.</summary>
    internal static readonly TimeSpan CommitTimeout = TimeSpan.FromSeconds(30);
}
