using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.OpenApi;
using Cavra.Actors.Application.Proposals;
using Cavra.Actors.Proposals;
using Cavra.Actors.Queries;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Proposals;

/// <summary>The endpoints that all kinds of proposals share: list, get, accept and decline.</summary>
internal abstract class ProposalRoutesBase<T>(IProposalStore<T> store, ProposalService<T> service)
    where T : Proposal
{
    protected const int MaxReason = 2000;

    /// <summary>The OpenAPI schema name of the request body for a decision.</summary>
    protected abstract string DecisionSchemaName { get; }

    protected abstract string DecisionExample { get; }

    protected void MapQueries(IEndpointRouteBuilder group, string listSummary, string getSummary)
    {
        group.Get("", ListAsync, new RouteDoc(listSummary)
        {
            Answer = typeof(Page<T>),
            Query = [new("state", "Filter by state", Schema: Field.OneOf(WireNames<ProposalState>.All)), .. Field.Page],
        });
        group.Get("/{id}", GetAsync, new RouteDoc(getSummary) { Answer = typeof(T) });
    }

    /// <summary>Maps the accept or decline endpoint, depending on <paramref name="state"/>.</summary>
    /// <param name="codes">The error codes that are specific to this endpoint.</param>
    protected IEndpointConventionBuilder MapDecision(IEndpointRouteBuilder group, ProposalState state, string summary, params ApiError[] codes) =>
        group.Post(state == ProposalState.Accepted ? "/{id}/accept" : "/{id}/decline", context => DecideAsync(context, state), new RouteDoc(summary)
        {
            Answer = typeof(T),
            Body = new(DecisionSchemaName, static body => ReadNotes(body)),
            BodyExample = DecisionExample,
            Codes = [ApiError.ProposalDecided, .. codes],
        });

    /// <summary>Returns the proposal in the form used in responses to propose, accept and decline requests.</summary>
    protected virtual T ToWriteResponse(T proposal) => proposal;

    private static string? ReadNotes(JsonBody body) => body.MaskedText("notes", "A comment for the proposer", MaxReason);

    private async Task ListAsync(HttpContext context)
    {
        var query = new Query(context);
        var (state, limit, cursor) = (query.OneOf<ProposalState>("state"), query.Limit, query.Cursor);
        if (!await query.IsGood()) return;
        await Paging.Answer(context, () => store.ListAsync(Caller.Of(context).Actor.Tenant, state, limit, cursor, context.RequestAborted));
    }

    private async Task GetAsync(HttpContext context)
    {
        var proposal = await FindOrWriteNotFoundAsync(context);
        if (proposal is not null) await Answer.Json(context, StatusCodes.Status200OK, proposal);
    }

    private async Task DecideAsync(HttpContext context, ProposalState state)
    {
        using var body = await RequestBody.Object(context, optional: true);
        if (body is null) return;
        var notes = ReadNotes(body);
        if (!await body.IsGood(context)) return;
        var proposal = await FindOrWriteNotFoundAsync(context);
        if (proposal is null) return;
        var outcome = await service.DecideAsync(Named.AuthorOf(context), proposal, state, notes, context.RequestAborted);
        await Named.Write(context, outcome, ToWriteResponse);
    }

    private async Task<T?> FindOrWriteNotFoundAsync(HttpContext context)
    {
        var id = context.Request.RouteValues["id"] as string ?? "";
        var proposal = await store.FindAsync(Caller.Of(context).Actor.Tenant, id, context.RequestAborted);
        if (proposal is null) await ProblemAnswer.Write(context, ApiError.NotFound, "The proposal was not found.");
        return proposal;
    }
}
