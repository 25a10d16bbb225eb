using System.Text.Json.Serialization;
using Cavra.Actors.ApiHost.Endpoints.Accounts;
using Cavra.Actors.ApiHost.Hosting.Health;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.Requests;
using Cavra.Actors.Application.Accounts;
using Cavra.Actors.Application.Operations;
using Cavra.Actors.Application.Workers;
using Cavra.Actors.Identity;
using Cavra.Actors.Installation.Diagnostics;
using Cavra.Actors.Notifications;
using Cavra.Actors.Operations;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Wire;
using Cavra.Actors.Workers;

namespace Cavra.Actors.ApiHost.Endpoints.Diagnostics;

/// <summary>The checks for <c>cavra doctor</c>. Callers see their own workers; only the admin tenant's admins see the server.</summary>
internal sealed class DiagnosticEndpoints(
    IGrainFactory grains, EnvironmentAuthorizer scope, AdminTenantAuthorizer adminTenant, PolicyDataProvider policy,
    IRestoreHold restore, IServiceProvider services)
{
    private readonly ServerDiagnostics _server = ActivatorUtilities.CreateInstance<ServerDiagnostics>(services);
    private readonly ApproverDiagnostics _approvers = ActivatorUtilities.CreateInstance<ApproverDiagnostics>(services);

    public void Map(IEndpointRouteBuilder routes) => routes.MapGet("/api/v1/diagnostics", RunChecksAsync)
        .WithSummary("Check the caller's workers and, for an admin of the admin tenant, the server")
        .WithResponseExample("""{"time":"2026-01-05T09:30:00+00:00","checks":[{"name":"workers","subject":"prod","status":"ok","detail":"ready: db-1"}]}""")
        .WithQuery<NoQuery>()
        .RequireAuthorization(AccessPolicies.Read);

    private async Task<ApiResult<DiagnosticReport>> RunChecksAsync(ApiCaller caller, CancellationToken token)
    {
        var actor = caller.Actor;
        var all = await grains.GetGrain<IWorkerDirectory>("all").ListWorkersAsync();
        var workers = all.Where(w => w is { InProcess: false, Registered: true } && w.IsAvailableToTenant(actor.Tenant) && scope.CanRead(actor, w))
            .OrderBy(w => w.WorkerId.Value, StringComparer.Ordinal).ToList();
        List<DiagnosticCheck> checks = [];
        if (await restore.CheckAsync(token) is not null)
            checks.Add(new("restore", DiagnosticStatus.Failed, RestoreNames.HoldProblem, RestoreNames.ConfirmCommand + "  # on the server"));
        if (actor.HasRole(Roles.Admin) && await adminTenant.IsAdminTenantAsync(actor.Tenant, token))
        {
            var hiddenWorkers = all.Select(w => w.WorkerId.Value).Except(workers.Select(w => w.WorkerId.Value), StringComparer.Ordinal);
            checks.AddRange(await _server.RunChecksAsync([.. hiddenWorkers], token));
        }
        else
        {
            checks.Add(new("server", DiagnosticStatus.Skipped,
                "only an admin of the admin tenant can check the database, identity provider, certificates and checkpoints"));
        }

        if (await grains.GetGrain<IFeatureFlags>("all").IsEnabledAsync(FeatureFlagNames.WorkerOrchestration, actor.Tenant))
            checks.AddRange(WorkerDiagnostics.RunChecks(workers, scope.GetReadableEnvironments(actor), policy.GetForTenant(actor.Tenant)));
        else if (actor.HasRole(Roles.Admin) && BackoutFallbackChecker.FindProblem(all, actor.Tenant) is { } problem)
            checks.Add(new("workers", DiagnosticStatus.Failed, problem, ServiceCommands.ForThisServer().SearchLog("worker") + "  # on the server"));
        else
            checks.Add(new("workers", DiagnosticStatus.Skipped, "runs use the server's built-in worker"));
        if (actor.HasRole(Roles.Admin)) checks.Add(await _approvers.RunCheckAsync(actor.Tenant));
        if (actor.HasRole(Roles.Admin)) checks.AddRange(await CheckSlackAsync(actor.Tenant));
        if (actor.HasRole(Roles.Admin) && SuggestPresetSettings(policy.GetForTenant(actor.Tenant)) is { } suggestion)
            checks.Add(suggestion);
        // Token validation uses the machine's clock, not the server's steady one.
        return new DiagnosticReport(
            TimeProvider.System.GetUtcNow(), [.. checks.Select(c => new DiagnosticCheckView(c.Name, c.Subject, c.StatusName, c.Detail, c.Fix))]);
    }

    private async Task<IEnumerable<DiagnosticCheck>> CheckSlackAsync(TenantId tenant)
    {
        if (services.GetService<TrialMode>() is not null)
            return [];
        try
        {
            var problems = await grains.GetGrain<ISlackApp>(tenant.Value).ListProblemsAsync();
            return problems.Select(problem => new DiagnosticCheck(
                "slack", DiagnosticStatus.Failed, $"channel {problem.Name}: {problem.Value}", "cavra notification channel edit --help"));
        }
        catch (Exception error) when (TransientErrorDetector.IsTransient(error))
        {
            return [new("slack", DiagnosticStatus.Skipped, "the channels could not be checked")];
        }
    }

    private DiagnosticCheck? SuggestPresetSettings(PolicyData active)
    {
        if (active.WithheldSettings is not [_, ..] missing)
            return null;
        var settings = string.Join(", ", missing.Select(setting => $"`{setting.Name}: {setting.Value}`"));
        var fix = policy.FilePath is { } file ? $"sudoedit {ShellQuoting.Quote(file)}  # add them under settings" : "cavra policy preset team";
        return new("policy", DiagnosticStatus.Warning, $"lacks newer settings of the team preset, which save approvals: {settings}", fix);
    }
}

/// <summary>The server's time and the results of its checks.</summary>
internal sealed record DiagnosticReport(DateTimeOffset Time, ImmutableArray<DiagnosticCheckView> Checks);

/// <summary>The result of one check.</summary>
/// <param name="Status">One of <c>ok</c>, <c>skipped</c>, <c>warning</c> and <c>failed</c>.</param>
internal sealed record DiagnosticCheckView(
    string Name,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? Subject,
    string Status,
    string Detail,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? Fix);
