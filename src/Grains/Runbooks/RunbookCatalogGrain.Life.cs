using Cavra.Actors.Hosts;
using Cavra.Actors.Journal;
using Cavra.Actors.Queries;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Grains.Runbooks;

/// <summary>Paged listing of runbooks, and retiring, restoring and removing them.</summary>
internal sealed partial class RunbookCatalogGrain
{
    private ImmutableDictionary<string, RunbookRetirement> _retired = ImmutableDictionary.Create<string, RunbookRetirement>(StringComparer.Ordinal);

    public Task<ImmutableArray<RunbookSummary>> SearchRunbooksAsync(RunbookQuery query)
    {
        var search = new RunbookSearchQuery(query.Text, inventory.GetSnapshot(Tenant).Get<InventoryHost>());
        var matches = _latest
            .SkipWhile(e => query.After is { } after && string.CompareOrdinal(e.Key, after) <= 0)
            .Where(e => query.Ids.IsDefaultOrEmpty ? _retired.ContainsKey(e.Key) == query.Retired : query.Ids.Contains(e.Key))
            .Select(e => (e.Key, Entry: e.Value, Distance: search.GetMatchDistance(e.Value.Runbook)))
            .Where(e => e.Distance is not null);
        if (query.BestFirst) matches = matches.OrderBy(e => e.Distance);
        return Task.FromResult<ImmutableArray<RunbookSummary>>(
            [.. matches.Take(query.Limit).Select(e => e.Entry.Summary with { Retired = _retired.GetValueOrDefault(e.Key) })]);
    }

    public Task<RunbookRetirement?> GetRetirementAsync(string runbookId) => Task.FromResult(_retired.GetValueOrDefault(runbookId));

    public async Task<RunbookLifeReply> ChangeLifecycleAsync(ChangeRunbookLife command)
    {
        var id = command.RunbookId;
        if (FindLatestDocument(id) is null) return new([], CatalogEntry.CreateNotFoundRefusal(id));
        var now = time.GetUtcNow();
        var verb = command.To switch { RunbookLife.Retired => "retire", RunbookLife.Restored => "restore", _ => "remove" };
        var audit = new AuditEntry(
            now, command.Actor.Subject, Tenant, "runbook." + verb, id, "ok", command.Actor.Ip, command.TraceId, command.Reason);
        var retirement = command.To == RunbookLife.Retired ? new RunbookRetirement(command.Actor.Subject, now, command.Reason) : null;
        var outcome = command.To == RunbookLife.Removed
            ? await store.DeleteRunbookAsync(Tenant, id, audit)
            : await store.SetRetirementAsync(Tenant, id, retirement, audit);
        if (outcome == AppendOutcome.Conflict && command.To == RunbookLife.Removed)
            return new(
                [],
                Refusal.Create(
                    ApiError.RunbookUsed,
                    $"Runbook {id} cannot be deleted because runs refer to it. To hide the runbook and prevent new runs, archive it instead.")
            );
        if (outcome != AppendOutcome.Committed)
        {
            // The write may or may not have committed. Deactivate so that the next activation reloads the catalog.
            DeactivateOnIdle();
            return new(
                [], Refusal.Create(ApiError.Unavailable,
                    "The database did not confirm the change. Check whether it was saved, and try again if it was not."));
        }

        _retired = retirement is null ? _retired.Remove(id) : _retired.SetItem(id, retirement);
        if (command.To == RunbookLife.Removed) (_latest, _outdated) = (_latest.Remove(id), _outdated.Remove(id));
        return new(command.To == RunbookLife.Restored
            ? []
            : [.. await store.ListDependentsAsync(Tenant, id), .. ListDependentRunbooks(id, null)], null);
    }

    private static Refusal CreateRetiredRefusal(string id, RunbookRetirement retirement) =>
        Refusal.Create(
            ApiError.RunbookRetired,
            $"{retirement.FormatArchivedMessage(id)} Use a different runbook, or ask an admin to restore it."
        );
}
