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
public sealed class ServiceAccountAuthorizer(IAccountDirectory directory, IAccountStore store, WallClock clock)
{
    /// <summary>
    /// Token times use the wall clock and run times use the steady clock, and the two can differ by hours (docs/adr/0010). A token within
    /// this margin is treated as having been valid.
    /// </summary>
    private static readonly TimeSpan ClockSkewMargin = TimeSpan.FromDays(1);

    /// <summary>
    /// Returns a refusal if the actor may not act on runs of this runbook in this environment; otherwise null. A null runbook or
    /// environment is not checked.
    /// </summary>
    public Refusal? CheckScope(Actor actor, string? runbook, TargetEnvironment? environment)
    {
        var name = ServiceAccount.GetAccountName(actor);
        if (name is null) return null;
        if (!directory.GetItems(actor.Tenant).TryGetValue(name, out var account))
            return CreateDeletedRefusal(name);
        return ServiceAccountRules.CheckAccountStatus(account, directory.GetAiAgentStop(actor.Tenant), clock.Time.GetUtcNow())
            ?? ServiceAccountRules.CheckAccountScope(account, runbook, environment);
    }

    /// <summary>Returns a service account's current runbook and environment limits, or null for any other actor.</summary>
    public RequesterLimits? GetRequesterLimits(Actor actor) =>
        ServiceAccount.GetAccountName(actor) is { } name && directory.GetItems(actor.Tenant).TryGetValue(name, out var account)
            ? new(account.Runbooks, account.Environments)
            : null;

    /// <summary>Returns whether the actor may read the output of runs in an environment.</summary>
    public bool CanViewEnvironment(Actor actor, TargetEnvironment environment) => CheckScope(actor, null, environment) is null;

    /// <summary>Returns the environments whose commands the actor may read, or null for all.</summary>
    public IReadOnlyList<TargetEnvironment>? ListReadableEnvironments(Actor actor)
    {
        var all = Enum.GetValues<TargetEnvironment>();
        var readable = Array.FindAll(all, environment => CanViewEnvironment(actor, environment));
        return readable.Length == all.Length ? null : readable;
    }

    /// <summary>
    /// Returns why the service account that made a request can no longer make requests. Returns null if it still can or the subject is not
    /// a service account.
    /// </summary>
    public string? GetBlockedReason(TenantId tenant, string subject)
    {
        if (!subject.StartsWith(ServiceAccount.SubjectPrefix, StringComparison.Ordinal)) return null;
        var name = subject[ServiceAccount.SubjectPrefix.Length..];
        return (directory.GetItems(tenant).TryGetValue(name, out var account)
            ? ServiceAccountRules.CheckAccountStatus(account, directory.GetAiAgentStop(tenant), clock.Time.GetUtcNow())
            : CreateDeletedRefusal(name))?.Detail;
    }

    /// <summary>
    /// Checks the actor's scope against the plan, or against the request if there is no plan. Returns null if the request is allowed.
    /// </summary>
    public Refusal? CheckScope(PlanRequest request, SessionPlan? plan)
    {
        // Check the requested environment even without a plan, because the planning error would reveal that environment's hosts,
        // credentials and policy.
        var environment = plan?.Environment
            ?? (request.DerivesProfile ? request.Environment : EnvironmentProfileCatalog.GetRules(request.EnvironmentProfile).Environment);
        if (CheckScope(request.Actor, plan?.RunbookId ?? request.RunbookId, environment) is { } refusal)
            return refusal;
        if (plan is null || !IsReadOnly(request.Actor) || ServiceAccountRules.FindUnprovenStep(plan) is not { } step)
            return null;
        return Refusal.Create(ApiError.AccountScope, $"This service account can only read, and Cavra cannot prove that `{step.Name}` only reads.");
    }

    /// <summary>Returns whether the actor is a service account that is limited to reads.</summary>
    public bool IsReadOnly(Actor actor) =>
        ServiceAccount.GetAccountName(actor) is { } name && directory.GetItems(actor.Tenant).GetValueOrDefault(name) is { ReadOnly: true };

    /// <summary>Limits the environments that a request can infer to those of its service account.</summary>
    public PlanRequest LimitInference(PlanRequest request) =>
        !request.InferAmong.IsDefault && GetRequesterLimits(request.Actor) is { Environments.IsEmpty: false } limits
            ? request with { InferAmong = [.. request.InferAmong.Intersect(limits.Environments)] }
            : request;

    /// <summary>
    /// Returns whether a person created a token for the requesting service account that was valid at the time of the request. If so, the
    /// person may have started the run, even if someone else owns the account.
    /// </summary>
    /// <param name="person">The person who wants to vote.</param>
    /// <param name="requester">The subject that started the run.</param>
    /// <param name="requestedAt">When the run was started or the approval was requested.</param>
    public bool HasCreatedTokenFor(Actor person, string requester, DateTimeOffset requestedAt) =>
        requester.StartsWith(ServiceAccount.SubjectPrefix, StringComparison.Ordinal)
        && directory.GetItems(person.Tenant).TryGetValue(requester[ServiceAccount.SubjectPrefix.Length..], out var account)
        && account.Tokens.Any(t => (t.CreatedBy == person.Subject || t.CreatedBy == person.Person)
            && t.CreatedAt <= requestedAt + ClockSkewMargin && t.ExpiresAt > requestedAt - ClockSkewMargin);

    /// <summary>Counts a run start against the service account's budgets.</summary>
    /// <returns>The reservation ID to release if no run is started, or the refusal. Both are null for an actor without budgets.</returns>
    public async Task<(long? Start, Refusal? Refusal)> ReserveStartBudgetAsync(Actor actor, SessionPlan plan)
    {
        var name = ServiceAccount.GetAccountName(actor);
        if (name is null) return default;
        if (!directory.GetItems(actor.Tenant).TryGetValue(name, out var account))
            return (null, CreateDeletedRefusal(name));
        // An account must always be able to take its changes back.
        if (plan.RunbookId == PlannedUndo.RunbookId) return default;

        var now = clock.Time.GetUtcNow();
        var isRead = account.ReadsPerDay is not null && ServiceAccountRules.FindUnprovenStep(plan) is null;
        var start = await (isRead ? store.ReserveReadAsync(account, now) : store.ReserveSessionStartAsync(account, GetTargetHostNames(plan), now));
        if (start.Id is not null) return (start.Id, null);
        if (start.AvailableAt is not { } availableAt)
            return (null, CreateDeletedRefusal(name));

        var limitText = start.Host is null ? $"{account.StartsPerDay} runs" : $"{account.StartsPerHostPerDay} runs on {start.Host}";
        if (isRead) limitText = $"{account.ReadsPerDay} reads";
        return (
            null,
            Refusal
                .Create(ApiError.AccountBudgetUsed,
                    $"Service account {name} has reached its limit of {limitText} per 24 hours. The next run can start at {availableAt:u}.")
                .WithExtra("free_at", WireTimeFormatter.FormatTimestamp(availableAt))
        );
    }

    /// <summary>Releases a budget reservation whose run was not started.</summary>
    public Task ReleaseStartBudgetAsync(TenantId tenant, long reservationId) => store.ReleaseSessionStartAsync(tenant, reservationId);

    // The account was deleted after its token was validated.
    private static Refusal CreateDeletedRefusal(string name) => Refusal.Create(ApiError.AccountDisabled, $"Service account {name} was deleted.");

    private static ImmutableArray<string> GetTargetHostNames(SessionPlan plan) =>
        [
            .. plan
                .Steps.Where(s => s.Omitted is null && !s.Hosts.IsDefault)
                .SelectMany(s => s.Hosts)
                .Select(h => h.Name)
                .Distinct(StringComparer.Ordinal),
        ];
}
