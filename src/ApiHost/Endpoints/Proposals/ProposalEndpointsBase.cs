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
internal abstract class ProposalEndpointsBase<T>(IProposalStore<T> store, ProposalService<T> service)
    where T : Proposal
{
    protected const int MaxReasonLength = 2000;

    /// <summary>The OpenAPI schema name of the request body for a decision.</summary>
    protected abstract string DecisionSchemaName { get; }

    protected abstract string DecisionExample { get; }

    protected void MapReadEndpoints(IEndpointRouteBuilder group, string listSummary, string getSummary)
    {
        group.MapGet("", ListProposalsAsync, new RouteDoc(listSummary)
        {
            ResponseType = typeof(Page<T>),
            QueryParameters = [new("state", "Filter by state", Schema: QueryParameterDoc.CreateEnumSchema(WireNames<ProposalState>.All)),
                .. QueryParameterDoc.PagingParameters],
        });
        group.MapGet("/{id}", GetProposalAsync, new RouteDoc(getSummary) { ResponseType = typeof(T) });
    }

    /// <summary>Maps the accept or decline endpoint, depending on <paramref name="state"/>.</summary>
    /// <param name="codes">The error codes that are specific to this endpoint.</param>
    protected IEndpointConventionBuilder MapDecisionEndpoint(
        IEndpointRouteBuilder group, ProposalState state, string summary, params ApiError[] codes) =>
        group.MapPost(state == ProposalState.Accepted
            ? "/{id}/accept"
            : "/{id}/decline", context => AcceptOrDeclineProposalAsync(context, state), new RouteDoc(summary)
            {
                ResponseType = typeof(T),
                Body = new(DecisionSchemaName, static body => ReadNotes(body)),
                BodyExample = DecisionExample,
                ErrorCodes = [ApiError.ProposalDecided, .. codes],
            });

    /// <summary>Returns the proposal in the form used in responses to propose, accept and decline requests.</summary>
    protected virtual T ToWriteResponse(T proposal) => proposal;

    private static string? ReadNotes(JsonBody body) => body.ReadMaskedString("notes", "A comment for the proposer", MaxReasonLength);

    private async Task ListProposalsAsync(HttpContext context)
    {
        var query = new QueryParameterReader(context);
        var (state, limit, cursor) = (query.GetEnum<ProposalState>("state"), query.Limit, query.Cursor);
        if (!await query.ValidateOrWriteProblemAsync()) return;
        await PaginationHelper.WritePageAsync(
            context, () => store.ListAsync(AuthenticatedCaller.FromContext(context).Actor.Tenant, state, limit, cursor, context.RequestAborted));
    }

    private async Task GetProposalAsync(HttpContext context)
    {
        var proposal = await FindOrWriteNotFoundAsync(context);
        if (proposal is not null) await ApiResponseWriter.WriteJsonAsync(context, StatusCodes.Status200OK, proposal);
    }

    private async Task AcceptOrDeclineProposalAsync(HttpContext context, ProposalState state)
    {
        using var body = await RequestBodyReader.ReadJsonObjectAsync(context, optional: true);
        if (body is null) return;
        var notes = ReadNotes(body);
        if (!await body.ValidateOrWriteProblemAsync(context)) return;
        var proposal = await FindOrWriteNotFoundAsync(context);
        if (proposal is null) return;
        var outcome = await service.DecideAsync(NamedResourceHelper.GetAuthor(context), proposal, state, notes, context.RequestAborted);
        await NamedResourceHelper.WriteEditResultAsync(context, outcome, ToWriteResponse);
    }

    private async Task<T?> FindOrWriteNotFoundAsync(HttpContext context)
    {
        var id = context.Request.RouteValues["id"] as string ?? "";
        var proposal = await store.FindAsync(AuthenticatedCaller.FromContext(context).Actor.Tenant, id, context.RequestAborted);
        if (proposal is null) await ProblemResponseWriter.WriteAsync(context, ApiError.NotFound, "The proposal was not found.");
        return proposal;
    }
}
