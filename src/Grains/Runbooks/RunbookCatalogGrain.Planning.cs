using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Loading;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Wire;
using Microsoft.Extensions.DependencyInjection;

namespace Cavra.Actors.Grains.Runbooks;

/// <summary>Serves the planners on all silos, and plans the requests that they cannot handle (<see cref="SessionPlannerExtensions"/>).</summary>
internal sealed partial class RunbookCatalogGrain
{
    private long _registryChanges;

    // A new activation has a new stamp, because it does not know which changes the previous activation was told about.
    private string RegistryStamp
    {
        get => field ??= GrainContext.ActivationId.ToString();
        set;
    }

    private SessionPlanner Planner => field ??= ActivatorUtilities.CreateInstance<SessionPlanner>(ServiceProvider, Tenant);

    public Task<string> GetRegistryStampAsync() => Task.FromResult(RegistryStamp);

    public Task ChangeRegistryStampAsync()
    {
        RegistryStamp = FormattableString.Invariant($"{GrainContext.ActivationId}/{++_registryChanges}");
        return Task.CompletedTask;
    }

    public Task<RunbookToPlan> FindRunbookToPlanAsync(string? runbookId, string ticketId, bool includeDocument) =>
        Task.FromResult<RunbookToPlan>(FindStoredEntry(runbookId, ticketId, out var refusal) is { Document: var document }
            ? new(RegistryStamp, RunbookVersionKey.FromDocument(document), includeDocument ? document : null, null)
            : new(RegistryStamp, null, null, refusal));

    public async Task<PlanReply> PlanSessionAsync(PlanRequest request, CancellationToken cancellationToken = default)
    {
        using var scope = new PlanningScope(cancellationToken);
        if (request.Command is not null) return await Planner.PlanCommandAsync(request, RegistryStamp);
        var (entry, refusal) = request.Draft is { } draft
            ? await LoadDraftAsync(draft, request.RunbookId)
            : (FindStoredEntry(request.RunbookId, request.TicketId, out var missing), missing);
        return entry is null ? new() { Problems = [refusal!] } : await Planner.PlanRunbookAsync(request, entry, RegistryStamp);
    }

    private async Task<(CatalogEntry? Entry, Refusal? Refusal)> LoadDraftAsync(string draft, string? id)
    {
        var (usable, now) = (Usable, time.GetUtcNow());
        var (entry, invalid) = await threads.RunAsync(Tenant, () => (DraftRunbookLoader.LoadDraft(draft, id, usable, now, out var refusal), refusal));
        if (entry is null) return (null, invalid);
        var (resolved, folderRefusal) = await ResolveFoldersAsync(entry.Runbook, null);
        if (folderRefusal is not null && folderRefusal.Code != ApiError.FolderMissing) return (null, folderRefusal);
        // A draft is only previewed, so a folder that is not uploaded yet counts as empty.
        var empty = StepFolder.GetUnstoredPaths(resolved).ToDictionary(path => path, path => new StepFolder(path, 0, new('0', 64)));
        resolved = StepFolder.AttachStoredFolders(resolved, empty);
        // Plan the draft as it would be once it is saved. Saving unchanged content keeps the stored version and its signature.
        var current = FindLatestDocument(resolved.RunbookId);
        var unchanged = current is not null && current.Digest == CanonicalRunbookSerializer.ComputeDigest(resolved) ? current : null;
        var document = entry.Document with
        {
            Origin = unchanged?.Origin,
            PredatesV1 = unchanged?.PredatesV1 == true,
            AllowsStandardProfile = await Planner.AllowsStandardProfileAsync(resolved, current, RegistryStamp),
            FollowsAuthor = await Planner.FollowsAuthorAsync(resolved, current, RegistryStamp),
        };
        return (new(document, DraftRunbookLoader.AddPlaceholders(resolved)), null);
    }

    /// <summary>Lists what the policy does not accept in a runbook that is valid.</summary>
    private async Task<ImmutableArray<RunbookProblem>> ListRestrictionsAsync(RunbookLoadResult loaded)
    {
        if (loaded.Runbook is not { } runbook || AuthorDecisions.FindRestrictedFailure(runbook, loaded.StepLines) is not { } problem)
            return [];
        return await Planner.FollowsAuthorAsync(runbook, current: null, RegistryStamp) ? [] : [problem];
    }

    private CatalogEntry? FindStoredEntry(string? runbookId, string ticketId, out Refusal? refusal)
    {
        refusal = null;
        if (runbookId is { } id)
        {
            if (_retired.TryGetValue(id, out var retirement))
            {
                refusal = CreateRetiredRefusal(id, retirement);
                return null;
            }

            if (_latest.TryGetValue(id, out var entry))
                return entry;
            refusal = _outdated.TryGetValue(id, out var outdated)
                ? CatalogEntry.CreateOutdatedRefusal(id, outdated.Problems)
                : CatalogEntry.CreateNotFoundRefusal(id);
            return null;
        }

        var active = _latest.Where(e => !_retired.ContainsKey(e.Key)).Select(e => e.Value);
        var candidates = TicketRunbookMatcher.FindMatchingRunbooks(active, e => e.Runbook.Match, ticketId);
        if (candidates.Count == 1)
            return candidates[0];
        refusal = Refusal.Create(
            ApiError.RunbookNotDerivable,
            candidates.Count == 0
                ? $"No runbook has a match rule for ticket {ticketId}. Specify a runbook with 'runbook_id'."
                : $"Several runbooks match ticket {ticketId} "
                    + $"({string.Join(", ", candidates.Select(e => e.Document.RunbookId).Take(10))}). Specify one with 'runbook_id'."
        );
        return null;
    }
}
