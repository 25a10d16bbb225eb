using System.Text.Json.Nodes;
using Cavra.Actors.Accounts;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.Application.Accounts;
using Cavra.Actors.BreakGlass;
using Cavra.Actors.Hooks;
using Cavra.Actors.Identity;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Queries;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;
using Cavra.Actors.Workers;

namespace Cavra.Actors.ApiHost.Endpoints.Accounts;

/// <summary>
/// Authorizes reads by service accounts that are limited to some environments. Resources with no known environment are hidden from such
/// accounts.
/// </summary>
internal sealed class EnvironmentAuthorizer(ServiceAccountAuthorizer accountLimits, ISessionReader sessions, IGrainFactory grains)
{
    private static readonly ImmutableArray<TargetEnvironment> AllEnvironments = [.. Enum.GetValues<TargetEnvironment>()];

    public ImmutableArray<TargetEnvironment> GetReadableEnvironments(Actor actor) =>
        ServiceAccount.GetAccountName(actor) is null ? AllEnvironments : [.. AllEnvironments.Where(environment => CanRead(actor, environment))];

    /// <summary>Returns true if at least one environment is hidden from the actor.</summary>
    public bool IsLimited(Actor actor) => GetReadableEnvironments(actor).Length < AllEnvironments.Length;

    public bool CanRead(Actor actor, TargetEnvironment environment) => accountLimits.CanViewEnvironment(actor, environment);

    /// <summary>Returns true if the actor is unrestricted or the worker serves one of the actor's environments.</summary>
    public bool CanRead(Actor actor, WorkerView worker) => !IsLimited(actor) || worker.Environments.Any(environment => CanRead(actor, environment));

    /// <summary>
    /// Returns true if the actor may read every session started with this profile. If the profile is null, the actor needs access to all of
    /// the runbook's environments.
    /// </summary>
    public async Task<bool> CanReadAsync(Actor actor, EnvironmentProfile? profile, string? runbookId)
    {
        if (!IsLimited(actor)) return true;
        if (profile is { } knownProfile)
            return CanRead(actor, EnvironmentProfileCatalog.GetRules(knownProfile).Environment);
        if (runbookId is null || await grains.GetGrain<IRunbookCatalog>(actor.Tenant.Value).GetRunbookAsync(runbookId, null) is not { } runbook)
            return false;
        return JsonNode.Parse(runbook.CanonicalJson)?["environments"] is JsonArray { Count: > 0 } environmentNames
            && environmentNames.All(
                name => WireNames<TargetEnvironment>.TryParse(name!.GetValue<string>(), out var environment) && CanRead(actor, environment));
    }

    /// <summary>
    /// Returns true if every rule of the hook targets the actor's environments. All rules must qualify because a delivery mixes the alerts
    /// of all rules.
    /// </summary>
    public async Task<bool> CanReadAsync(Actor actor, Hook hook)
    {
        if (!IsLimited(actor)) return true;
        foreach (var rule in hook.Rules)
        {
            EnvironmentProfile? profile = WireNames<EnvironmentProfile>.TryParse(rule.EnvironmentProfile ?? "", out var parsed) ? parsed : null;
            if (!await CanReadAsync(actor, profile, rule.Runbook)) return false;
        }

        return !hook.Rules.IsEmpty;
    }

    /// <summary>Returns the items that belong to sessions that the caller may read.</summary>
    public async Task<ImmutableArray<T>> FilterByReadableSessionAsync<T>(
        HttpContext context, ImmutableArray<T> items, Func<T, SessionId> getSessionId)
    {
        if (!IsLimited(AuthenticatedCaller.FromContext(context).Actor)) return items;
        var readable = new HashSet<SessionId>();
        foreach (var sessionId in items.Select(getSessionId).Distinct())
        {
            if (await CanReadSessionAsync(context, sessionId)) readable.Add(sessionId);
        }

        return [.. items.Where(item => readable.Contains(getSessionId(item)))];
    }

    /// <summary>
    /// Hides a break-glass request's reason and review notes from an environment-limited caller, unless the request belongs to a session
    /// that the caller may read.
    /// </summary>
    public async Task<BreakGlassItem> RedactBreakGlassAsync(HttpContext context, BreakGlassItem item) =>
        !IsLimited(AuthenticatedCaller.FromContext(context).Actor)
            || (item.SessionId is { } sessionId && await CanReadSessionAsync(context, sessionId))
            ? item
            : item with { Reason = OutOfScopeRedactor.HiddenPlaceholder, Notes = null };

    /// <summary>Creates the refusal for a resource that is not confined to the caller's environments.</summary>
    public Refusal CreateOutOfScopeRefusal(Actor actor, string resourceName)
    {
        var allowed = string.Join(", ", GetReadableEnvironments(actor).Select(environment => environment.ToWireName()));
        return Refusal.Create(
            ApiError.AccountScope, $"{resourceName} is outside this account's environments ({allowed}). Ask an admin to give the account access.");
    }

    private async Task<bool> CanReadSessionAsync(HttpContext context, SessionId sessionId)
    {
        var actor = AuthenticatedCaller.FromContext(context).Actor;
        return await sessions.GetSessionHeadAsync(actor.Tenant, sessionId, context.RequestAborted) is { } head && CanRead(actor, head.Environment);
    }
}
