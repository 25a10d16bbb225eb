using System.Security.Cryptography;
using Cavra.Actors.Application.Registries;
using Cavra.Actors.Hooks;
using Cavra.Actors.Registries;

namespace Cavra.Actors.Application.Hooks;

/// <summary>Changes hooks.</summary>
public sealed class HookEditor(IHookStore store, IHookDirectory directory, HookSecrets secrets, TimeProvider time)
    : RegistryEditor<StoredHook>(store, directory, time, Words)
{
    private const string Letters = "abcdefghijkmnpqrstuvwxyz23456789";
    private const int IdLength = 24;

    private static readonly RegistryWords Words = new(
        "a hook", "Hook", Hook.MaxHooks, ("hooks_full", $"There are {Hook.MaxHooks} hooks, and no more are possible."),
        "The hooks are being changed by others; look at them");

    /// <summary>Adds or replaces a hook. It keeps its address and its secret.</summary>
    public Task<Edit<StoredHook>> Put(Hook asked, string? secret, Author by) => Put(asked.Name, by, "hook.put", (before, _) =>
    {
        if (before is not null && before.Hook.Kind != asked.Kind)
            return Invalid("kind", "cannot be changed: remove the hook, and add it anew with another address and secret");
        var hook = asked with { HookId = before?.Hook.HookId ?? RandomNumberGenerator.GetString(Letters, IdLength), Owner = by.Actor.Person };
        return secret is null && before is not null ? new(before with { Hook = hook }) : WithSecret(hook, secret);
    }, (_, after) => $"{after.Hook.Kind}, {after.Hook.Rules.Length} {(after.Hook.Rules.Length == 1 ? "rule" : "rules")}");

    /// <summary>Replaces a hook's secret: with the source's own, or with a new one. The old one is refused from now on.</summary>
    /// <remarks>Who changes the secret does not take the runs upon himself: the owner stays.</remarks>
    public Task<Edit<StoredHook>> Rotate(string name, string? secret, Author by) =>
        Change(name, by, "hook.secret", before => WithSecret(before.Hook, secret), _ => "replaced");

    /// <summary>Removes a hook with its deliveries. Its runs go on.</summary>
    public Task<Edit<StoredHook>> Remove(string name, Author by) => Remove(name, by, "hook.remove", h => h.Hook.HookId);

    /// <inheritdoc/>
    protected override string WhyConflict(string name, StoredHook? before, long seen) =>
        $"Hook {name} is not at this version; look at it and try again.";

    /// <inheritdoc/>
    protected override long NextVersion(StoredHook? before, Registry<StoredHook> registry) => (before?.Version ?? 0) + 1;

    private Edit<StoredHook> WithSecret(Hook hook, string? secret)
    {
        if (secret is not null && !HookSecrets.SignsBodies(hook.Kind))
            return Invalid("secret", "is made here for this kind: only sources that sign bodies bring their own");
        var made = secret ?? HookSecrets.New();
        return new(new StoredHook(hook, secrets.Store(hook, made))) { Secret = secret is null ? made : null };
    }

    private static Edit<StoredHook> Invalid(string field, string message) => new(null, new()
    {
        Code = "validation_failed",
        Detail = $"{field}: {message}",
        Errors = ImmutableSortedDictionary<string, ImmutableArray<string>>.Empty.Add(field, [message]),
    });
}
