using Cavra.Actors.Access;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.Requests;
using Cavra.Actors.Application.Policy;
using Cavra.Actors.Application.Proposals;
using Cavra.Actors.Application.Runbooks;
using Cavra.Actors.Application.SinglePerson;
using Cavra.Actors.Application.Teams;
using Cavra.Actors.Policy;
using Cavra.Actors.Proposals;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Subjects;
using Cavra.Actors.UserAccounts.Management;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Proposals;

/// <summary>The routes of the four kinds of proposals. Target and user proposals are opened by the edits that need them.</summary>
internal static class ProposalEndpoints
{
    private const string RunbookExample = """
        {"runbook_id":"rb-example","source":"runbook_id: rb-example\ntitle: Say hello\nsteps:\n  - {name: Hello, command: [echo, hello]}\n","reason":"INC-7 needed it"}
        """;

    public static IServiceCollection AddProposalEndpoints(this IServiceCollection services) => services
        .AddKind<PolicyProposal, PolicyProposalService>()
        .AddKind<RunbookProposal, RunbookProposalService>()
        .AddKind<TargetProposal, TargetProposalService>()
        .AddKind<UserProposal, UserProposalService>();

    public static void MapProposalEndpoints(this IEndpointRouteBuilder routes)
    {
        var policies = routes.MapGroup("/api/v1/policy/proposals").RequireAuthorization(AccessPolicies.AdminOrAuditor);
        routes.GetOrCreateEndpoints<ProposalReviewEndpoints<PolicyProposal, PolicyDecisionNotes>>()
            .Map(policies, "policy proposal", acceptPolicy: AccessPolicies.HumanAdmin, declinePolicy: AccessPolicies.Admin)
            .ProducesErrors(ApiError.PolicyChanged, ApiError.SelfConfirm, ApiError.PolicyInFile);
        policies.MapPost("", ProposePolicyAsync)
            .WithSummary("Propose a policy change. The change takes effect only after another admin accepts it")
            .WithRequestExample("""{"data":"version: 1\n...","reason":"the payments team requires two approvers"}""")
            .WithStatus(201)
            .ProducesErrors(ApiError.PolicyInFile, ApiError.TooManyProposals)
            .RequireAuthorization(AccessPolicies.Admin);

        var runbooks = routes.MapGroup("/api/v1/runbook-proposals").RequireAuthorization(AccessPolicies.Read);
        routes.GetOrCreateEndpoints<ProposalReviewEndpoints<RunbookProposal, ProposalDecision>>()
            .Map(runbooks, "runbook proposal", acceptPolicy: AccessPolicies.Admin, declinePolicy: AccessPolicies.Admin);
        runbooks.MapPost("", ProposeRunbookAsync)
            .WithSummary("Propose a new runbook or runbook version for admin review")
            .WithRequestExample(RunbookExample)
            .WithStatus(201)
            .ProducesErrors(ApiError.TooManyProposals)
            .RequireAuthorization(AccessPolicies.Operator);

        var targets = routes.MapGroup("/api/v1/target-proposals").RequireAuthorization(AccessPolicies.AdminOrAuditor);
        routes.GetOrCreateEndpoints<ProposalReviewEndpoints<TargetProposal, TargetDecisionNotes>>()
            .Map(targets, "target proposal", acceptPolicy: AccessPolicies.HumanAdmin, declinePolicy: AccessPolicies.Admin)
            .ProducesErrors(ApiError.SelfConfirm, ApiError.PolicyChanged, ApiError.VersionConflict);

        var users = routes.MapGroup("/api/v1/user-proposals").RequireAuthorization(AccessPolicies.AdminOrAuditor);
        routes.GetOrCreateEndpoints<ProposalReviewEndpoints<UserProposal, UserDecisionNotes>>()
            .Map(users, "user proposal", acceptPolicy: AccessPolicies.HumanAdmin, declinePolicy: AccessPolicies.HumanAdmin)
            .ProducesErrors(ApiError.SelfConfirm, ApiError.UserConflict);
    }

    private static IServiceCollection AddKind<T, TService>(this IServiceCollection services)
        where T : Proposal
        where TService : ProposalService<T> => services
        .AddSingleton<TService>()
        .AddSingleton<ProposalService<T>>(provider => provider.GetRequiredService<TService>())
        .AddScoped<IConfirmationHandler, ProposalConfirmationHandler<T>>();

    private static async Task<ApiResult<PolicyProposal>> ProposePolicyAsync(
        PolicyProposalRequest request, RequestErrors errors, ApiCaller caller, PolicyProposalService service, CancellationToken token)
    {
        var policy = PolicyTextValidator.Parse(request.Data, errors);
        if (errors.HasErrors) return errors.ToRefusal();
        return ApiResults.From(await service.ProposePolicyAsync(caller.ToAuthor(), policy!, request.Reason, token), service.ToReceipt);
    }

    private static async Task<ApiResult<RunbookProposal>> ProposeRunbookAsync(
        ProposalRequest request, RequestErrors errors, ApiCaller caller, RunbookProposalService service)
    {
        var runbookId = RunbookIds.Normalize(request.RunbookId);
        return ApiResults.From(await service.ProposeRunbookAsync(caller.ToAuthor(), runbookId, request.Source, request.Reason, errors));
    }
}
