using Cavra.Actors.ApiHost.Endpoints.Targets;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.Requests;
using Cavra.Actors.Application.Accounts;
using Cavra.Actors.Application.Hosts;
using Cavra.Actors.Application.Targets;
using Cavra.Actors.Application.Teams;
using Cavra.Actors.Hosts;
using Cavra.Actors.Queries;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Hosts;

/// <summary>The result of the latest run on a host.</summary>
/// <param name="Host">The host's name.</param>
/// <param name="Step">The step that failed on this host or, if none failed, the last step.</param>
internal sealed record HostResult(string Host, HostStep Step)
{
    /// <summary>Whether the step only previewed a change.</summary>
    public bool IsPreview => Step.IsGenerated;
}

/// <summary>The endpoints that fetch a host's keys, test the connection to it, and report its latest result.</summary>
internal sealed class HostConnectionEndpoints(
    TargetEndpoints<InventoryHost> targets, TargetFinder<InventoryHost> hosts, IHostScanService scanner, IHostHistoryReader history,
    ServiceAccountAuthorizer limits, RunAuthorizer runs, IAuditLog audit, TimeProvider time)
{
    public void Map(IEndpointRouteBuilder routes)
    {
        routes.MapPost("/api/v1/hosts/{id}/scan", ScanKeysAsync)
            .WithSummary("Fetch a host's SSH host keys. The keys are not saved")
            .ProducesErrors(ApiError.HostScanFailed)
            .RequireAuthorization(AccessPolicies.Admin)
            .WithQuery<NoQuery>();
        routes.MapPost("/api/v1/hosts/{id}/test", TestAsync)
            .WithSummary("Test the connection to a host. This starts a run in which a worker logs in, runs `id`, and checks sudo, undo and the lockout guard")
            .AcceptsEmptyBody()
            .WithIdempotencyKey()
            .WithStatus(201)
            .ProducesErrors(ApiError.HostsInvalid, ApiError.TicketBusy, ApiError.PolicyDenied, ApiError.QuorumUnsatisfiable)
            .RequireAuthorization(AccessPolicies.TestHosts);
        routes.MapGet("/api/v1/host-results", ListLatestResultsAsync)
            .WithSummary("Get the result of the latest run on each of the given hosts")
            .RequireAuthorization(AccessPolicies.Read);
    }

    private async Task<ApiResult<HostKeyScan>> ScanKeysAsync(string id, ApiCaller caller, CancellationToken token)
    {
        var found = await hosts.FindAsync(caller.Actor, id, token);
        if (found.Item is not { } host) return found.Refusal!;
        // Record the attempt first, so that the server never makes a connection that is missing from the audit log.
        var entry = caller.ToAuthor().CreateAuditEntry(time.GetUtcNow(), "host.scan", host.Name, $"{host.Address} port {host.Port}");
        await audit.WriteEntryAsync(entry, token);
        return ApiResults.From(await scanner.ScanAsync(host, token));
    }

    private Task<ApiResult<SessionView>> TestAsync(string id, HttpContext context) =>
        targets.StartCheckAsync(id, TargetCheck.ForHost, ticket: null, context);

    private async Task<ApiResult<Page<HostResult>>> ListLatestResultsAsync(Query<HostResultQuery> query, ApiCaller caller, CancellationToken token)
    {
        var latest = await history.GetLatestStepsAsync(caller.Tenant, query.Value.Host, token);
        var steps = await runs.FilterAsync(caller.Actor, latest.ToImmutableArray(), s => s.Step.SessionId, token);
        var readable = steps.Where(s => limits.CanViewEnvironment(caller.Actor, s.Step.Environment));
        return new Page<HostResult>([.. readable.Select(s => new HostResult(s.Host, s.Step))], null);
    }
}
