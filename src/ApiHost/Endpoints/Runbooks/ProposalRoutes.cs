using System.Security.Cryptography;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.OpenApi;
using Cavra.Actors.Application.Runbooks;
using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Redaction;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sources;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Runbooks;

/// <summary>Runbooks that operators and AI agents propose, and admins accept or decline.</summary>
internal sealed class ProposalRoutes(IGrainFactory grains, IRunbookProposals proposals, RunbookProposalService service)
{
    private const int MaxReason = 2000;
    private const string Example = """
        {"runbook_id":"rb-example","source":"runbook_id: rb-example\ntitle: Say hello\nsteps:\n  - {name: Hello, command: [echo, hello]}\n","reason":"INC-7 needed it"}
        """;

    /// <summary>Maps the routes.</summary>
    public void Map(IEndpointRouteBuilder routes)
    {
        var group = routes.MapGroup("/api/v1/runbook-proposals").WithMetadata(Access.Read);
        group.Get("", List, new RouteDoc("List runbook proposals, newest first")
        {
            Answer = typeof(Page<RunbookProposal>),
            Query = [new("state", "Filter by state", Schema: Field.OneOf(WireNames<ProposalState>.All)), .. Field.Page],
        });
        group.Get("/{id}", Show, new RouteDoc("Get a runbook proposal") { Answer = typeof(RunbookProposal) });
        group
            .Post(
                "",
                Propose,
                new RouteDoc("Propose a new runbook or runbook version for admin review")
                {
                    Status = 201,
                    Answer = typeof(RunbookProposal),
                    Body = new("ProposalRequest", static body => Proposed(body)),
                    BodyExample = Example.Trim(),
                    Codes = [ApiError.TooManyProposals],
                }
            )
            .WithMetadata(Access.Operator);
        group
            .Post("/{id}/accept", c => Decide(c, ProposalState.Accepted), Decision("Accept a runbook proposal and save it as the latest version"))
            .WithMetadata(Access.Admin);
        group.Post("/{id}/decline", c => Decide(c, ProposalState.Declined), Decision("Decline a runbook proposal")).WithMetadata(Access.Admin);
    }

    private static RouteDoc Decision(string summary) => new(summary)
    {
        Answer = typeof(RunbookProposal),
        Body = new("ProposalDecision", static body => Notes(body)),
        BodyExample = """{"notes":"thank you"}""",
        Codes = [ApiError.ProposalDecided],
    };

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
        var proposal = Proposed(body);
        if (!body.HasErrors) await Check(body, Caller.Of(context).Actor.Tenant, proposal);
        if (await body.IsGood(context)) await Named.Write(context, await service.ProposeAsync(Named.AuthorOf(context), proposal));
    }

    private static RunbookProposal Proposed(JsonBody body) => new()
    {
        ProposalId = "prop-" + RandomNumberGenerator.GetHexString(12, lowercase: true),
        RunbookId = body.Name("runbook_id", "The runbook ID", 200, required: true) ?? "",
        Source = body.Text("source", "The runbook source, in YAML", RunbookProposal.MaxSource, required: true) ?? "",
        Reason = body.MaskedText("reason", "The reason for the proposal", MaxReason, required: true) ?? "",
        ProposedBy = "",
        ProposedAt = default,
    };

    private static string? Notes(JsonBody body) => body.MaskedText("notes", "A comment for the proposer", MaxReason);

    private async Task Check(JsonBody body, TenantId tenant, RunbookProposal proposal)
    {
        foreach (var secret in WrittenSecret.Find(proposal.Source).Take(FileProblem.Most)) body.Fail("source", secret.ToString());
        if (body.HasErrors) return;
        foreach (var problem in await grains.GetGrain<IRunbookCatalog>(tenant.Value).Validate(proposal.Source, "application/yaml"))
            body.Fail(
                "source",
                $"line {problem.Line}, column {problem.Column}: {(problem.Path.Length > 0 ? problem.Path + ": " : "")}{problem.Message}"
            );
        if (
            !body.HasErrors
            && RunbookLoader.IdOf(proposal.Source) is { } id
            && id != proposal.RunbookId
        )
            body.Fail("runbook_id", $"does not match the ID in the runbook source ({id})");
    }

    private async Task Decide(HttpContext context, ProposalState state)
    {
        using var body = await RequestBody.Object(context, optional: true);
        if (body is null) return;
        var notes = Notes(body);
        if (!await body.IsGood(context) || await Find(context) is not { } proposal) return;
        await Named.Write(context, await service.DecideAsync(Named.AuthorOf(context), proposal, state, notes, context.RequestAborted));
    }

    private async Task<RunbookProposal?> Find(HttpContext context)
    {
        var proposal = await proposals.Find(
            Caller.Of(context).Actor.Tenant,
            context.Request.RouteValues["id"] as string ?? "",
            context.RequestAborted
        );
        if (proposal is null)
            await ProblemAnswer.Write(context, ApiError.NotFound, "The proposal was not found.");
        return proposal;
    }
}
