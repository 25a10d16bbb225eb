using Cavra.Actors.Queries;
using Cavra.Actors.Registries;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Application.Registries;

/// <summary>The error messages and item limit for one kind of registry item.</summary>
/// <param name="NounWithArticle">The item's noun with its indefinite article, such as <c>a host</c>.</param>
/// <param name="Label">The label that precedes an item's name, such as <c>Host</c>.</param>
/// <param name="MaxItems">The maximum number of items per tenant.</param>
/// <param name="LimitReached">The error code and message for when the limit is reached.</param>
/// <param name="ConcurrentChange">
/// The message for repeated write conflicts, such as <c>Another request is changing the inventory. Reload it</c>.
/// </param>
public sealed record RegistryMessages(
    string NounWithArticle, string Label, int MaxItems, (ApiError Code, string Detail) LimitReached, string ConcurrentChange);

/// <summary>
/// Base class for editing a tenant's registry of named items with optimistic concurrency: if another change commits first, the edit is
/// evaluated again. Each change is stored in one transaction with its audit entries. It takes effect on this server and in new plans
/// before the call returns, and elsewhere within seconds. Methods throw <see cref="StoreUnavailableException"/> if the database is unavailable.
/// </summary>
public abstract class RegistryEditor<T>(IRegistryStore<T> store, IRegistryDirectory<T> directory, TimeProvider time, RegistryMessages messages)
    where T : class, IRegistryItem<T>
{
    // After this many consecutive write conflicts, stop retrying so that the user can review the concurrent changes.
    private const int MaxAttempts = 10;

    private readonly EditResult<T> _notFound = EditResult<T>.FromRefusal(ApiError.NotFound,
        $"The {messages.NounWithArticle.Split(' ')[1]} was not found, or you do not have access to it.");

    /// <summary>The clock that is used to timestamp changes.</summary>
    protected TimeProvider Time => time;

    /// <summary>Adds or replaces an item.</summary>
    /// <param name="buildItem">Builds the new item from the existing one, if any. Returning the same instance changes nothing.</param>
    /// <param name="formatDetail">Builds the audit detail from the old and new item.</param>
    protected Task<EditResult<T>> PutItemAsync(
        string name, ChangeAuthor author, string action, Func<T?, Registry<T>, EditResult<T>> buildItem, Func<T?, T, string?> formatDetail) =>
        ApplyChangeAsync(author, registry =>
        {
            var before = registry.Items.GetValueOrDefault(name);
            var conflict = CheckVersionConflict(name, before, author);
            if (conflict is not null) return (null, conflict);
            if (before is null && registry.Items.Count >= messages.MaxItems)
                return (null, EditResult<T>.FromRefusal(messages.LimitReached.Code, messages.LimitReached.Detail));
            return BuildSaveChange(
                before, buildItem(before, registry), registry, author, after => CreateAuditEntry(author, action, after, formatDetail(before, after)));
        });

    /// <summary>Updates an existing item.</summary>
    protected Task<EditResult<T>> UpdateItemAsync(
        string name, ChangeAuthor author, string action, Func<T, EditResult<T>> update, Func<T, string?> formatDetail) =>
        ApplyChangeAsync(author, registry =>
        {
            if (!registry.Items.TryGetValue(name, out var before))
                return (null, _notFound);
            var conflict = CheckVersionConflict(name, before, author);
            if (conflict is not null) return (null, conflict);
            return BuildSaveChange(before, update(before), registry, author, after => CreateAuditEntry(author, action, after, formatDetail(after)));
        });

    /// <summary>Removes an item, unless <paramref name="validate"/> returns a refusal.</summary>
    protected Task<EditResult<T>> RemoveItemAsync(
        string name, ChangeAuthor author, string action, Func<T, string?> formatDetail, Func<T, Registry<T>, EditResult<T>?>? validate = null) =>
        ApplyChangeAsync(author, registry =>
        {
            if (!registry.Items.TryGetValue(name, out var item))
                return (null, _notFound);
            var conflict = CheckVersionConflict(name, item, author);
            if (conflict is not null) return (null, conflict);
            if (validate?.Invoke(item, registry) is { } refused)
                return (null, refused);
            return (new(registry.Tenant,
                registry.Revision)
            { Removed = [item], Audit = [CreateAuditEntry(author, action, item, formatDetail(item))] }, new(item));
        });

    /// <summary>Computes a change from the tenant's current items and stores it atomically. Retries after a write conflict.</summary>
    protected async Task<EditResult<T>> ApplyChangeAsync(
        ChangeAuthor author, Func<Registry<T>, (RegistryChange<T>? Change, EditResult<T> Edit)> buildChange, bool isReviewed = false)
    {
        await RefreshReferencedItemsAsync();
        for (var attempt = 0; attempt < MaxAttempts; attempt++)
        {
            var registry = await store.LoadRegistryAsync(author.Actor.Tenant, CancellationToken.None);
            var (change, edit) = buildChange(registry);
            if (change is not null && !isReviewed && await HoldForReviewAsync(change, registry, author) is { } held)
            {
                change = held.Remaining;
                edit = new(null, held.Refusal);
            }

            if (change is null) return edit;
            if (!await store.SaveAsync(change)) continue;
            await directory.PublishChangeAsync(author.Actor.Tenant);
            return edit;
        }

        return EditResult<T>.FromRefusal(ApiError.VersionConflict, $"{messages.ConcurrentChange} and try again.");
    }

    /// <summary>Holds back the part of a change that needs a second admin. Returns null if there is none.</summary>
    protected virtual Task<(RegistryChange<T>? Remaining, Refusal Refusal)?> HoldForReviewAsync(
        RegistryChange<T> change, Registry<T> registry, ChangeAuthor author) => Task.FromResult<(RegistryChange<T>?, Refusal)?>(null);

    private EditResult<T>? CheckVersionConflict(string name, T? before, ChangeAuthor author) =>
        author.ExpectedVersion is { } expected && expected != (before?.Version ?? 0)
            ? EditResult<T>.FromRefusal(ApiError.VersionConflict, FormatConflictMessage(name, before, expected))
            : null;

    private (RegistryChange<T>?, EditResult<T>) BuildSaveChange(
        T? before, EditResult<T> edit, Registry<T> registry, ChangeAuthor author, Func<T, AuditEntry> createAudit)
    {
        if (edit.Item is not { } item || ReferenceEquals(item, before))
            return (null, edit);
        item = WithUpdateMetadata(item, before, registry, author);
        return (new(registry.Tenant, registry.Revision) { Saved = [item], Audit = [createAudit(item)] },
            edit with { Item = item, IsNew = before is null });
    }

    /// <summary>Reloads this server's cache so that stored changes take effect immediately.</summary>
    protected Task RefreshDirectoryAsync() => directory.RefreshAsync(CancellationToken.None);

    /// <summary>Reloads the caches that a change is validated against. Their items may have been stored through another server just now.</summary>
    protected virtual Task RefreshReferencedItemsAsync() => Task.CompletedTask;

    /// <summary>Returns the error message for a change that is based on an outdated version.</summary>
    protected virtual string FormatConflictMessage(string name, T? before, long expectedVersion) => (expectedVersion, before) switch
    {
        (0, _) => $"There is already {messages.NounWithArticle} named {name}.",
        (_, null) => $"{messages.Label} {name} was deleted.",
        _ => $"{messages.Label} {name} was changed by {before.UpdatedBy}. Reload it and try again.",
    };

    /// <summary>Returns the version to assign to a changed item.</summary>
    protected virtual long GetNextVersion(T? before, Registry<T> registry) => registry.Revision + 1;

    /// <summary>Returns the item with its tenant, new version, modification time and author set.</summary>
    protected T WithUpdateMetadata(T item, T? before, Registry<T> registry, ChangeAuthor author) =>
        item.WithUpdateMetadata(registry.Tenant, GetNextVersion(before, registry), time.GetUtcNow(), author.Actor.Subject);

    /// <summary>Returns the name that identifies the item in the audit log.</summary>
    protected virtual string GetAuditName(T item) => item.Name;

    protected AuditEntry CreateAuditEntry(ChangeAuthor author, string action, T item, string? detail) =>
        new(time.GetUtcNow(), author.Actor.Subject, author.Actor.Tenant, action, GetAuditName(item), "ok", author.Actor.Ip, author.TraceId, detail);
}
