using Cavra.Actors.ApiHost.Endpoints.Proposals;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.OpenApi;
using Cavra.Actors.Application.Policy;
using Cavra.Actors.Identity;
using Cavra.Actors.Policy;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Proposals;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Policy;

/// <summary>The endpoints for policy proposals. One admin proposes a policy change, and another admin accepts or declines it.</summary>
internal sealed class PolicyProposalEndpoints(IProposalStore<PolicyProposal> store, PolicyProposalService service, PolicyProposer proposer)
    : ProposalEndpointsBase<PolicyProposal>(store, service)
{
    private readonly PolicyProposalService _service = service;

    protected override string DecisionSchemaName => "PolicyDecisionNotes";

    protected override string DecisionExample => """{"notes":"as agreed"}""";

    public void Map(IEndpointRouteBuilder routes)
    {
        var group = routes.MapGroup("/api/v1/policy/proposals").RequireAuthorization(AccessPolicies.AdminOrAuditor);
        MapReadEndpoints(
            group,
            "List policy proposals without their text, newest first",
            "Get a policy proposal, including the proposed text and the text that it replaces");
        group
            .MapPost(
                "",
                ProposePolicyChangeAsync,
                new RouteDoc("Propose a policy change. The change takes effect only after another admin accepts it")
                {
                    Status = 201,
                    ResponseType = typeof(PolicyProposal),
                    Body = new("PolicyProposalRequest", static body => ReadProposalRequest(body)),
                    BodyExample = """{"data":"version: 1\n...","reason":"the payments team requires two approvers"}""",
                    ErrorCodes = [ApiError.PolicyInFile, ApiError.TooManyProposals],
                }
            )
            .RequireAuthorization(AccessPolicies.Admin);
        ApiError[] acceptCodes = [ApiError.PolicyChanged, ApiError.SelfConfirm, ApiError.PolicyInFile];
        MapDecisionEndpoint(group, ProposalState.Accepted, "Accept a policy proposal and activate it on all servers", acceptCodes)
            .RequireAuthorization(AccessPolicies.HumanAdmin);
        MapDecisionEndpoint(group, ProposalState.Declined, "Decline or withdraw a policy proposal").RequireAuthorization(AccessPolicies.Admin);
    }

    protected override PolicyProposal ToWriteResponse(PolicyProposal proposal) => proposal with { Data = null, Former = null };

    protected override async ValueTask<ImmutableArray<PolicyProposal>> FilterAsync(Actor actor, ImmutableArray<PolicyProposal> proposals)
    {
        var renewed = ImmutableArray.CreateBuilder<PolicyProposal>();
        foreach (var proposal in proposals)
            renewed.Add(await proposer.RenewWarningsAsync(actor.Tenant, proposal, CancellationToken.None));
        return renewed.ToImmutable();
    }

    private static (string Data, string Reason) ReadProposalRequest(JsonBody body) => (
        body.ReadString("data", "The policy, in YAML", PolicyData.MaxBytes, required: true) ?? "",
        body.ReadMaskedString("reason", "The reason for the change", MaxReasonLength, required: true) ?? "");

    private async Task ProposePolicyChangeAsync(HttpContext context)
    {
        using var body = await RequestBodyReader.ReadJsonObjectAsync(context);
        if (body is null) return;
        var (text, reason) = ReadProposalRequest(body);
        var proposedPolicy = body.HasErrors ? null : PolicyTextValidator.ParseFromRequest(text, body);
        if (!await body.ValidateOrWriteProblemAsync(context)) return;
        var outcome = await _service.ProposePolicyAsync(NamedResourceHelper.GetAuthor(context), proposedPolicy!, reason, context.RequestAborted);
        await NamedResourceHelper.WriteEditResultAsync(context, outcome, ToWriteResponse);
    }
}
