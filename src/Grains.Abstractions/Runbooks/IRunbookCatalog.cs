using Orleans.CodeGeneration;

namespace Cavra.Actors.Runbooks;

/// <summary>Stores a tenant's runbooks and builds plans from them. Keyed by tenant.</summary>
[Alias("cavra.IRunbookCatalog"), Version(3)]
public interface IRunbookCatalog : IGrainWithStringKey
{
    /// <summary>Returns the newest version of every runbook, ordered by ID.</summary>
    [Alias("List")]
    Task<ImmutableArray<RunbookSummary>> ListRunbooksAsync();

    /// <summary>Returns the newest versions of the runbooks that match the query, up to its limit.</summary>
    [Alias("Find")]
    Task<ImmutableArray<RunbookSummary>> SearchRunbooksAsync(RunbookQuery query);

    /// <summary>Archives or restores a runbook, or deletes one that has never run.</summary>
    [Alias("Change")]
    Task<RunbookLifeReply> ChangeLifecycleAsync(ChangeRunbookLife command);

    /// <summary>Returns who archived the runbook and why, or null if it is not archived.</summary>
    [Alias("Retirement")]
    Task<RunbookRetirement?> GetRetirementAsync(string runbookId);

    /// <summary>Returns the given version of a runbook, or the newest if the version is null. Returns null if it does not exist.</summary>
    [Alias("Get")]
    Task<RunbookDocument?> GetRunbookAsync(string runbookId, int? version);

    /// <summary>Saves a new version unless it is identical to the current one.</summary>
    [Alias("Put")]
    Task<PutRunbookReply> SaveRunbookAsync(PutRunbook command);

    /// <summary>Atomically saves the runbooks of a commit and archives those whose files were deleted.</summary>
    [Alias("Take")]
    Task<TakenRunbooks> ImportCommitAsync(TakeRunbooks command);

    /// <summary>Returns a document's validation errors, or an empty array if it is valid.</summary>
    [Alias("Validate")]
    Task<ImmutableArray<RunbookProblem>> ValidateRunbookAsync(string text, string contentType);

    /// <summary>Returns a document's validation errors and the worker capabilities that it requires.</summary>
    [Alias("Check")]
    Task<RunbookCheck> AnalyzeRunbookAsync(string text, string contentType);

    /// <summary>
    /// Builds the plan for a request, or returns the reasons it cannot start. The call has no side effects, and the result can be shared
    /// between sessions.
    /// </summary>
    /// <remarks>Interleaves, because a large plan can take seconds and must not delay the tenant's other requests.</remarks>
    [Alias("Plan"), AlwaysInterleave]
    Task<PlanReply> PlanSessionAsync(PlanRequest request, CancellationToken cancellationToken = default);
}
