using Cavra.Actors.Accounts;
using Cavra.Actors.Application.Clock;
using Cavra.Actors.Domain.Accounts;
using Cavra.Actors.Identity;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Application.Accounts;

/// <summary>
/// Enforces the scope and budgets of service accounts on every request path. Users, schedules and webhooks are not restricted.
/// </summary>
public sealed class AccountLimits(IAccountDirectory directory, IAccountStore store, WallClock clock)
{
    /// <summary>
    /// Token times use the wall clock and run times use the steady clock, and the two can differ by hours (docs/adr/0010). A token within
    /// this margin is treated as having been valid.
    /// </summary>
    private static readonly TimeSpan ClocksApart = TimeSpan.FromDays(1);

    /// <summary>
    /// Returns a refusal if the actor may not act on runs of this runbook in this environment; otherwise null. A null runbook or
    /// environment is not checked.
    /// </summary>
    public Refusal? Scope(Actor actor, string? runbook, TargetEnvironment? environment)
    {
        if (ServiceAccount.NameOf(actor) is not { } name) return null;
        if (!directory.Of(actor.Tenant).TryGetValue(name, out var account)) return Gone(name);
        return AccountRules.Standing(account, directory.AgentStop(actor.Tenant), clock.Time.GetUtcNow())
            ?? AccountRules.Scope(account, runbook, environment);
    }

    /// <summary>Returns a service account's current runbook and environment limits, or null for any other actor.</summary>
    public RequesterLimits? Limits(Actor actor) =>
        ServiceAccount.NameOf(actor) is { } name && directory.Of(actor.Tenant).TryGetValue(name, out var account)
            ? new(account.Runbooks, account.Environments)
            : null;

    /// <summary>Returns whether the actor may read the output of runs in an environment.</summary>
    public bool Sees(Actor actor, TargetEnvironment environment) => Scope(actor, null, environment) is null;

    /// <summary>
    /// Returns why the service account that made a request can no longer make requests. Returns null if it still can or the subject is not
    /// a service account.
    /// </summary>
    public string? Problem(TenantId tenant, string subject)
    {
        if (!subject.StartsWith(ServiceAccount.SubjectPrefix, StringComparison.Ordinal)) return null;
        var name = subject[ServiceAccount.SubjectPrefix.Length..];
        return (directory.Of(tenant).TryGetValue(name, out var account)
            ? AccountRules.Standing(account, directory.AgentStop(tenant), clock.Time.GetUtcNow())
            : Gone(name))?.Detail;
    }

    /// <summary>
    /// Checks the actor's scope against the plan, or against the request if there is no plan. Returns null if the request is allowed.
    /// </summary>
    public Refusal? Scope(PlanRequest request, SessionPlan? plan) => Scope(
        request.Actor,
        plan?.RunbookId ?? request.RunbookId,
        // Check the requested environment even without a plan, because the planning error would reveal that environment's hosts,
        // credentials and policy.
        plan?.Environment ?? (request.DerivesProfile ? null : EnvironmentProfiles.Of(request.EnvironmentProfile).Environment));

    /// <summary>
    /// Returns whether a person created a token for the requesting service account that was valid at the time of the request. If so, the
    /// person may have started the run, even if someone else owns the account.
    /// </summary>
    /// <param name="person">The person who wants to vote.</param>
    /// <param name="requester">The subject that started the run.</param>
    /// <param name="at">When the run was started or the approval was requested.</param>
    public bool HasSeenTokenFor(Actor person, string requester, DateTimeOffset at) =>
        requester.StartsWith(ServiceAccount.SubjectPrefix, StringComparison.Ordinal)
        && directory.Of(person.Tenant).TryGetValue(requester[ServiceAccount.SubjectPrefix.Length..], out var account)
        && account.Tokens.Any(t => (t.CreatedBy == person.Subject || t.CreatedBy == person.Person)
            && t.CreatedAt <= at + ClocksApart && t.ExpiresAt > at - ClocksApart);

    /// <summary>Counts a run start against the service account's budgets.</summary>
    /// <returns>The reservation ID to release if no run is started, or the refusal. Both are null for an actor without budgets.</returns>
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

    /// <summary>Releases a budget reservation whose run was not started.</summary>
    public Task ReturnStart(TenantId tenant, long start) => store.ReturnStart(tenant, start);

    // The account was deleted after its token was validated.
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
