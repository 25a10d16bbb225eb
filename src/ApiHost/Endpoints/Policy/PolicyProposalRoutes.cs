using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.OpenApi;
using Cavra.Actors.Application.Policy;
using Cavra.Actors.Policy;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Queries;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Policy;

/// <summary>Changes of policy: one admin proposes them, another one accepts or declines.</summary>
internal sealed class PolicyProposalRoutes(IPolicyProposals proposals, PolicyProposalService service)
{
    private const int MaxReason = 2000;

    /// <summary>Maps the routes.</summary>
    public void Map(IEndpointRouteBuilder routes)
    {
        var group = routes.MapGroup("/api/v1/policy/proposals").WithMetadata(Access.Oversight);
        group.Get("", List, new RouteDoc("List policy proposals without their text, newest first")
        {
            Answer = typeof(Page<PolicyProposal>),
            Query = [new("state", "Filter by state", Schema: Field.OneOf(WireNames<ProposalState>.All)), .. Field.Page],
        });
        group.Get("/{id}", Show, new RouteDoc("Get a policy proposal, including the proposed text and the text that it replaces")
        {
            Answer = typeof(PolicyProposal),
        });
        group
            .Post(
                "",
                Propose,
                new RouteDoc("Propose a policy change. The active policy applies until another admin accepts the proposal")
                {
                    Status = 201,
                    Answer = typeof(PolicyProposal),
                    Body = new("PolicyProposalRequest", static body => Proposed(body)),
                    BodyExample = """{"data":"version: 1\n...","reason":"payments asked for two people"}""",
                    Codes = [ApiError.PolicyInFile, ApiError.TooManyProposals],
                }
            )
            .WithMetadata(Access.Admin);
        group
            .Post("/{id}/accept", c => Decide(c, ProposalState.Accepted), Decision(
                "Accept a policy proposal and activate it on all servers", ApiError.PolicyChanged))
            .WithMetadata(Access.AdminInPerson);
        group
            .Post("/{id}/decline", c => Decide(c, ProposalState.Declined), Decision("Decline or withdraw a policy proposal"))
            .WithMetadata(Access.Admin);
    }

    private static RouteDoc Decision(string summary, params ApiError[] codes) => new(summary)
    {
        Answer = typeof(PolicyProposal),
        Body = new("PolicyDecisionNotes", static body => Notes(body)),
        BodyExample = """{"notes":"as agreed"}""",
        Codes =
        [
            ApiError.ProposalDecided,
            .. codes.Length == 0 ? codes : [.. codes, ApiError.SelfConfirm, ApiError.PolicyInFile, ApiError.ClusterUpgrading],
        ],
    };

    private static (string Data, string Reason) Proposed(JsonBody body) => (
        body.Text("data", "The policy, in YAML", PolicyData.MaxBytes, required: true) ?? "",
        body.MaskedText("reason", "The reason for the change", MaxReason, required: true) ?? "");

    private static string? Notes(JsonBody body) => body.MaskedText("notes", "A comment for the proposer", MaxReason);

    private async Task List(HttpContext context)
    {
        var query = new Query(context);
        var (state, limit, cursor) = (query.OneOf<ProposalState>("state"), query.Limit, query.Cursor);
        if (!await query.IsGood()) return;
        await Paging.Answer(context, () => proposals.List(Caller.Of(context).Actor.Tenant, state, limit, cursor, context.RequestAborted));
    }

    private async Task Show(HttpContext context)
    {
        if (await Find(context) is { } proposal) await Answer.Json(context, StatusCodes.Status200OK, proposal);
    }

    private async Task Propose(HttpContext context)
    {
        using var body = await RequestBody.Object(context);
        if (body is null) return;
        var (text, reason) = Proposed(body);
        var proposed = body.HasErrors ? null : PolicyReview.Load(text, body);
        if (!await body.IsGood(context)) return;
        await Named.Write(context, await service.ProposeAsync(Named.AuthorOf(context), proposed!, reason, context.RequestAborted), OmitTexts);
    }

    private async Task Decide(HttpContext context, ProposalState state)
    {
        using var body = await RequestBody.Object(context, optional: true);
        if (body is null) return;
        var notes = Notes(body);
        if (!await body.IsGood(context) || await Find(context) is not { } proposal) return;
        await Named.Write(context, await service.DecideAsync(Named.AuthorOf(context), proposal, state, notes, context.RequestAborted), OmitTexts);
    }

    private static PolicyProposal OmitTexts(PolicyProposal proposal) => proposal with { Data = null, Former = null };

    private async Task<PolicyProposal?> Find(HttpContext context)
    {
        var id = context.Request.RouteValues["id"] as string ?? "";
        var proposal = await proposals.Find(Caller.Of(context).Actor.Tenant, id, context.RequestAborted);
        if (proposal is null) await ProblemAnswer.Write(context, ApiError.NotFound, "The proposal was not found.");
        return proposal;
    }
}
