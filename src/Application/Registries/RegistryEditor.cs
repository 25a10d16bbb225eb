using Cavra.Actors.Queries;
using Cavra.Actors.Registries;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Application.Registries;

/// <summary>How people are told about things of one kind.</summary>
/// <param name="A">One of them: <c>a host</c>.</param>
/// <param name="The">Before its name: <c>Host</c>.</param>
/// <param name="Most">How many a tenant may have.</param>
/// <param name="Full">Code and explanation when it has so many.</param>
/// <param name="Busy">Who is changing them: <c>Another request is changing the inventory. Reload it</c>.</param>
public sealed record RegistryWords(string A, string The, int Most, (ApiError Code, string Detail) Full, string Busy);

/// <summary>
/// Changes a tenant's things of one kind: decides on them as they are, and again when another change came first. Each change is one transaction with
/// its audit rows and counts at this host when it returns, at the others within seconds. Calls throw <see cref="StoreUnavailableException"/> when
/// the database is away.
/// </summary>
public abstract class RegistryEditor<T>(IRegistryStore<T> store, IRegistryDirectory<T> directory, TimeProvider time, RegistryWords words)
    where T : class, INamed<T>
{
    // Somebody else wins each time: with so many changes at once a person should look first.
    private const int MostTries = 10;

    private readonly Edit<T> _missing = Edit<T>.Refused(ApiError.NotFound,
        $"The {words.A.Split(' ')[1]} was not found, or you do not have access to it.");

    /// <summary>The clock that changes are dated by.</summary>
    protected TimeProvider Time => time;

    /// <summary>Adds or replaces a thing.</summary>
    /// <param name="decide">The thing from the one before, if any. The same one changes nothing.</param>
    /// <param name="detail">What the audit log says of the thing before and after.</param>
    protected Task<Edit<T>> Put(string name, Author by, string action, Func<T?, Registry<T>, Edit<T>> decide, Func<T?, T, string?> detail) =>
        Change(by, registry =>
        {
            var before = registry.Items.GetValueOrDefault(name);
            if (Conflict(name, before, by) is { } conflict) return (null, conflict);
            if (before is null && registry.Items.Count >= words.Most) return (null, Edit<T>.Refused(words.Full.Code, words.Full.Detail));
            return Save(before, decide(before, registry), registry, by, after => Audit(by, action, after, detail(before, after)));
        });

    /// <summary>Changes a thing that there is.</summary>
    protected Task<Edit<T>> Change(string name, Author by, string action, Func<T, Edit<T>> decide, Func<T, string?> detail) =>
        Change(by, registry =>
        {
            if (!registry.Items.TryGetValue(name, out var before)) return (null, _missing);
            if (Conflict(name, before, by) is { } conflict) return (null, conflict);
            return Save(before, decide(before), registry, by, after => Audit(by, action, after, detail(after)));
        });

    /// <summary>Removes a thing, unless something speaks against it.</summary>
    protected Task<Edit<T>> Remove(
        string name, Author by, string action, Func<T, string?> detail, Func<T, Registry<T>, Edit<T>?>? objection = null) =>
        Change(by, registry =>
        {
            if (!registry.Items.TryGetValue(name, out var item)) return (null, _missing);
            if (Conflict(name, item, by) is { } conflict) return (null, conflict);
            if (objection?.Invoke(item, registry) is { } refused) return (null, refused);
            return (new(registry.Tenant, registry.Revision) { Removed = [item], Audit = [Audit(by, action, item, detail(item))] }, new(item));
        });

    /// <summary>Stores what is decided on a tenant's things, all of it or nothing.</summary>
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

    /// <summary>Makes what was stored count at this host.</summary>
    protected Task Refresh() => directory.Refresh(CancellationToken.None);

    /// <summary>Why a change from an outdated version is refused.</summary>
    protected virtual string WhyConflict(string name, T? before, long seen) => (seen, before) switch
    {
        (0, _) => $"There is already {words.A} named {name}.",
        (_, null) => $"{words.The} {name} was deleted.",
        _ => $"{words.The} {name} was changed by {before.UpdatedBy}. Reload it and try again.",
    };

    /// <summary>The version of a changed thing.</summary>
    protected virtual long NextVersion(T? before, Registry<T> registry) => registry.Revision + 1;

    /// <summary>A thing with who changes it now.</summary>
    protected T Stamp(T item, T? before, Registry<T> registry, Author by) =>
        item.Stamped(registry.Tenant, NextVersion(before, registry), time.GetUtcNow(), by.Actor.Subject);

    /// <summary>The name of a thing in the audit log.</summary>
    protected virtual string AuditedName(T item) => item.Name;

    /// <summary>A row of the audit log.</summary>
    protected AuditEntry Audit(Author by, string action, T item, string? detail) =>
        new(time.GetUtcNow(), by.Actor.Subject, by.Actor.Tenant, action, AuditedName(item), "ok", by.Actor.Ip, by.TraceId, detail);
}
