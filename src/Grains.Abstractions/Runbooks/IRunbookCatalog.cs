using Orleans.CodeGeneration;

namespace Cavra.Actors.Runbooks;

/// <summary>A tenant's runbooks and the plans made from them; the key is the tenant.</summary>
[Alias("cavra.IRunbookCatalog"), Version(3)]
public interface IRunbookCatalog : IGrainWithStringKey
{
    /// <summary>Every runbook's newest version, by id.</summary>
    [Alias("List")]
    Task<ImmutableArray<RunbookSummary>> List();

    /// <summary>Newest versions by id, as many as are asked for.</summary>
    [Alias("Find")]
    Task<ImmutableArray<RunbookSummary>> Find(RunbookQuery query);

    /// <summary>Retires a runbook, restores it, or removes one that never ran.</summary>
    [Alias("Change")]
    Task<RunbookLifeReply> Change(ChangeRunbookLife command);

    /// <summary>Who retired the runbook; null when nobody did.</summary>
    [Alias("Retirement")]
    Task<RunbookRetirement?> Retirement(string runbookId);

    /// <summary>A version (the newest when null); null when there is none.</summary>
    [Alias("Get")]
    Task<RunbookDocument?> Get(string runbookId, int? version);

    /// <summary>Stores a new version unless it is identical.</summary>
    [Alias("Put")]
    Task<PutRunbookReply> Put(PutRunbook command);

    /// <summary>Stores the runbooks of a commit and retires those whose files are gone: all of it, or nothing.</summary>
    [Alias("Take")]
    Task<TakenRunbooks> Take(TakeRunbooks command);

    /// <summary>The problems of a document; empty when it is good.</summary>
    [Alias("Validate")]
    Task<ImmutableArray<RunbookProblem>> Validate(string text, string contentType);

    /// <summary>The problems of a document, and what a worker must offer for it.</summary>
    [Alias("Check")]
    Task<RunbookCheck> Check(string text, string contentType);

    /// <summary>What would run, or why it cannot start. Pure but for the reading; the answer may be shared between sessions.</summary>
    /// <remarks>Interleaves, because a large plan can take seconds and must not delay the tenant's other requests.</remarks>
    [Alias("Plan"), AlwaysInterleave]
    Task<PlanReply> Plan(PlanRequest request);
}
