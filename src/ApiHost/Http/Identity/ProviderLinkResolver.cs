using Cavra.Actors.ApiHost.Hosting;
using Cavra.Actors.Application.People;
using Cavra.Actors.Identity;
using Cavra.Actors.Registries;
using Cavra.Actors.Subjects;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Http.Identity;

/// <summary>Gives a person one subject, whether they sign in at the identity provider or with their built-in account.</summary>
internal sealed class ProviderLinkResolver(IRegistryDirectory<BuiltInUser> users, ApiSettings settings)
{
    public static TokenValidationError Disabled { get; } = new("account", "is disabled");

    /// <summary>Returns who a provider's token acts as. It keeps the roles that the provider gives it.</summary>
    /// <param name="providerSubject">The token's <c>sub</c> claim. Unlike an email address, it is never reassigned.</param>
    public (Actor? Actor, TokenValidationError? Fault) Resolve(Actor actor, string? providerSubject)
    {
        var all = users.GetItems(actor.Tenant);
        if (all.Count == 0) return (actor, null);
        if (FindLinked(all, actor.Owner) is { } owner) actor = actor with { Owner = owner.Name };
        if (FindLinked(all, providerSubject) is { } user) actor = actor with { Subject = user.Name };
        else if (settings.HasBuiltInAccounts && (all.ContainsKey(actor.Subject) || all.Values.Any(IsAwaitingLink)))
            return (null, new("account", "may belong to a built-in user who is not linked yet. If you are one, ask an admin to run "
                + $"`cavra user link NAME {ShellQuoting.Quote(providerSubject ?? "SUBJECT")}`"));
        return IsDisabled(actor) ? (null, Disabled) : (actor, null);
    }

    /// <summary>Returns whether an open connection may continue, even if it began before its identity was linked.</summary>
    public bool IsStillAccepted(AuthenticatedCaller caller) =>
        caller.ProviderSubject is null ? !IsDisabled(caller.Actor) : Resolve(caller.Actor, caller.ProviderSubject).Fault is null;

    private bool IsDisabled(Actor actor) =>
        users.Find(actor.Tenant, actor.Subject)?.State == UserState.Disabled || users.Find(actor.Tenant, actor.Person)?.State == UserState.Disabled;

    private BuiltInUser? FindLinked(IReadOnlyDictionary<string, BuiltInUser> all, string? subject) =>
        subject is null ? null : all.Values.FirstOrDefault(user => user.ProviderSubject == subject && user.ProviderIssuer == settings.Issuer);

    // Until an account that predates the provider is linked, any unlinked identity could be the same person.
    private bool IsAwaitingLink(BuiltInUser user) => user.State != UserState.Disabled && user.ProviderIssuer != settings.Issuer;
}
