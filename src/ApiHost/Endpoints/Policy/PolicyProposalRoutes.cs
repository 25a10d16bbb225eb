using Cavra.Actors.ApiHost.Endpoints.Proposals;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.OpenApi;
using Cavra.Actors.Application.Policy;
using Cavra.Actors.Policy;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Proposals;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Policy;

/// <summary>The endpoints for policy proposals. One admin proposes a policy change, and another admin accepts or declines it.</summary>
internal sealed class PolicyProposalRoutes(IProposalStore<PolicyProposal> store, PolicyProposalService service)
    : ProposalRoutesBase<PolicyProposal>(store, service)
{
    private readonly PolicyProposalService _service = service;

    protected override string DecisionSchemaName => "PolicyDecisionNotes";

    protected override string DecisionExample => """{"notes":"as agreed"}""";

    public void Map(IEndpointRouteBuilder routes)
    {
        var group = routes.MapGroup("/api/v1/policy/proposals").RequireAuthorization(AccessPolicies.Oversight);
        MapQueries(
            group,
            "List policy proposals without their text, newest first",
            "Get a policy proposal, including the proposed text and the text that it replaces");
        group
            .Post(
                "",
                Propose,
                new RouteDoc("Propose a policy change. The active policy applies until another admin accepts the proposal")
                {
                    Status = 201,
                    Answer = typeof(PolicyProposal),
                    Body = new("PolicyProposalRequest", static body => Proposed(body)),
                    BodyExample = """{"data":"version: 1\n...","reason":"the payments team requires two approvers"}""",
                    Codes = [ApiError.PolicyInFile, ApiError.TooManyProposals],
                }
            )
            .RequireAuthorization(AccessPolicies.Admin);
        ApiError[] acceptCodes = [ApiError.PolicyChanged, ApiError.SelfConfirm, ApiError.PolicyInFile, ApiError.ClusterUpgrading];
        MapDecision(group, ProposalState.Accepted, "Accept a policy proposal and activate it on all servers", acceptCodes)
            .RequireAuthorization(AccessPolicies.AdminInPerson);
        MapDecision(group, ProposalState.Declined, "Decline or withdraw a policy proposal").RequireAuthorization(AccessPolicies.Admin);
    }

    protected override PolicyProposal ToWriteResponse(PolicyProposal proposal) => proposal with { Data = null, Former = null };

    private static (string Data, string Reason) Proposed(JsonBody body) => (
        body.Text("data", "The policy, in YAML", PolicyData.MaxBytes, required: true) ?? "",
        body.MaskedText("reason", "The reason for the change", MaxReason, required: true) ?? "");

    private async Task Propose(HttpContext context)
    {
        using var body = await RequestBody.Object(context);
        if (body is null) return;
        var (text, reason) = Proposed(body);
        var proposed = body.HasErrors ? null : PolicyReview.Load(text, body);
        if (!await body.IsGood(context)) return;
        var outcome = await _service.ProposeAsync(Named.AuthorOf(context), proposed!, reason, context.RequestAborted);
        await Named.Write(context, outcome, ToWriteResponse);
    }
}
