using Cavra.Actors.Queries;
using Cavra.Actors.Registries;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Application.Registries;

/// <summary>The error messages and item limit for one kind of registry item.</summary>
/// <param name="A">The item's noun with its indefinite article, such as <c>a host</c>.</param>
/// <param name="The">The label that precedes an item's name, such as <c>Host</c>.</param>
/// <param name="Most">The maximum number of items per tenant.</param>
/// <param name="Full">The error code and message for when the limit is reached.</param>
/// <param name="Busy">The message for repeated write conflicts, such as <c>Another request is changing the inventory. Reload it</c>.</param>
public sealed record RegistryWords(string A, string The, int Most, (ApiError Code, string Detail) Full, string Busy);

/// <summary>
/// Base class for editing a tenant's registry of named items with optimistic concurrency: if another change commits first, the edit is
/// evaluated again. Each change is stored in one transaction with its audit entries. It takes effect on this server before the call
/// returns, and on other servers within seconds. Methods throw <see cref="StoreUnavailableException"/> if the database is unavailable.
/// </summary>
public abstract class RegistryEditor<T>(IRegistryStore<T> store, IRegistryDirectory<T> directory, TimeProvider time, RegistryWords words)
    where T : class, INamed<T>
{
    // After this many consecutive write conflicts, stop retrying so that the user can review the concurrent changes.
    private const int MostTries = 10;

    private readonly Edit<T> _missing = Edit<T>.Refused(ApiError.NotFound,
        $"The {words.A.Split(' ')[1]} was not found, or you do not have access to it.");

    /// <summary>The clock that is used to timestamp changes.</summary>
    protected TimeProvider Time => time;

    /// <summary>Adds or replaces an item.</summary>
    /// <param name="decide">Builds the new item from the existing one, if any. Returning the same instance changes nothing.</param>
    /// <param name="detail">Builds the audit detail from the old and new item.</param>
    protected Task<Edit<T>> Put(string name, Author by, string action, Func<T?, Registry<T>, Edit<T>> decide, Func<T?, T, string?> detail) =>
        Change(by, registry =>
        {
            var before = registry.Items.GetValueOrDefault(name);
            if (Conflict(name, before, by) is { } conflict) return (null, conflict);
            if (before is null && registry.Items.Count >= words.Most) return (null, Edit<T>.Refused(words.Full.Code, words.Full.Detail));
            return Save(before, decide(before, registry), registry, by, after => Audit(by, action, after, detail(before, after)));
        });

    /// <summary>Updates an existing item.</summary>
    protected Task<Edit<T>> Change(string name, Author by, string action, Func<T, Edit<T>> decide, Func<T, string?> detail) =>
        Change(by, registry =>
        {
            if (!registry.Items.TryGetValue(name, out var before)) return (null, _missing);
            if (Conflict(name, before, by) is { } conflict) return (null, conflict);
            return Save(before, decide(before), registry, by, after => Audit(by, action, after, detail(after)));
        });

    /// <summary>Removes an item, unless <paramref name="objection"/> returns a refusal.</summary>
    protected Task<Edit<T>> Remove(
        string name, Author by, string action, Func<T, string?> detail, Func<T, Registry<T>, Edit<T>?>? objection = null) =>
        Change(by, registry =>
        {
            if (!registry.Items.TryGetValue(name, out var item)) return (null, _missing);
            if (Conflict(name, item, by) is { } conflict) return (null, conflict);
            if (objection?.Invoke(item, registry) is { } refused) return (null, refused);
            return (new(registry.Tenant, registry.Revision) { Removed = [item], Audit = [Audit(by, action, item, detail(item))] }, new(item));
        });

    /// <summary>Computes a change from the tenant's current items and stores it atomically. Retries after a write conflict.</summary>
    protected async Task<Edit<T>> Change(Author by, Func<Registry<T>, (RegistryChange<T>? Change, Edit<T> Edit)> decide)
    {
        for (var tries = 0; tries < MostTries; tries++)
        {
            var (change, edit) = decide(await store.Load(by.Actor.Tenant, CancellationToken.None));
            if (change is null) return edit;
            if (!await store.Save(change)) continue;
            await Refresh();
            return edit;
        }

        return Edit<T>.Refused(ApiError.VersionConflict, $"{words.Busy} and try again.");
    }

    private Edit<T>? Conflict(string name, T? before, Author by) => by.Seen is { } seen && seen != (before?.Version ?? 0)
        ? Edit<T>.Refused(ApiError.VersionConflict, WhyConflict(name, before, seen))
        : null;

    private (RegistryChange<T>?, Edit<T>) Save(T? before, Edit<T> edit, Registry<T> registry, Author by, Func<T, AuditEntry> audit)
    {
        if (edit.Item is not { } item || ReferenceEquals(item, before)) return (null, edit);
        item = Stamp(item, before, registry, by);
        return (new(registry.Tenant, registry.Revision) { Saved = [item], Audit = [audit(item)] }, edit with { Item = item, IsNew = before is null });
    }

    /// <summary>Reloads this server's cache so that stored changes take effect immediately.</summary>
    protected Task Refresh() => directory.Refresh(CancellationToken.None);

    /// <summary>Returns the error message for a change that is based on an outdated version.</summary>
    protected virtual string WhyConflict(string name, T? before, long seen) => (seen, before) switch
    {
        (0, _) => $"There is already {words.A} named {name}.",
        (_, null) => $"{words.The} {name} was deleted.",
        _ => $"{words.The} {name} was changed by {before.UpdatedBy}. Reload it and try again.",
    };

    /// <summary>Returns the version to assign to a changed item.</summary>
    protected virtual long NextVersion(T? before, Registry<T> registry) => registry.Revision + 1;

    /// <summary>Returns the item with its tenant, new version, modification time and author set.</summary>
    protected T Stamp(T item, T? before, Registry<T> registry, Author by) =>
        item.Stamped(registry.Tenant, NextVersion(before, registry), time.GetUtcNow(), by.Actor.Subject);

    /// <summary>Returns the name that identifies the item in the audit log.</summary>
    protected virtual string AuditedName(T item) => item.Name;

    protected AuditEntry Audit(Author by, string action, T item, string? detail) =>
        new(time.GetUtcNow(), by.Actor.Subject, by.Actor.Tenant, action, AuditedName(item), "ok", by.Actor.Ip, by.TraceId, detail);
}
