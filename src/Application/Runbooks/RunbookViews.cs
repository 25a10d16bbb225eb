using Cavra.Actors.Runbooks;

namespace Cavra.Actors.Application.Runbooks;

/// <summary>A runbook whose steps another runbook includes.</summary>
/// <param name="NewestVersion">The latest version, or null if the runbook has been deleted.</param>
public sealed record RunbookUseView(string RunbookId, int Version, int? NewestVersion, ImmutableArray<string> Through);

/// <summary>The result of saving a runbook.</summary>
public sealed record SavedRunbook(
    string RunbookId,
    int Version,
    string Digest,
    bool Unchanged,
    ImmutableArray<RunbookUseView> Uses,
    ImmutableArray<string> UsedBy,
    ImmutableArray<string> Warnings);

/// <summary>The result of validating a runbook.</summary>
/// <param name="Remarks">The warnings that have a position in the source.</param>
/// <param name="Lines">The source line of each step, in step order. The editor uses these to navigate between the plan and the source.</param>
public sealed record RunbookValidation(
    bool Valid,
    ImmutableArray<RunbookProblem> Problems,
    ImmutableArray<string> Warnings,
    ImmutableArray<RunbookProblem> Remarks,
    ImmutableArray<int> Lines);
