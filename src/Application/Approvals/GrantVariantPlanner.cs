using Cavra.Actors.Application.Accounts;
using Cavra.Actors.Application.Credentials;
using Cavra.Actors.Application.Registries;
using Cavra.Actors.Application.Teams;
using Cavra.Actors.Domain.Schedules;
using Cavra.Actors.Hosts;
using Cavra.Actors.Policy.Databases;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Policy.Standing;
using Cavra.Actors.Registries;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Hosts;
using Cavra.Actors.Runbooks.Loading;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Application.Approvals;

/// <summary>The plans of all runs that a request for a standing approval allows, or why they cannot be listed.</summary>
public sealed record PlannedVariants(ImmutableArray<(GivenInputs Inputs, PlanReply Reply)> Items, Refusal? Refusal = null)
{
    /// <summary>The inputs that need a list of allowed values.</summary>
    public ImmutableArray<string> OpenInputs { get; init; } = [];

    /// <summary>The SQL parameters that can have any value.</summary>
    public ImmutableArray<string> AcceptedInputs { get; init; } = [];
}

/// <summary>Plans each run that a standing approval would cover, as its holder would start it.</summary>
public sealed class GrantVariantPlanner(
    IGrainFactory grains, PolicyDataProvider policy, ServiceAccountAuthorizer accounts,
    IRegistryDirectory<InventoryHost> hosts, SecretInputProtector secretInputs)
{
    public async Task<PlannedVariants> PlanAsync(GrantRequest request, GrantHolder holder)
    {
        var (run, refusal) = CreateRunRequest(request, holder);
        if (run is null) return new([], refusal);
        run = run with { IsForFutureRuns = true, OmitsDefaultProtection = true };
        run = run with { SecretOwner = run.SecretOwner ?? SecretInputProtector.GrantOwner };
        if (holder.Schedule is null) run = run with { TicketId = request.Run.TicketId, IsTicketGenerated = request.Run.IsTicketGenerated };
        if (await FindDenialAsync(request, run) is { } denial) return new([], denial);
        var document = await grains.GetGrain<IRunbookCatalog>(run.Actor.Tenant.Value).GetRunbookAsync(run.RunbookId!, null);
        if (document is null || RunbookLoader.LoadStored(document.CanonicalJson).Runbook is not { } runbook)
            return new([], Refusal.Create(ApiError.RunbookNotFound, $"Runbook {run.RunbookId} not found."));

        var templates = run.InputsJson.Keys.Where(name => holder.Hook is not null && Trigger.HasPlaceholder(run.InputsJson[name])).ToImmutableArray();
        var behavior = new RunbookBehavior(runbook);
        var sqlOnlyInputs = behavior.SqlOnlyInputs;
        var expander = new GrantInputExpander(
            runbook.Inputs, run.InputsJson.RemoveRange(templates), templates, AddSelectedHosts(request, run, runbook, behavior))
        {
            HostOnlyInputs = behavior.HostOnlyInputs,
            SqlOnlyInputs = sqlOnlyInputs,
        };
        if (expander.FindRefusal() is { } unbounded) return new([], unbounded) { OpenInputs = expander.OpenInputs };
        List<(GivenInputs Inputs, PlanReply Reply)> variants = [];
        foreach (var inputs in expander.Expand())
        {
            var variant = run with { InputsJson = inputs.Json };
            var reply = await grains.PlanSessionAsync(variant);
            if ((await FindDenialAsync(request, variant) ?? FindRefusal(variant, reply)) is { } problem) return new([], problem);
            if (reply.Plan!.RunbookDigest != document.Digest)
                return new([], Refusal.Create(ApiError.VersionConflict, "The runbook has just changed. Try again."));
            variants.Add((new(await secretInputs.SealInputsAsync(variant)), reply));
        }

        var open = variants[0].Inputs.Json.Where(input => OpenSqlInputs.IsPlaceholder(input.Value)).Select(input => input.Key);
        return new([.. variants.DistinctBy(variant => variant.Reply.InputsDigest)], new GrantRequestPlanner(variants).FindRefusal())
        {
            AcceptedInputs = [.. open.Intersect(sqlOnlyInputs, StringComparer.Ordinal)],
        };
    }

    private static EditResult<PlanRequest> CreateRunRequest(GrantRequest request, GrantHolder holder)
    {
        var actor = holder.Actor;
        if (holder.Schedule is { } schedule)
        {
            var scheduled = ScheduleRecordFactory.CreatePlanRequest(actor.Tenant, schedule);
            return new(scheduled with { Origin = new(SessionSource.Schedule, schedule.Name, schedule.Reason) });
        }

        var origin = new SessionOrigin(actor.Source, holder.Hook?.Name ?? actor.Subject, request.Run.Origin?.Reason);
        if (holder.Hook is not { } hook) return new(request.Run with { Actor = actor, Origin = origin });
        if (hook.Rules.RemoveAll(other => request.Rule is not null && other.Name != request.Rule) is not [var rule])
            return EditResult<PlanRequest>.ForInvalidField("rule", $"must be one of {string.Join(", ", hook.Rules.Select(other => other.Name))}");
        if (rule.Runbook is null || Trigger.HasPlaceholder(rule.Runbook + rule.EnvironmentProfile))
            return new(null, Refusal.Create(ApiError.GrantUnbounded, $"An alert chooses the runbook or profile of rule {rule.Name}. Name them in the rule."));
        return new(Trigger.CreateRequest(actor, rule) with { Origin = origin });
    }

    /// <summary>Adds the name of each selected host to an input that commands use too, because each name gives other commands.</summary>
    private Dictionary<string, ImmutableArray<string>> AddSelectedHosts(
        GrantRequest request, PlanRequest run, Runbook runbook, RunbookBehavior behavior)
    {
        var allowed = request.AllowedInputs.ToDictionary(StringComparer.Ordinal);
        var named = run.DerivesProfile ? run.Environment : EnvironmentProfileCatalog.GetRules(run.EnvironmentProfile).Environment;
        foreach (var name in behavior.HostInputs.Except(behavior.HostOnlyInputs).Where(allowed.ContainsKey))
        {
            var selected = from value in allowed[name]
                           from environment in runbook.Environments
                           where value.StartsWith('"') && environment == (named ?? environment)
                           let selector = JsonElement.Parse(value).GetString()!
                           from host in HostSelector.SelectHosts(selector, hosts.GetItems(run.Actor.Tenant), environment).Hosts
                           select JsonSerializer.Serialize(host.Name, WireJson.Options);
            allowed[name] = [.. allowed[name].Union(selected, StringComparer.Ordinal)];
        }

        return allowed;
    }

    /// <summary>The requester needs the same access as for starting the run.</summary>
    private async Task<Refusal?> FindDenialAsync(GrantRequest request, PlanRequest run)
    {
        if (policy.GetForTenant(run.Actor.Tenant).AccessRules.IsEmpty) return null;
        var reply = await grains.PlanSessionAsync(run with { Actor = request.Run.Actor });
        return reply.Problems.FirstOrDefault(problem => problem.Code == ApiError.AccessDenied);
    }

    private Refusal? FindRefusal(PlanRequest run, PlanReply reply)
    {
        if (reply.Plan is not { } plan) return reply.Problems[0];
        if (!policy.GetForTenant(run.Actor.Tenant).GetApprovalSettings(plan.EnvironmentProfile).AllowsStandingApprovals)
            return Refusal.Create(ApiError.GrantNotOffered, $"Runs with the profile {plan.EnvironmentProfile.ToWireName()} cannot be approved in advance.");

        // Each run brings its own ticket.
        return accounts.CheckScope(run, plan) ?? reply.Problems.FirstOrDefault(problem => problem.Code != ApiError.TicketRequired);
    }
}
