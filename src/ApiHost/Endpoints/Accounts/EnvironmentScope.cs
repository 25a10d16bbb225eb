using System.Text.Json.Nodes;
using Cavra.Actors.Accounts;
using Cavra.Actors.ApiHost.Http;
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
internal sealed class EnvironmentScope(AccountLimits accounts, ISessionReader sessions, IGrainFactory grains)
{
    private static readonly ImmutableArray<TargetEnvironment> All = [.. Enum.GetValues<TargetEnvironment>()];

    public ImmutableArray<TargetEnvironment> GetEnvironments(Actor actor) =>
        ServiceAccount.NameOf(actor) is null ? All : [.. All.Where(environment => CanRead(actor, environment))];

    /// <summary>Returns true if at least one environment is hidden from the actor.</summary>
    public bool IsLimited(Actor actor) => GetEnvironments(actor).Length < All.Length;

    public bool CanRead(Actor actor, TargetEnvironment environment) => accounts.Sees(actor, environment);

    /// <summary>Returns true if the actor is unrestricted or the worker serves one of the actor's environments.</summary>
    public bool CanRead(Actor actor, WorkerView worker) => !IsLimited(actor) || worker.Environments.Any(environment => CanRead(actor, environment));

    /// <summary>
    /// Returns true if the actor may read every session started with this profile. If the profile is null, the actor needs access to all of
    /// the runbook's environments.
    /// </summary>
    public async Task<bool> CanReadAsync(Actor actor, EnvironmentProfile? profile, string? runbookId)
    {
        if (!IsLimited(actor)) return true;
        if (profile is { } known) return CanRead(actor, EnvironmentProfiles.Of(known).Environment);
        if (runbookId is null || await grains.GetGrain<IRunbookCatalog>(actor.Tenant.Value).Get(runbookId, null) is not { } runbook) return false;
        return JsonNode.Parse(runbook.CanonicalJson)?["environments"] is JsonArray { Count: > 0 } names
            && names.All(name => WireNames<TargetEnvironment>.TryParse(name!.GetValue<string>(), out var environment) && CanRead(actor, environment));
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
    public async Task<ImmutableArray<T>> FilterByRunAsync<T>(HttpContext context, ImmutableArray<T> items, Func<T, SessionId> getRun)
    {
        if (!IsLimited(Caller.Of(context).Actor)) return items;
        var readable = new HashSet<SessionId>();
        foreach (var run in items.Select(getRun).Distinct())
        {
            if (await CanReadRunAsync(context, run)) readable.Add(run);
        }

        return [.. items.Where(item => readable.Contains(getRun(item)))];
    }

    /// <summary>
    /// Hides a break-glass request's reason and review notes from an environment-limited caller, unless the request belongs to a session
    /// that the caller may read.
    /// </summary>
    public async Task<BreakGlassItem> RestrictAsync(HttpContext context, BreakGlassItem item) =>
        !IsLimited(Caller.Of(context).Actor) || (item.SessionId is { } run && await CanReadRunAsync(context, run))
            ? item
            : item with { Reason = RestrictedViews.Hidden, Notes = null };

    /// <summary>Writes a 403 response and returns true if the caller may not read the environment.</summary>
    public async Task<bool> RefuseAsync(HttpContext context, TargetEnvironment environment)
    {
        if (accounts.Scope(Caller.Of(context).Actor, null, environment) is not { } refusal) return false;
        await ProblemAnswer.Write(context, refusal);
        return true;
    }

    /// <summary>Writes a 403 response for a resource that is not confined to the caller's environments.</summary>
    public Task WriteRefusalAsync(HttpContext context, string subject)
    {
        var allowed = string.Join(", ", GetEnvironments(Caller.Of(context).Actor).Select(environment => environment.WireName()));
        return ProblemAnswer.Write(
            context, ApiError.AccountScope,
            $"{subject} is outside this account's environments ({allowed}). Ask an admin to give the account access.");
    }

    private async Task<bool> CanReadRunAsync(HttpContext context, SessionId run)
    {
        var actor = Caller.Of(context).Actor;
        return await sessions.Head(actor.Tenant, run, context.RequestAborted) is { } head && CanRead(actor, head.Environment);
    }
}
