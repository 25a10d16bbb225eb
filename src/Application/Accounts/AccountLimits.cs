using Cavra.Actors.Accounts;
using Cavra.Actors.Application.Clock;
using Cavra.Actors.Domain.Accounts;
using Cavra.Actors.Identity;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Application.Accounts;

/// <summary>Holds service accounts to what they may do, wherever their requests come in. People, schedules and hooks pass.</summary>
public sealed class AccountLimits(IAccountDirectory directory, IAccountStore store, WallClock clock)
{
    /// <summary>
    /// Tokens are dated by the wall clock and runs by the steady one, which may be hours apart (docs/adr/0010). In doubt a token was there.
    /// </summary>
    private static readonly TimeSpan ClocksApart = TimeSpan.FromDays(1);

    /// <summary>Why an actor may not act on runs of a runbook in an environment; null when it may. What is not known yet is not judged.</summary>
    public Refusal? Scope(Actor actor, string? runbook, TargetEnvironment? environment)
    {
        if (ServiceAccount.NameOf(actor) is not { } name) return null;
        if (!directory.Of(actor.Tenant).TryGetValue(name, out var account)) return Gone(name);
        return AccountRules.Standing(account, directory.AgentStop(actor.Tenant), clock.Time.GetUtcNow())
            ?? AccountRules.Scope(account, runbook, environment);
    }

    /// <summary>What a service account is limited to now; null for everybody else.</summary>
    public RequesterLimits? Limits(Actor actor) =>
        ServiceAccount.NameOf(actor) is { } name && directory.Of(actor.Tenant).TryGetValue(name, out var account)
            ? new(account.Runbooks, account.Environments)
            : null;

    /// <summary>Whether an actor may read what runs in an environment print.</summary>
    public bool Sees(Actor actor, TargetEnvironment environment) => Scope(actor, null, environment) is null;

    /// <summary>Why the service account that asked for something may ask no more; null while it may, and for people.</summary>
    public string? Problem(TenantId tenant, string subject)
    {
        if (!subject.StartsWith(ServiceAccount.SubjectPrefix, StringComparison.Ordinal)) return null;
        var name = subject[ServiceAccount.SubjectPrefix.Length..];
        return (directory.Of(tenant).TryGetValue(name, out var account)
            ? AccountRules.Standing(account, directory.AgentStop(tenant), clock.Time.GetUtcNow())
            : Gone(name))?.Detail;
    }

    /// <summary>The same for what a plan was asked for or made for.</summary>
    public Refusal? Scope(PlanRequest request, SessionPlan? plan) => Scope(
        request.Actor,
        plan?.RunbookId ?? request.RunbookId,
        // Without a plan, the refusal would describe the requested environment: its hosts, credentials and policy.
        plan?.Environment ?? (request.DerivesProfile ? null : EnvironmentProfiles.Of(request.EnvironmentProfile).Environment));

    /// <summary>
    /// Whether a person has seen a token of the account that started a run, one that was in force then: the run may be that person's own, even if
    /// somebody else owns the account.
    /// </summary>
    /// <param name="person">Who wants to decide.</param>
    /// <param name="requester">The subject that started the run.</param>
    /// <param name="at">When it did, or asked for the decision.</param>
    public bool HasSeenTokenFor(Actor person, string requester, DateTimeOffset at) =>
        requester.StartsWith(ServiceAccount.SubjectPrefix, StringComparison.Ordinal)
        && directory.Of(person.Tenant).TryGetValue(requester[ServiceAccount.SubjectPrefix.Length..], out var account)
        && account.Tokens.Any(t => (t.CreatedBy == person.Subject || t.CreatedBy == person.Person)
            && t.CreatedAt <= at + ClocksApart && t.ExpiresAt > at - ClocksApart);

    /// <summary>Counts a start against the budgets of the account that asks.</summary>
    /// <returns>The number to give back when no run comes of it, or why there may be none; neither for an actor without budgets.</returns>
    public async Task<(long? Start, Refusal? Refusal)> TakeStart(Actor actor, SessionPlan plan)
    {
        if (ServiceAccount.NameOf(actor) is not { } name) return default;
        if (!directory.Of(actor.Tenant).TryGetValue(name, out var account)) return (null, Gone(name));
        var start = await store.TakeStart(account, HostsOf(plan), clock.Time.GetUtcNow());
        if (start.Id is not null) return (start.Id, null);
        if (start.FreeAt is not { } free) return (null, Gone(name));
        var what = start.Host is null ? $"{account.StartsPerDay} runs" : $"{account.StartsPerHostPerDay} runs on {start.Host}";
        return (
            null,
            Refusal
                .Of(ApiError.AccountBudgetUsed,
                    $"Service account {name} has reached its limit of {what} per 24 hours. The next run can start at {free:u}.")
                .With("free_at", WireTime.Text(free))
        );
    }

    /// <summary>Gives a counted start back.</summary>
    public Task ReturnStart(TenantId tenant, long start) => store.ReturnStart(tenant, start);

    // Removed between its token's check and now.
    private static Refusal Gone(string name) => Refusal.Of(ApiError.AccountDisabled, $"Service account {name} was deleted.");

    private static ImmutableArray<string> HostsOf(SessionPlan plan) =>
        [
            .. plan
                .Steps.Where(s => s.Omitted is null && !s.Hosts.IsDefault)
                .SelectMany(s => s.Hosts)
                .Select(h => h.Name)
                .Distinct(StringComparer.Ordinal),
        ];
}
