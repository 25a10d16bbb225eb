namespace Cavra.Actors.WorkerAgent.Databases.Engines;

/// <param name="IsComplete">Whether the step is known to have changed nothing.</param>
/// <param name="Advice">What a person must clean up, or null.</param>
internal sealed record SqlRollbackResult(bool IsComplete, string? Advice = null);
